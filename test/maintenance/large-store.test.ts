/** The jobs that read a whole catalog, or a whole backlog, must not do so for each small piece of work. */

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { type TestContext, test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { DepositoError } from "../../node/base/errors.ts";
import type { Job } from "../../node/base/flow/job.ts";
import { partName, uploadName } from "../../node/catalog/model/multipart-names.ts";
import { objectRange } from "../../node/catalog/tables/remote-keys.ts";
import { confirmUnused } from "../../node/maintenance/confirm-unused.ts";
import { UploadExpiry } from "../../node/maintenance/leader/upload-expiry.ts";
import type { RemoteContext } from "../../node/maintenance/remote/context.ts";
import { RefusedBlobs } from "../../node/maintenance/remote/refused-blobs.ts";
import { UploadQueue } from "../../node/maintenance/remote/upload-queue.ts";
import { defaultRemoteTuning } from "../../node/maintenance/remote-tuning.ts";
import { bob, register } from "../catalog/support/fixture.ts";
import { MemoryRemote } from "../remote/support/memory-remote.ts";
import { grantOf } from "../support/grants.ts";
import { InProcessCluster } from "../support/in-process-cluster.ts";
import { ManualClock } from "../support/manual-clock.ts";
import { startWithBackup } from "./mirror/support.ts";
import { partBytes, type RemoteCluster, signal, startWithRemote } from "./remote/support/remote-cluster.ts";

/** With it, one file or object counts as 6,000. */
const asIfLarge = { pausePerItemMs: 60_000 };

/** The scrub and the backups take snapshots too. */
function countChecks(t: TestContext, catalog: RemoteCluster["replication"]["catalog"]): () => number {
  const { mock } = t.mock.method(catalog, "snapshot");
  return () => mock.calls.filter(({ stack }) => stack.stack?.includes(confirmUnused.name)).length;
}

function refuseDeletions(store: MemoryRemote): void {
  store.beforeCall = ({ method, key }) => {
    if (method === "delete" && key.startsWith("data/")) throw new DepositoError("remote-refused", "no deletions");
  };
}

/** Leaves five dead objects, one after the other. */
async function churn(far: RemoteCluster): Promise<void> {
  for (let round = 0; round < 5; round++) {
    await far.put("far/file", 100);
    await far.untilUploaded();
    await far.remove("far/file");
    await far.pass(5000);
  }
}

test("Large store: the dead objects of a remote gather for one check of the catalog, and then all go", async (t) => {
  const far = await startWithRemote(t, { nodes: 1, remoteTuning: asIfLarge });
  await far.put("stays", 1);
  const checks = countChecks(t, far.replication.catalog);
  await churn(far);
  await far.cluster.until(() => far.dataKeys().length === 0, "the objects are deleted");
  assert.equal(checks(), 1);
});

test("Large store: a remote that refuses deletions causes no check for each retry, and loses nothing unchecked", async (t) => {
  const far = await startWithRemote(t, { nodes: 1, remoteTuning: asIfLarge });
  await far.put("far/first", 100);
  await far.untilUploaded();
  await far.put("stays", 1);
  const checks = countChecks(t, far.replication.catalog);
  refuseDeletions(far.store);
  await far.remove("far/first");
  await far.cluster.until(() => far.count("delete") > 0, "a deletion is refused");
  await churn(far);
  far.store.beforeCall = undefined;
  await far.pass(5000);
  assert.deepEqual([checks(), far.dataKeys().length], [1, 5]);
  await far.cluster.until(() => far.dataKeys().length === 0, "the other objects are deleted");
  assert.equal(checks(), 2);
});

test("Large store: collection, repack and scrub each read many object rows only once in their pause", async (t) => {
  const far = await startWithRemote(t, { nodes: 1, remoteTuning: asIfLarge });
  await Promise.all([far.put("far/large", 1000), far.put("far/small", 1)]);
  await far.untilUploaded();
  await far.remove("far/small");
  const ranges = t.mock.method(far.replication.catalog, "range").mock;
  for (let second = 0; second < 20; second++) {
    await far.put("near", 1);
    await far.pass(1000);
  }
  const { from } = objectRange(far.id);
  const scans = ranges.calls.filter(({ arguments: [bounds] }) => Buffer.compare(bounds.from, from) === 0);
  assert.ok(scans.length <= 3, `${scans.length} scans`);
});

test("Large store: a prune checks the catalog once for the unknown objects of many listings", async (t) => {
  const far = await startWithRemote(t, { nodes: 1, store: new MemoryRemote({ minPartBytes: partBytes, pageSize: 2 }) });
  for (let count = 0; count < 20; count++) far.store.objects.set(`data/${randomUUID()}`, Buffer.from("bytes"));
  const checks = countChecks(t, far.replication.catalog);
  for (let after: string | undefined; far.dataKeys().length > 0;)
    ({ next: after } = await far.service.remotes.prune("offsite", { isDryRun: false, after, signal }));
  assert.equal(checks(), 1);
});

test("Large store: a mirror that refuses deletions causes no check of the catalog for each retry", async (t) => {
  const far = await startWithBackup(t);
  await far.save({ file: 100 });
  await far.addMirror("cloud");
  await far.untilMirrored("cloud");
  const store = far.store("cloud");
  const surplus = `data/${randomUUID()}`;
  store.objects.set(surplus, Buffer.from("bytes"));
  refuseDeletions(store);
  const attempts = () => store.calls.filter(({ method, key }) => method === "delete" && key === surplus).length;
  await far.cluster.until(() => attempts() === 1, "a deletion is refused");
  const checks = countChecks(t, far.replication.catalog);
  await far.cluster.until(() => attempts() === 4, "it is retried");
  store.beforeCall = undefined;
  await far.cluster.until(() => !store.objects.has(surplus), "the object is deleted");
  assert.equal(checks(), 0);
});

test("Large store: one check of the catalog serves the orphaned parts of all clients", async (t) => {
  const cluster = await InProcessCluster.start({ nodes: 1 }, t);
  const { replication } = cluster.node(0);
  const part = partName(uploadName({ id: "a".repeat(22), target: "file" }), 1);
  await replication.propose(register(bob));
  for (const clientId of [cluster.grant.clientId, bob]) {
    const request = { name: part, grant: grantOf(replication.catalog, clientId) };
    await cluster.deposit(0, "replaced", Buffer.from("bytes"), request);
  }
  const snapshotCatalog = t.mock.fn(async () => replication.catalog.snapshot());
  const job = new UploadExpiry({ cluster: replication, clock: cluster.clock, snapshotCatalog, signal });
  for (let pass = 0; pass < 2; pass++, cluster.clock.advance(10_000)) while (await job.step());
  assert.deepEqual([replication.totals().files, snapshotCatalog.mock.callCount()], [0, 1]);
});

/** How many tasks the queue for large blobs reads, while another queue uploads 1,000 small ones a second. */
async function tasksReadBeside(backlog: number): Promise<number> {
  const [clock, stop] = [new ManualClock(), new AbortController()];
  const page = Array.from({ length: 1000 }, () => ({ blobId: randomUUID(), sizeBytes: 100 }));
  let [missingFiles, read] = [backlog, 0];
  const context = {
    clock,
    signal: stop.signal,
    tuning: { ...defaultRemoteTuning, maxRetryMs: 1000 },
    isActive: true,
    awaited: new Set(),
    totals: () => ({ missingFiles, missingBytes: 100 * missingFiles }),
    async *tasks() {
      for (let left = missingFiles; left > 0; left -= page.length, read += page.length) yield page;
    },
  } as unknown as RemoteContext;
  const queue = new UploadQueue(context, { minBytes: 101, maxBytes: 1000, maxBlobs: 1 }, new RefusedBlobs());
  const sending = queue.sendNext({ idleUntil: (waiting) => waiting } as Job, () => assert.fail("no blob is large"));
  for (; missingFiles > 0; missingFiles -= page.length, clock.advance(1000)) await nextTurn();
  stop.abort();
  await assert.rejects(sending, { name: "AbortError" });
  return read;
}

test("Large store: a queue reads the backlog of another size class in proportion to that backlog", async () => {
  const [small, large] = [await tasksReadBeside(40_000), await tasksReadBeside(400_000)];
  assert.ok(large < 15 * small, `${small} and ${large} tasks`);
});
