import assert from "node:assert/strict";
import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import type { Incarnation } from "../../../node/base/ids.ts";
import { silentLogger as logger } from "../../../node/base/telemetry/logger.ts";
import { ClientTraffic } from "../../../node/maintenance/client-traffic.ts";
import { ErasureJob, type ErasureOptions } from "../../../node/service/encryption/erasure-job.ts";
import { openBackupCoverage } from "../../../node/storage/backup-coverage.ts";
import { openErasureFile } from "../../../node/storage/erasure-file.ts";
import { systemDisk } from "../../../node/storage/system/system-disk.ts";
import { InProcessCluster, minFreeBytes } from "../../support/in-process-cluster.ts";

/** A node whose run has been stopped. */
async function start(t: TestContext) {
  const cluster = await InProcessCluster.start({ nodes: 1 }, t);
  const node = cluster.node(0);
  const { id, dataDir, replication, service } = node;
  await mkdir(join(dataDir, "lock"), { recursive: true });
  const stored = { dataDir, disk: systemDisk, logger, incarnation: "one" as Incarnation };
  const [file, coverage] = [await openErasureFile(stored), await openBackupCoverage(stored)];
  const disk = { freeBytes: 2 ** 40, compactions: 0, isErasable: true };
  const history = {
    compactionBytes: async () => 1,
    eraseCatalog: async () => ++disk.compactions > 0 && disk.isErasable,
    trimLog: async () => true,
    eraseLog: async () => true,
  };
  for (const isRunning of [true, false]) await replication.propose({ type: "request-encryption", isRunning });
  new ErasureJob({
    ...node,
    self: id,
    replication: Object.assign(replication, { history }),
    file,
    coverage,
    spare: { eraseBefore: () => true },
    levelBackup: { erase: () => true },
    setAside: { upTo: 0 },
    freeBytes: () => disk.freeBytes,
    limits: { minFreeBytes },
    clock: cluster.clock,
    clients: new ClientTraffic(cluster.clock),
    logger,
    onFatal: assert.ifError,
  } as unknown as ErasureOptions).start();
  const state = async () => {
    cluster.statusOverrides.set(id, { erased: file.erased, coverage: coverage.current() });
    return service.encryptionKeys.state().nodes[0]?.erasure;
  };
  return { cluster, node, coverage, disk, state };
}

test("Erasure: a rewrite that commits after the stop is erased too", async (t) => {
  const { cluster, node, coverage, disk, state } = await start(t);
  await cluster.until(async () => (await state()) === "done", "the node has erased");

  coverage.raise({ rewrittenAt: node.replication.applied + 1 });
  await coverage.saved();

  assert.equal(await state(), "pending");
  await cluster.until(async () => (await state()) === "done", "the node has erased again");
  assert.equal(disk.compactions, 2);
});

test("Erasure: a compaction is not retried on a disk that has filled meanwhile", async (t) => {
  const { cluster, node, disk } = await start(t);
  disk.isErasable = false;
  await cluster.until(() => disk.compactions > 0, "the first attempt");
  Object.assign(disk, { freeBytes: 0, compactions: 0 });

  await cluster.pass(3000);

  assert.equal(disk.compactions, 0);
  assert.deepEqual(node.jobs.spaceReport().waitingForSpace, ["erasure"]);
});
