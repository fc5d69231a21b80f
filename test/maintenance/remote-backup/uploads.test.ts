/** Which uploads a recovery point waits for, and which uploads wait for a point. */

import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { DepositoError } from "../../../node/base/errors.ts";
import { sleep, waitForAbort } from "../../../node/base/flow/abort.ts";
import { isPoint } from "../../../node/catalog/remotes/backups.ts";
import { readRemote, readRemoteTotals } from "../../../node/catalog/remotes/read-remotes.ts";
import { MemoryRemote } from "../../remote/support/memory-remote.ts";
import { InProcessCluster, someBytes } from "../../support/in-process-cluster.ts";
import { offsite, partBytes, signal } from "../remote/support/remote-cluster.ts";

const hugeBytes = 4 * partBytes;

/** Starts a server whose backup has a point with one file. */
async function start(t: TestContext, settings = {}) {
  const store = new MemoryRemote({ minPartBytes: partBytes });
  const remoteTuning = { partBytes, hugeBytes, maxRetryMs: 2000 };
  const cluster = await InProcessCluster.start(
    { nodes: 1, reconciling: true, remoteStore: () => store, remoteTuning },
    t,
  );
  const { service, replication, id: node } = cluster.node(0);
  const put = (name: string, sizeBytes = 10) => cluster.deposit(0, name, someBytes(sizeBytes));
  const { id } = (await service.remotes.add({ ...offsite, isBackup: true, settings })).record;
  await put("first");
  replication.setLeader(node);
  const point = () => readRemote(replication.catalog, id)?.backups.findLast(isPoint)?.summary;
  const backUp = () => cluster.advanceUntilSettled(service.remotes.backUp(offsite.name, signal));
  const untilPointHas = (files: number) => cluster.until(() => point()?.files === files, `a point has ${files} files`);
  const backlog = () => readRemoteTotals(replication.catalog, id).missingFiles;
  await cluster.until(() => readRemoteTotals(replication.catalog, id).presentFiles === 1, "the file is uploaded");
  await backUp();
  await untilPointHas(1);
  let maxBytes = Number.POSITIVE_INFINITY;
  for (const method of ["put", "putPart"] as const) {
    const original = store[method].bind(store) as (...args: unknown[]) => Promise<never>;
    t.mock.method(store, method, async (...args: unknown[]) => {
      if (args.some((each) => each instanceof Uint8Array && each.length > maxBytes))
        throw new DepositoError("remote-refused", "EntityTooLarge");
      return await original(...args);
    });
  }
  return {
    cluster,
    store,
    put,
    point,
    backUp,
    backlog,
    untilPointHas,
    limitRequestsTo: (sizeBytes: number) => (maxBytes = sizeBytes),
    pass: (durationMs: number) => {
      const endMs = cluster.clock.monotonicMs() + durationMs;
      return cluster.until(() => cluster.clock.monotonicMs() >= endMs, "time passes");
    },
    problem: async () => {
      cluster.statusOverrides.set(node, { remotes: [...(cluster.remotes.get(node)?.states() ?? [])] });
      return (await service.clusterStatus()).problems.find(({ code }) => code === "remote-refuses-files");
    },
  };
}

for (const [kind, sizeBytes] of [
  ["in a pack", partBytes],
  ["in parts", 2 * partBytes],
] as const)
  test(`Refused files: a point leaves out one ${kind}, which is named until it fits`, async (t) => {
    const far = await start(t);
    far.limitRequestsTo(partBytes / 2);
    await far.put("video", sizeBytes);
    await far.put("note");
    await far.backUp();

    await far.untilPointHas(2);
    assert.deepEqual([far.point()?.hasGaps, far.point()?.missingFiles], [true, 1]);
    await far.cluster.until(async () => (await far.problem()) !== undefined, "the problem is listed");
    assert.match(String((await far.problem())?.values.names), /^video /);
    assert.equal((await far.backUp()).summary?.isPoint, true);

    far.limitRequestsTo(Number.POSITIVE_INFINITY);
    await far.untilPointHas(3);
    await far.cluster.until(async () => (await far.problem()) === undefined, "the problem ends");
  });

test("Refused files: one refusal late in a long upload leaves no gap", async (t) => {
  const far = await start(t);
  const { store, cluster } = far;
  store.beforeCall = async ({ method }, stop) => {
    if (method !== "completeUpload") return;
    store.beforeCall = () => undefined;
    await sleep(cluster.clock, 5000, stop);
    throw new DepositoError("remote-refused", "AccessDenied");
  };
  await far.put("video", 2 * partBytes);
  await far.backUp();

  await cluster.until(() => far.point()?.files === 2 || far.point()?.hasGaps === true, "the next point is made");
  assert.equal(far.point()?.missingFiles, 0);
});

test("Refused files: a remote that has room only for the metadata gets no point", async (t) => {
  const far = await start(t);
  far.limitRequestsTo(partBytes / 10);
  await far.put("first", 2 * partBytes);
  await far.backUp();
  await far.pass(30_000);
  assert.deepEqual([far.point()?.missingFiles, await far.problem()], [0, undefined]);
});

test("Refused files: a new leader does not wait for a huge file that the last point has left out", async (t) => {
  const far = await start(t);
  far.limitRequestsTo(partBytes / 2);
  await far.put("video", hugeBytes + 1);
  await far.backUp();
  await far.cluster.until(() => far.point()?.hasGaps === true, "a point lacks the video");

  const { replication, id } = far.cluster.node(0);
  replication.setLeader(undefined);
  await far.pass(3000);
  far.limitRequestsTo(Number.POSITIVE_INFINITY);
  far.store.beforeCall = ({ method }, stop) => (method === "putPart" ? waitForAbort(stop) : undefined);
  replication.setLeader(id);
  await far.put("note");
  await far.backUp();

  await far.untilPointHas(2);
});

test("Small files: they wait for the coming point, which sends them in one pack", async (t) => {
  const far = await start(t);
  for (let count = 0; count < 10; count++) await far.put(`${count}`).then(() => far.pass(3000));
  assert.equal(far.backlog(), 10);

  await far.backUp();
  await far.pass(4000);
  assert.equal(far.point()?.files, 11);
});

for (const [backupEveryMs, waitMs] of [
  [900_000, 18_000],
  [0, 3000],
] as const)
  test(`Small files: with an interval of ${backupEveryMs} ms, the last one leaves within ${waitMs} ms`, async (t) => {
    const far = await start(t, { backupEveryMs });
    await far.put("note");
    await far.cluster.until(() => far.backlog() === 0, "it is uploaded");
    const startMs = far.cluster.clock.monotonicMs();
    await far.put("other");
    await far.cluster.until(() => far.backlog() === 0, "it is uploaded");
    assert.ok(far.cluster.clock.monotonicMs() - startMs <= waitMs);
  });
