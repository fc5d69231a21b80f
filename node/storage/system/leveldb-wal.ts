import { open, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { listDirectory, syncDirectory } from "../disk/directories.ts";
import { systemErrorCode, type WalTruncation } from "../disk/storage-disk.ts";
import { readLevelDbLog } from "./leveldb-log-records.ts";
import { liveFiles } from "./leveldb-manifest.ts";
import { systemFiles } from "./system-files.ts";

/**
 * Repairs the write-ahead log of a LevelDB after a power cut, which may have lost unsynced batches anywhere, not only
 * at the end. LevelDB would skip what it cannot read and replay the batches after it, which gives a state that never
 * existed. So this runs first, and keeps the longest beginning in which every batch follows the one before:
 *
 *   000007.log   batch 1..5 │ batch 6..9 │ 000000000000 │ batch 17..20 │      the older: its table is not yet written
 *                                        └── cut here
 *   000009.log   batch 21..30 │ batch 31                                      removed first
 *
 *   batch (`db/write_batch.cc`):  sequence number of its first change 8 · count of changes 4 · changes
 *
 * A batch is one record, so it is kept whole or not at all. The sequence numbers continue from file to file: they
 * reveal missing batches between valid ones, and blocks of former files.
 *
 * `StorageDisk.repairLevelDb` on the real disk: durable when it resolves.
 * @throws the system's error for a file that is missing or cannot be read; nothing is cut then
 */
export async function repairWal(folder: string): Promise<WalTruncation | undefined> {
  const live = await liveFiles(folder);
  if (live === undefined) return undefined;
  const newer = await liveWals(folder, live.oldestWal);
  let next: bigint | undefined;
  for (let wal = newer.shift(); wal !== undefined; wal = newer.shift()) {
    const file = await readFile(wal.path);
    const valid = validPrefix(file, next);
    if (valid.finding !== undefined) {
      return truncateAt(folder, wal.path, { keep: valid.bytes, of: file.byteLength, finding: valid.finding }, newer);
    }
    next = valid.next;
  }
  return undefined;
}

/**
 * Reads all files of the write-ahead log, because LevelDB would skip an unreadable one, and then remove it.
 * @throws the system's error for a file that cannot be read
 */
export async function requireReadableWals(folder: string): Promise<void> {
  const live = await liveFiles(folder);
  for (const { path } of await liveWals(folder, live?.oldestWal ?? 0)) await readFile(path);
}

/**
 * Syncs all of the write-ahead log. LevelDB syncs only the file that it writes to, although the one before may still be
 * needed, and not the name of a new one.
 */
export async function syncWals(folder: string): Promise<void> {
  for (const { path } of await liveWals(folder, 0)) {
    try {
      const fd = await systemFiles.open(path, "read");
      try {
        await systemFiles.syncFile(fd);
      } finally {
        systemFiles.close(fd);
      }
    } catch (error) {
      // LevelDB removes it once a synced table holds the same.
      if (systemErrorCode(error) !== "ENOENT") throw error;
    }
  }
  await syncDirectory(systemFiles, folder);
}

interface Wal {
  readonly number: number;
  readonly path: string;
}

/** The files from the oldest to the newest, including the one that the manifest names even if it is missing. */
async function liveWals(folder: string, oldest: number): Promise<Wal[]> {
  const names = (await listDirectory(systemFiles, folder)).filter((name) => /^\d+\.log$/.test(name));
  const all = new Set(oldest === 0 ? names : [...names, nameOf(oldest)]);
  const wals = [...all].map((name) => ({ number: Number.parseInt(name, 10), path: join(folder, name) }));
  return wals.filter(({ number }) => number >= oldest).sort((one, other) => one.number - other.number);
}

function nameOf(number: number): string {
  return `${String(number).padStart(6, "0")}.log`;
}

const batchHeaderBytes = 12;

/**
 * The length of the unbroken sequence of batches at the start of the file, and what ends it too early; `expectedSequence`: the first
 * number.
 */
function validPrefix(
  file: Buffer,
  expectedSequence: bigint | undefined,
): { readonly bytes: number; readonly next: bigint | undefined; readonly finding: string | undefined } {
  const { records, end } = readLevelDbLog(file);
  let next = expectedSequence;
  let bytes = 0;
  for (const record of records) {
    const { payload } = record;
    if (payload.byteLength < batchHeaderBytes) return { bytes, next, finding: "no batch" };
    const sequence = payload.readBigUInt64LE(0);
    if (next !== undefined && sequence !== next) return { bytes, next, finding: `change ${sequence}, ${next} is due` };
    next = sequence + BigInt(payload.readUInt32LE(8));
    bytes = record.end;
  }
  return { bytes, next, finding: end === "whole" ? undefined : end };
}

// The newer files first: if the older one were cut before they are gone, they would seem to continue it.
async function truncateAt(
  folder: string,
  path: string,
  cut: { readonly keep: number; readonly of: number; readonly finding: string },
  newer: readonly Wal[],
): Promise<WalTruncation> {
  for (const wal of newer) await rm(wal.path);
  await syncDirectory(systemFiles, folder);
  if (cut.keep < cut.of) {
    const handle = await open(path, "r+");
    try {
      await handle.truncate(cut.keep);
      await handle.sync();
    } finally {
      await handle.close();
    }
  }
  const removed = newer.map((wal) => wal.path);
  return { path, keptBytes: cut.keep, lostBytes: cut.of - cut.keep, finding: cut.finding, removed };
}
