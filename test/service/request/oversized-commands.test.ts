import assert from "node:assert/strict";
import { test } from "node:test";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { maxLifecycleLength } from "../../../node/catalog/tables/rules.ts";
import { InProcessCluster, noPreconditions } from "../../support/in-process-cluster.ts";

const removal = (name: string, tags: readonly string[] | undefined) =>
  ({
    type: "remove",
    name: parseFileName(name),
    preconditions: { ...noPreconditions, ifMatch: tags && ({ type: "tags", tags } as const) },
  }) as const;

test("Oversized commands: a change that the log cannot hold is refused, and the rest of its batch is applied", async () => {
  const cluster = await InProcessCluster.start({ nodes: 1 });
  const { service } = cluster.node(0);
  const { grant } = cluster;
  const files = ["a", "b", "c"].map((name) => ({
    name: parseFileName(name),
    bytes: Buffer.from(name),
    metadata: { replicas: 1 },
    preconditions: noPreconditions,
  }));
  await service.depositBatch({ grant }, files);
  const results = await service.changeBatch({ grant }, [
    removal("a", ["x".repeat(20_000)]),
    removal("b", undefined),
    removal("c", Array(1200).fill("x".repeat(1000))),
  ]);
  assert.deepEqual(
    results.map((result) => ("value" in result ? result.value.type : result.refusal.code)),
    ["invalid-request", "removed", "invalid-request"],
  );
});

test("Oversized commands: large changes that fit one by one are spread over several entries", async () => {
  const cluster = await InProcessCluster.start({ nodes: 1 });
  const changes = ["a", "b", "c", "d"].map((name) => removal(name, Array(400).fill("x".repeat(1000))));
  const results = await cluster.node(0).service.changeBatch({ grant: cluster.grant }, changes);
  assert.deepEqual(
    results.map((result) => "refusal" in result && result.refusal.code),
    Array(4).fill("file-not-found"),
  );
});

const lifecycle = "x".repeat(maxLifecycleLength);

test("Oversized commands: the rules of one bucket have a limit, and those of all buckets have none", async () => {
  const cluster = await InProcessCluster.start({ nodes: 1 });
  const { rules } = cluster.node(0).service;
  const replace = (bucket: string, count: number) =>
    rules.replace(cluster.grant, bucket, () =>
      Array.from({ length: count }, (_, at) => ({ folder: `${bucket}${100 + at}/`, lifecycle })),
    );
  await replace("a/", 15);
  await assert.rejects(replace("a/", 16), { code: "limit-reached", message: /rules of the bucket/ });
  await replace("b/", 15);
  assert.equal((await rules.changeable(cluster.grant)).length, 30);
  await replace("a/", 1);
  assert.equal((await rules.changeable(cluster.grant)).length, 16);
});
