import { hashFile } from "../fs/local-files.ts";
import type { TreeFile } from "../fs/walk-folder.ts";
import type { SyncPair } from "./list-files.ts";

/** FAT, many network shares, exFAT. */
const coarsePrecisionsMs = [2000, 1000, 10];

/**
 * The precision of a disk's times, judged by its files: one finer time proves it finer. A probe file would measure it, but a dry run
 * and a read-only source cannot write one.
 */
export function detectTimePrecision(files: readonly Pick<TreeFile, "modifiedMs">[]): number {
  return (
    coarsePrecisionsMs.find((precisionMs) => files.every(({ modifiedMs = 0 }) => modifiedMs % precisionMs === 0)) ?? 1
  );
}

/** Whether a local file has the time that a download would give it. `storedMs`: when the cluster's file last changed. */
export function isCopyOf(
  local: Pick<TreeFile, "modifiedMs" | "changedMs">,
  remote: { readonly modifiedMs: number | undefined; readonly storedMs: number },
  precisionMs: number,
): boolean {
  if (local.modifiedMs === undefined || remote.modifiedMs === undefined) return false;
  if (local.modifiedMs === remote.modifiedMs) return true;
  // Files from an archive have whole seconds on any disk. Its precise ctime then shows whether the cluster's file is the later one.
  if (local.changedMs % precisionMs !== 0 && local.changedMs < remote.storedMs) return false;
  return Math.abs(local.modifiedMs - remote.modifiedMs) < precisionMs; // Linux rounds down, Windows up
}

/** Whether a local file has the time that the cluster recorded, rounded down. A later time may be that of an edit. */
export function isSourceOf(
  { modifiedMs }: Pick<TreeFile, "modifiedMs">,
  recordedMs: number | undefined,
  precisionMs: number,
): boolean {
  return recordedMs !== undefined && modifiedMs === Math.floor(recordedMs / precisionMs) * precisionMs;
}

/** Reads the local file, unless the sizes differ. */
export async function hasSameBytes({ local, remote }: SyncPair, signal: AbortSignal): Promise<boolean> {
  if (local === undefined || local.sizeBytes !== remote?.size) return false;
  return (await hashFile(local.path, signal, local.sizeBytes)) === remote.sha256;
}
