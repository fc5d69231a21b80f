/**
 * Repairs, checks and syncs LevelDB's write-ahead log (WAL). A power cut can lose unsynced batches anywhere in the WAL,
 * not only at its end. LevelDB would skip the gap and replay the later batches, producing a state that never existed,
 * so the WAL is truncated at the first gap before LevelDB opens it.
 */

import { open, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { listDirectory, syncDirectory } from "../disk/directories.ts";
import { systemErrorCode, type WalTruncation } from "../disk/storage-disk.ts";
import { readLevelDbLog } from "./leveldb-log-records.ts";
import { liveFiles } from "./leveldb-manifest.ts";
import { systemFiles } from "./system-files.ts";

/**
 * Implements `StorageDisk.repairLevelDb`: durably truncates the WAL to its longest prefix of consecutive batches.
 *
 *   000007.log   batch 1..5 │ batch 6..9 │ 000000000000 │ batch 17..20 │      older file; its table is not yet written
 *                                        └── truncated here
 *   000009.log   batch 21..30 │ batch 31                                      removed first
 *
 *   batch (`db/write_batch.cc`):  sequence number of its first change 8 · count of changes 4 · changes
 *
 * A batch is one record, so it is kept or dropped as a whole. Sequence numbers continue across files, so they reveal
 * missing batches between valid ones, and stale blocks from earlier files.
 * @throws the system error for a file that is missing or unreadable; nothing is truncated in that case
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
 * Checks that every WAL file is readable, because LevelDB would skip an unreadable one and then delete it.
 * @throws the system error for an unreadable file
 */
export async function requireReadableWals(folder: string): Promise<void> {
  const live = await liveFiles(folder);
  for (const { path } of await liveWals(folder, live?.oldestWal ?? 0)) await readFile(path);
}

/**
 * Syncs every WAL file and the folder. LevelDB syncs only the file that it is writing, although the previous one may
 * still be needed, and it does not sync the directory entry of a new file.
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
      // LevelDB deletes a WAL file once a synced table holds its data.
      if (systemErrorCode(error) !== "ENOENT") throw error;
    }
  }
  await syncDirectory(systemFiles, folder);
}

interface Wal {
  readonly number: number;
  readonly path: string;
}

/** Lists the WAL files, oldest first. Includes the file that the manifest names, even if it is missing. */
async function liveWals(folder: string, oldest: number): Promise<Wal[]> {
  const names = (await listDirectory(systemFiles, folder)).filter((name) => /^\d+\.log$/.test(name));
  const all = new Set(oldest === 0 ? names : [...names, nameOf(oldest)]);
  const wals = [...all].map((name) => ({ number: Number.parseInt(name, 10), path: join(folder, name) }));
  return wals.filter(({ number }) => number >= oldest).sort((one, other) => one.number - other.number);
}

function nameOf(number: number): string {
  return `${String(number).padStart(6, "0")}.log`;
}

export const batchHeaderBytes = 12;

/**
 * Returns the length of the run of consecutive batches at the start of the file and, if the run ends early, the reason.
 * `expectedSequence` is the sequence number that the first batch must have.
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
    if (payload.byteLength < batchHeaderBytes) return { bytes, next, finding: "record too short for a batch" };
    const sequence = payload.readBigUInt64LE(0);
    if (next !== undefined && sequence !== next)
      return { bytes, next, finding: `expected sequence number ${next}, found ${sequence}` };
    next = sequence + BigInt(payload.readUInt32LE(8));
    bytes = record.end;
  }
  return { bytes, next, finding: end === "whole" ? undefined : end };
}

// Delete the newer files first. If a crash left them next to the truncated file, they could appear to continue it.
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
