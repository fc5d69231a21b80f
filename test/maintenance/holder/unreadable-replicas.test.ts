import assert from "node:assert/strict";
import { renameSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import type { FileRecord } from "../../../node/catalog/model/types.ts";
import { InProcessCluster, someBytes } from "../../support/in-process-cluster.ts";

const bytes = someBytes(300_000);
const never = new AbortController().signal;

/** Makes every read of the first holder's replica fail with a system error. Returns how to undo that. */
function breakReads(cluster: InProcessCluster, { blob: { blobId }, holders }: FileRecord) {
  const at = cluster.ids.findIndex((id) => id === holders[0]?.node);
  const { dataDir } = cluster.node(at);
  const [path, hidden] = [join(dataDir, "blobs", blobId.slice(0, 2), blobId), join(dataDir, "hidden")];
  renameSync(path, hidden);
  symlinkSync(path, path);
  return { at, mend: () => renameSync(hidden, path) };
}

async function stateOf(cluster: InProcessCluster): Promise<string> {
  return cluster.node(0).service.health(await cluster.record(0, "file")).state;
}

type Finder = (cluster: InProcessCluster, at: number, record: FileRecord) => Promise<unknown>;
const finders: Record<string, Finder> = {
  "a client's read": (cluster, at) => assert.rejects(cluster.retrieve(at, "file"), { code: "not-enough-nodes" }),
  "a peer's read": (cluster, at) => assert.rejects(cluster.retrieve(1 - at, "file"), { code: "not-enough-nodes" }),
  "a verification": (cluster, at, record) => cluster.node(1 - at).service.verify(record, never),
  "the scrub": (cluster) => cluster.pass(3_600_000, 60_000),
};

for (const [finder, find] of Object.entries(finders))
  test(`Unreadable replica: after ${finder} has failed on the only one, the file is not safe until it has been read`, async () => {
    const cluster = await InProcessCluster.start({ nodes: 2, reconciling: true, repair: { scrubIntervalHours: 1 } });
    const { record } = await cluster.deposit(0, "file", bytes, { replicas: 1 });
    const { at, mend } = breakReads(cluster, record);
    await cluster.advanceUntilSettled(find(cluster, at, record));
    await cluster.pass(1000);
    assert.equal(await stateOf(cluster), "lost");
    await cluster.pass(600_000, 60_000);
    mend();
    await cluster.pass(7_200_000, 600_000);
    await cluster.until(async () => (await stateOf(cluster)) === "safe", "the replica counts again");
    assert.ok((await cluster.retrieve(1 - at, "file")).equals(bytes));
  });

test("Unreadable replica: is renewed from another one as soon as a read has failed on it", async () => {
  const cluster = await InProcessCluster.start({ nodes: 2, reconciling: true });
  const { record } = await cluster.deposit(0, "file", bytes, { replicas: 2 });
  const { at } = breakReads(cluster, record);
  assert.ok((await cluster.retrieve(at, "file")).equals(bytes));
  await cluster.pass(2000);
  assert.deepEqual(await cluster.advanceUntilSettled(cluster.node(at).service.prove([record.blob], never)), [true]);
  assert.equal(await stateOf(cluster), "safe");
});
