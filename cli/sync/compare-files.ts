/**
 * Decides for `deposito sync` whether a local and a remote file are the same: by modification time, allowing for disks
 * with coarse timestamps, or by digest.
 */

import { attributesOfCopy } from "../fs/fs-attributes.ts";
import { hashFile } from "../fs/local-files.ts";
import type { TreeFile } from "../fs/walk-folder.ts";
import type { SyncPair } from "./list-files.ts";

/** The timestamp precisions of FAT, many network shares, and exFAT. */
const coarsePrecisionsMs = [2000, 1000, 10];

/**
 * Infers a disk's timestamp precision from its files: a single finer timestamp rules out a coarser precision. A probe
 * file would measure it, but a dry run or a read-only source cannot write one.
 */
export function detectTimePrecision(files: readonly Pick<TreeFile, "modifiedMs">[]): number {
  return (
    coarsePrecisionsMs.find((precisionMs) => files.every(({ modifiedMs = 0 }) => modifiedMs % precisionMs === 0)) ?? 1
  );
}

/**
 * Whether a local file has the modification time that a download would set. `storedMs` is when the remote file last
 * changed.
 */
export function isCopyOf(
  local: Pick<TreeFile, "modifiedMs" | "changedMs">,
  remote: { readonly modifiedMs: number | undefined; readonly storedMs: number },
  precisionMs: number,
): boolean {
  if (local.modifiedMs === undefined || remote.modifiedMs === undefined) return false;
  if (local.modifiedMs === remote.modifiedMs) return true;
  // Files unpacked from an archive have whole-second times on any disk. A precise ctime then shows whether the remote
  // file is newer.
  if (local.changedMs % precisionMs !== 0 && local.changedMs < remote.storedMs) return false;
  return Math.abs(local.modifiedMs - remote.modifiedMs) < precisionMs; // Linux rounds down, Windows up
}

/**
 * Whether a local file has the modification time that the cluster recorded, rounded down. A later time may mean an
 * edit.
 */
export function isSourceOf(
  { modifiedMs }: Pick<TreeFile, "modifiedMs">,
  recordedMs: number | undefined,
  precisionMs: number,
): boolean {
  return recordedMs !== undefined && modifiedMs === Math.floor(recordedMs / precisionMs) * precisionMs;
}

/**
 * How much later the local file was modified than the remote one; 0 if either is missing. A remote file without a time
 * of its own, such as one from S3 or the console, has the time of its upload. There is no allowance for a coarse disk,
 * because it would let an older file replace a newer one. The digests recognize a copy whose time was rounded.
 */
export function localLeadMs({ local, remote }: SyncPair): number {
  const remoteMs = remote && attributesOfCopy(remote).modifiedMs;
  return local?.modifiedMs === undefined || remoteMs === undefined ? 0 : local.modifiedMs - remoteMs;
}

/** Compares the digests. Reads the local file only if the sizes match. */
export async function hasSameBytes({ local, remote }: SyncPair, signal: AbortSignal): Promise<boolean> {
  if (local === undefined || local.sizeBytes !== remote?.size) return false;
  return (await hashFile(local.path, signal, local.sizeBytes)) === remote.sha256;
}
