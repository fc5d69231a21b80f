import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readdirSync, truncateSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { systemRandom } from "../../../node/base/random-source.ts";
import { silentLogger } from "../../../node/base/telemetry/logger.ts";
import { serverLayout } from "../../../node/server/directory/server-directory.ts";
import { lockServerDirectory } from "../../../node/server/directory/write-directory.ts";
import { Ballast, ballastPieceBytes } from "../../../node/storage/disk/ballast.ts";
import { layoutOf } from "../../../node/storage/disk/layout.ts";
import type { StorageDisk } from "../../../node/storage/disk/storage-disk.ts";
import { systemDisk } from "../../../node/storage/system/system-disk.ts";
import { fullDisk } from "../../support/full-disk.ts";
import { recordingLogger } from "../../support/recording-logger.ts";
import { openSmallDisk, whyNoSmallDisk } from "../../support/small-disk.ts";
import { entry, temporaryDirectory, withStores } from "../support.ts";

const skip = await whyNoSmallDisk();
/** Asks for four pieces. */
const minFreeBytes = 16 * ballastPieceBytes;

function piecesIn(path: string): number {
  return readdirSync(layoutOf(path).lock).filter((name) => name.startsWith("ballast-")).length;
}

function openBallast(path: string, options: Partial<Parameters<typeof Ballast.open>[0]> = {}): Promise<Ballast> {
  const layout = layoutOf(path);
  return Ballast.open({
    layout,
    disk: systemDisk,
    random: systemRandom,
    logger: silentLogger,
    minFreeBytes,
    ...options,
  });
}

async function settle(ballast: Ballast): Promise<void> {
  for (let round = 0; round < 5; round += 1) await ballast.adjust();
}

/** A data directory without ballast, as an earlier release leaves it. */
async function usedDirectory(): Promise<string> {
  const path = await temporaryDirectory();
  await withStores(path, async () => undefined);
  return path;
}

/** A server's directory on a real file system, with all its ballast and `logMiB` in the log's write-ahead log. */
async function onSmallDisk(t: TestContext, logMiB = 0) {
  const disk = await openSmallDisk(80);
  t.after(() => disk.close());
  const layout = serverLayout(disk.path);
  await (await lockServerDirectory(layout)).release();
  await withStores(layout.data, async ({ log }) => {
    for (let at = 0; at < logMiB; at += 1)
      await log.persist({ hardState: undefined, append: [entry(2 + at, 1, "x".repeat(1 << 20))] });
    await settle(await openBallast(layout.data));
  });
  return { disk, layout, path: layout.data };
}

test("Ballast: a start takes two pieces, and the rest follow up to a quarter of the reserve", async () => {
  const path = await usedDirectory();
  const ballast = await openBallast(path);
  assert.equal(piecesIn(path), 2);
  await settle(ballast);
  assert.equal(piecesIn(path), 4);
});

test("Ballast: incomplete pieces are replaced, and a lowered reserve keeps fewer", async () => {
  const path = await usedDirectory();
  await settle(await openBallast(path));
  for (const piece of [1, 2, 3]) truncateSync(layoutOf(path).ballast(piece), 100);
  await openBallast(path, { minFreeBytes: minFreeBytes / 2 });
  assert.deepEqual([piecesIn(path), await systemDisk.sizeAt(layoutOf(path).ballast(1))], [2, ballastPieceBytes]);
  await openBallast(path, { minFreeBytes: 0 });
  assert.equal(piecesIn(path), 0);
});

test("Ballast: a program that keeps filling the disk gets half of it, and it returns once there is room", async () => {
  const path = await usedDirectory();
  await settle(await openBallast(path));
  const full = fullDisk(path);
  const { logger, messages } = recordingLogger("warn");
  const ballast = await openBallast(path, { disk: full.disk, logger });
  await settle(ballast);
  assert.equal(piecesIn(path), 3, "one piece is enough for small metadata");
  assert.match(messages.join(), /released ballast/);
  for (let round = 0; round < 4; round += 1) {
    full.fill();
    await ballast.adjust();
  }
  assert.equal(piecesIn(path), 2);
  full.free();
  await settle(ballast);
  assert.equal(piecesIn(path), 4);
});

test("Ballast: it counts as free on its own file system, unless the disk is full", async () => {
  const path = await usedDirectory();
  let freeBytes = 1 << 30;
  const space: StorageDisk["space"] = async (at) => ({
    freeBytes,
    totalBytes: 1 << 30,
    device: at === "/other" ? 2 : 1,
  });
  const ballast = await openBallast(path, { disk: { ...systemDisk, space } });
  const reported = async (at: string) => (await ballast.space(at)).freeBytes;
  assert.equal(await reported(layoutOf(path).blobs), freeBytes + 2 * ballastPieceBytes);
  assert.equal(await reported("/other"), freeBytes);
  freeBytes = 0;
  assert.equal(await reported(path), 0);
});

test("Ballast: a piece that cannot be written is removed, and is reported once", async () => {
  const path = await usedDirectory();
  const { logger, messages } = recordingLogger("warn");
  const write = () => Promise.reject(new Error("EDQUOT"));
  await settle(await openBallast(path, { disk: { ...systemDisk, write }, logger }));
  assert.deepEqual([piecesIn(path), messages], [0, ["the ballast could not be adjusted"]]);
});

test("Ballast: a start on a full disk releases what the metadata needs, and no more", { skip }, async (t) => {
  const { disk, path } = await onSmallDisk(t, 5);
  disk.fill(0);
  await withStores(path, async ({ log }) => {
    await log.persist({ hardState: undefined, append: [entry(7, 1)] });
  });
  assert.equal(piecesIn(path), 2);
});

test("Ballast: each lock of a server's directory makes room, until no ballast is left", { skip }, async (t) => {
  const { disk, layout, path } = await onSmallDisk(t);
  const start = async () => {
    disk.fill(0);
    await (await lockServerDirectory(layout)).release();
  };
  for (const left of [3, 2, 1, 0]) {
    await start();
    assert.equal(piecesIn(path), left);
  }
  await assert.rejects(start(), { code: "storage-failed", message: /is full.* free some space/ });
});

test("Ballast: a second process on a full disk is refused, and releases none", { skip }, async (t) => {
  const { disk, path } = await onSmallDisk(t);
  await withStores(path, async () => {
    disk.fill(0);
    const child = spawn(process.execPath, [join(import.meta.dirname, "../open-child.ts"), path]);
    t.after(() => child.kill());
    assert.equal(String(await once(child.stdout, "data")), "data-directory-in-use\n");
  });
  assert.equal(piecesIn(path), 4);
});
