import assert from "node:assert/strict";
import { createReadStream, existsSync, mkdirSync } from "node:fs";
import { type TestContext, test } from "node:test";
import { readBackup } from "../../../node/backup/read.ts";
import { silentLogger } from "../../../node/base/telemetry/logger.ts";
import { ClientTraffic } from "../../../node/maintenance/client-traffic.ts";
import { LevelBackup } from "../../../node/maintenance/disk/level-backup.ts";
import { layoutOf } from "../../../node/storage/disk/layout.ts";
import { systemDisk } from "../../../node/storage/system/system-disk.ts";
import { InProcessCluster, someBytes } from "../../support/in-process-cluster.ts";

const dayMs = 86_400_000;

async function start(t: TestContext) {
  const cluster = await InProcessCluster.start({ nodes: 1 }, t);
  await cluster.deposit(0, "a", someBytes(10));
  const { dataDir, replication, jobs } = cluster.node(0);
  const { lock, levelBackup: path } = layoutOf(dataDir);
  mkdirSync(lock, { recursive: true });
  const state = { hasRoom: true, savedIndex: 0 };
  const open = async () => {
    const backup = await LevelBackup.open({
      dataDir,
      disk: systemDisk,
      snapshotCatalog: async () => replication.catalog.snapshot(),
      hasRoom: async () => state.hasRoom,
      onSaved: (index) => void (state.savedIndex = index),
      clients: new ClientTraffic(cluster.clock),
      clock: cluster.clock,
      jobs,
      logger: silentLogger,
    });
    t.after(() => backup.close());
    return backup;
  };
  return { cluster, jobs, path, state, open, backup: await open() };
}

test("Level backup: it waits for space, is a whole backup, and goes for an erasure", async (t) => {
  const { cluster, jobs, path, state, backup } = await start(t);
  state.hasRoom = false;
  await cluster.until(() => !backup.save() && jobs.spaceReport().waitingForSpace.includes("level-backup"), "it waits");
  state.hasRoom = true;
  await cluster.until(() => backup.save(), "it is saved");

  const { totals, applied } = await readBackup(createReadStream(path), async () => {});
  assert.deepEqual([totals.files, applied.index], [1, state.savedIndex]);
  await cluster.until(() => backup.erase(), "it is erased");
  assert.ok(!existsSync(path));
});

test("Level backup: one that was skipped is not saved later, when the level has been raised", async (t) => {
  const { cluster, jobs, path, state, backup } = await start(t);
  state.hasRoom = false;
  await cluster.until(() => !backup.save() && backup.skipIfNoRoom(), "it is skipped");
  state.hasRoom = true;

  await cluster.until(() => jobs.spaceReport().waitingForSpace.length === 0, "it waits no longer");
  await cluster.until(() => jobs.list().some((job) => job.name === "level-backup" && job.state === "idle"), "it rests");
  assert.ok(!existsSync(path));
});

test("Level backup: it tells why it cannot be written", async (t) => {
  const { cluster, path, backup } = await start(t);
  mkdirSync(`${path}.new`);
  await cluster.until(() => !backup.save() && backup.failure !== undefined, "it fails");
  assert.match(String(backup.failure), /^cannot write .*before-upgrade: .*EISDIR/);
});

test("Level backup: it stays for 30 days, also across a restart", async (t) => {
  const { cluster, path, open, backup } = await start(t);
  await cluster.until(() => backup.save(), "it is saved");
  await backup.close();
  await open();

  await cluster.pass(29 * dayMs, dayMs);
  assert.ok(existsSync(path));
  await cluster.pass(3 * dayMs, dayMs);
  await cluster.until(() => !existsSync(path), "it is deleted");
});
