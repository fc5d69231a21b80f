import assert from "node:assert/strict";
import { statfsSync } from "node:fs";
import { tmpdir } from "node:os";
import { test } from "node:test";
import { setImmediate as turn } from "node:timers/promises";
import type { Clock } from "../../../node/base/clock.ts";
import { type Logger, silentLogger } from "../../../node/base/telemetry/logger.ts";
import { createMetrics } from "../../../node/base/telemetry/metrics.ts";
import { findLowSpace, lowSpaceWarning } from "../../../node/maintenance/disk/capacity.ts";
import { FreeSpaceMonitor } from "../../../node/maintenance/disk/free-space-monitor.ts";
import { systemDisk } from "../../../node/storage/system/system-disk.ts";
import { InProcessCluster } from "../../support/in-process-cluster.ts";
import { ManualClock } from "../../support/manual-clock.ts";

/** A clock whose timers the test fires manually. */
function manualTimers() {
  const timers = new Set<() => void>();
  const scheduled: PromiseWithResolvers<void>[] = [];
  const clock: Clock = {
    monotonicMs: () => 0,
    wallMs: () => 0,
    after(_delayMs, task) {
      timers.add(task);
      scheduled.shift()?.resolve();
      return () => timers.delete(task);
    },
    defer: (task) => setImmediate(task),
  };
  /** Fires all timers, and resolves when the next one is set. */
  const fire = async () => {
    const next = Promise.withResolvers<void>();
    scheduled.push(next);
    const due = [...timers];
    timers.clear();
    for (const task of due) task();
    await next.promise;
  };
  return { clock, timers, fire };
}

const quiet = {
  disk: systemDisk,
  logger: silentLogger,
  metrics: undefined,
  minFreeBytes: 0,
  usedBytes: () => 0,
};

test("Free space: is measured before open resolves and at each tick, but not after close", async () => {
  const { clock, timers, fire } = manualTimers();
  const measured: number[] = [];
  const onMeasured = (bytes: number) => measured.push(bytes);
  const space = await FreeSpaceMonitor.open({ ...quiet, folders: { data: tmpdir() }, clock, onMeasured });
  const { bavail, bsize } = statfsSync(tmpdir());
  assert.ok(Math.abs(space.bytes() - bavail * bsize) < 2 ** 30);
  await fire();
  assert.deepEqual(measured, [space.bytes()]);
  assert.equal(timers.size, 1);
  space.close();
  assert.equal(timers.size, 0);
});

test("Free space: the first measurement must succeed", async () => {
  const { clock } = manualTimers();
  const onMeasured = () => assert.fail("nothing was measured");
  const nowhere = { ...quiet, folders: { data: tmpdir(), blobs: "/nowhere/at/all" }, clock, onMeasured };
  await assert.rejects(FreeSpaceMonitor.open(nowhere));
});

test("Free space: with folders on separate file systems, the fullest one counts", async () => {
  const { clock, fire } = manualTimers();
  const free = new Map([
    ["/data", 900],
    ["/data/blobs", 700],
  ]);
  const disk = {
    space: async (path: string) => ({ freeBytes: free.get(path) ?? assert.fail(path), totalBytes: 1000 }),
  };
  const folders = { data: "/data", blobs: "/data/blobs" };
  const space = await FreeSpaceMonitor.open({ ...quiet, folders, disk, clock, onMeasured: () => {} });
  assert.equal(space.bytes(), 700);
  free.set("/data", 100);
  await fire();
  assert.equal(space.bytes(), 100);
  space.close();
});

test("Free space: each folder has metrics, and logs one warning before its disk is full", async () => {
  const { clock, fire } = manualTimers();
  const warned: { readonly path?: string }[] = [];
  const logger = { ...silentLogger, warn: (fields: { readonly path?: string }) => void warned.push(fields) } as Logger;
  const metrics = createMetrics();
  let freeBytes = 500;
  const disk = { space: async () => ({ freeBytes, totalBytes: 1000 }) };
  const fields = { folders: { data: "/data", blobs: "/data/blobs" }, disk, clock, logger, metrics };
  const space = await FreeSpaceMonitor.open({
    ...fields,
    minFreeBytes: 100,
    usedBytes: () => 400,
    onMeasured: () => {},
  });
  await fire();
  assert.deepEqual(warned, []);
  for (freeBytes = 120; freeBytes > 100; freeBytes -= 5) await fire();
  assert.deepEqual(
    warned.map(({ path }) => path),
    ["/data", "/data/blobs"],
  );
  const text = await metrics.metrics();
  assert.match(text, /^deposito_disk_free_bytes\{folder="blobs"\} 105$/m);
  assert.match(text, /^deposito_disk_total_bytes\{folder="data"\} 1000$/m);
  space.close();
});

test("Free space: the operator warning names the full and the nearly full disks", () => {
  const limits = { minFreeBytes: 100 };
  const nodes = [
    { id: "n1", freeBytes: 5000, usedBytes: 5000 },
    { id: "n2", freeBytes: 90, usedBytes: 5000 },
    { id: "n3", freeBytes: 200, usedBytes: 5000 },
  ];
  assert.equal(
    lowSpaceWarning(findLowSpace(nodes, limits), limits),
    "the disk of n2 is full: no more files are stored there; the disk of n3 is nearly full. Free up space or add a node; " +
      "a node keeps a reserve of 100 bytes free on its disk (limits.minFreeBytes)",
  );
  assert.equal(lowSpaceWarning(findLowSpace(nodes.slice(0, 1), limits), limits), undefined);
});

test("Free space: the cluster status names nodes that are low on space, and reports no trouble otherwise", async () => {
  const cluster = await InProcessCluster.start({ nodes: 3 });
  const trouble = async () => (await cluster.node(0).service.clusterStatus()).trouble;
  assert.equal(await trouble(), undefined);
  cluster.freeBytes.set(cluster.node(1).id, 0);
  assert.match((await trouble()) ?? "", /^the disk of n2 is full: /);
});

test("Free space: is measured less often only while it is steady and ample, and the node stores nothing", async () => {
  const clock = new ManualClock();
  const now = { freeBytes: 1e9, usedBytes: 0, fallsBy: 0, growsBy: 0 };
  let measured = 0;
  const space = await FreeSpaceMonitor.open({
    ...quiet,
    clock,
    folders: { data: "data" },
    disk: { space: () => Promise.resolve({ freeBytes: (now.freeBytes -= now.fallsBy), totalBytes: 2e9 }) },
    minFreeBytes: 1e6,
    usedBytes: () => (now.usedBytes += now.growsBy),
    onMeasured: () => void (measured += 1),
  });
  const inTenSeconds = async (change: Partial<typeof now>): Promise<number> => {
    Object.assign(now, { fallsBy: 0, growsBy: 0 }, change);
    for (let second = -10; second < 10; second += 1) {
      if (second === 0) measured = 0;
      clock.advance(1000);
      await turn();
    }
    return measured;
  };
  assert.equal(await inTenSeconds({}), 2);
  assert.equal(await inTenSeconds({ fallsBy: 1e7 }), 10);
  assert.equal(await inTenSeconds({ growsBy: 1 }), 10);
  assert.equal(await inTenSeconds({ freeBytes: 1e6 }), 10);
  space.close();
});

test("Free space: dead space counts only on its own volume, also if it is reclaimed during the measurement", async () => {
  for (const [device, expected] of [
    [1, 50],
    [2, 0],
  ] as const) {
    const samples = [50, 0];
    const space = await FreeSpaceMonitor.open({
      ...quiet,
      folders: { data: "data", segments: "segments" },
      disk: { space: async (path) => ({ freeBytes: 10, totalBytes: 100, device: path === "data" ? 1 : device }) },
      reclaimable: () => ({ segments: samples.shift() ?? 0 }),
      clock: new ManualClock(),
      onMeasured: () => {},
    });
    assert.equal(space.reclaimableBytes(), expected);
    space.close();
  }
});

test("Free space: deleted replicas count as reclaimable until the next measurement", async () => {
  const { clock, fire } = manualTimers();
  let usedBytes = 90;
  const space = await FreeSpaceMonitor.open({
    ...quiet,
    folders: { data: "data" },
    disk: { space: async () => ({ freeBytes: 100 - usedBytes, totalBytes: 100 }) },
    usedBytes: () => usedBytes,
    clock,
    onMeasured: () => {},
  });
  usedBytes = 60;
  assert.deepEqual([space.bytes(), space.reclaimableBytes()], [10, 30]);
  await fire();
  usedBytes = 70;
  assert.deepEqual([space.bytes(), space.reclaimableBytes()], [40, 0]);
  space.close();
});
