import assert from "node:assert/strict";
import { test } from "node:test";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { RequestIdempotency } from "../../../node/service/request/idempotency.ts";
import { InProcessCluster, noPreconditions, someBytes } from "../../support/in-process-cluster.ts";

const cluster = await InProcessCluster.start({ nodes: 4, reconciling: true });

function rename(
  name: string,
  newName: string,
  more: { readonly key?: string; readonly replicas?: number } = {},
  coordinator = 1,
) {
  const { key, ...metadata } = more;
  const request = { grant: cluster.grant, name: parseFileName(name) };
  const idempotency =
    key === undefined
      ? undefined
      : new RequestIdempotency({ ...request, operation: "edit", key, fingerprint: newName });
  return cluster.node(coordinator).service.edit({
    ...request,
    metadata,
    newName: parseFileName(newName),
    preconditions: noPreconditions,
    idempotency,
  });
}

test("Rename: the file keeps its replicas, and pending replicas are completed under the new name", async () => {
  const [bytes, others] = [someBytes(300_000), someBytes(1000)];
  const { record } = await cluster.deposit(0, "draft", bytes, { replicas: 2 });
  await cluster.deposit(0, "final", others, { replicas: 2 });
  const renamed = await rename("draft", "final", { replicas: 4 });
  assert.deepEqual([renamed.name, renamed.blob], ["final", record.blob]);
  await cluster.untilReplicated("final", 4);
  for (const at of [0, 1, 2, 3]) assert.ok((await cluster.retrieve(at, "final")).equals(bytes));
  await assert.rejects(cluster.record(0, "draft"), { code: "file-not-found" });
  await cluster.until(async () => (await cluster.blobCount()) === 4, "the overwritten file's replicas are deleted");
});

test("Rename: the surplus replicas of a renamed file are deleted, and the others are kept", async () => {
  const bytes = someBytes(1000);
  await cluster.deposit(0, "wide", bytes, { replicas: 4 });
  await Promise.all([cluster.setReplicas("wide", 2), rename("wide", "narrow")]).catch(() =>
    cluster.setReplicas("narrow", 2),
  );
  await cluster.untilReplicated("narrow", 2);
  assert.ok((await cluster.retrieve(3, "narrow")).equals(bytes));
});

test("Rename: a dry run is refused like the rename itself if the target must not be overwritten", async () => {
  for (const name of ["from", "taken"]) await cluster.deposit(0, name, someBytes(10), { replicas: 2 });
  const [name, newName] = [parseFileName("from"), parseFileName("taken")];
  const request = { grant: cluster.grant, name, newName, metadata: {}, preconditions: noPreconditions };
  const { service } = cluster.node(0);
  assert.equal((await service.planEdit(request)).bytesToCopy, 0);
  await assert.rejects(service.planEdit({ ...request, noOverwrite: true }), { code: "precondition-failed" });
});

test("Rename: a retry is idempotent, whatever files have the two names by then", async () => {
  await cluster.deposit(0, "one", someBytes(10), { replicas: 2 });
  const first = await rename("one", "two", { key: "k" });
  await cluster.deposit(0, "one", someBytes(20), { replicas: 2 });
  const again = await rename("one", "two", { key: "k" }, 2);
  assert.deepEqual([again.name, again.version], ["two", first.version]);
  assert.equal((await cluster.record(0, "one")).blob.sizeBytes, 20);
  await assert.rejects(rename("one", "three", { key: "k" }), { code: "precondition-failed" });
});
