import assert from "node:assert/strict";
import { test } from "node:test";
import { currentLevel } from "../../../node/catalog/model/level.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { RequestIdempotency } from "../../../node/service/request/idempotency.ts";
import { InProcessCluster, noPreconditions } from "../../support/in-process-cluster.ts";

test("Retries: a request is idempotent even if the cluster's level was raised in between", async () => {
  const cluster = await InProcessCluster.start({ nodes: 2, level: 2 });
  const send = (at: number, fingerprint: string) => {
    const request = { grant: cluster.grant, name: parseFileName("a"), operation: "deposit", key: "the key" } as const;
    return cluster.deposit(at, "a", Buffer.from("bytes"), {
      idempotency: new RequestIdempotency({ ...request, fingerprint }),
    });
  };
  const first = await send(0, "create only");
  assert.deepEqual((await send(1, "create only")).record, first.record);
  await cluster.node(0).replication.propose({ type: "raise-level", level: currentLevel });
  const newer = await cluster.deposit(0, "a", Buffer.from("newer"));
  assert.deepEqual((await send(1, "create only")).record, first.record);
  assert.equal((await cluster.record(0, "a")).version, newer.record.version);
});

test("Retries: a removal is idempotent even on a node that has seen neither the removal nor the raised level", async () => {
  const cluster = await InProcessCluster.start({ nodes: 3, level: 2 });
  const { grant } = cluster;
  const name = parseFileName("a");
  const remove = (at: number) => {
    const { service, replication } = cluster.node(at);
    const idempotency = new RequestIdempotency({ grant, name, operation: "remove", key: "the key", fingerprint: "" });
    return service.remove(name, { ...noPreconditions, grant, idempotency, confirm: () => replication.barrier() });
  };
  await cluster.deposit(0, name, Buffer.from("bytes"));
  cluster.node(1).replication.isPartitioned = true;
  await cluster.node(0).replication.propose({ type: "raise-level", level: currentLevel });
  await remove(0);
  const newer = await cluster.deposit(0, name, Buffer.from("newer"));
  cluster.node(1).replication.isPartitioned = false;
  await remove(1);
  assert.equal((await cluster.record(0, name)).version, newer.record.version);
});
