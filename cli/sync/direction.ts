/**
 * The interface between `SyncRun` and the two directions of `deposito sync`. `upload.ts` and `download.ts` implement
 * it.
 */

import type { TransferProgress } from "../output/progress.ts";
import type { SyncPair } from "./list-files.ts";

/**
 * What a sync did to a file. `recounted`: only its replica count changed. `same`: its bytes and replica count are
 * unchanged, though its time or permissions may have been updated. `newer`: it has other bytes and a later time, and stays.
 */
export type SyncOutcome = "copied" | "recounted" | "same" | "newer";

export type Removal = "removed" | "kept";

/**
 * The work that a file needs, judging by the two listings: `nothing`, a metadata `update`, or a comparison of its
 * `bytes`.
 */
export type RequiredWork = "nothing" | "update" | "bytes";

/** The operations that differ between an upload and a download. */
export interface Direction {
  /** Whether the file exists on the source side. */
  isSource(pair: SyncPair): boolean;
  /** The file's name or path at the destination. */
  nameOf(pair: SyncPair): string;
  /** The file's size at the source. */
  sizeOf(pair: SyncPair): number;
  /** `precisionMs` is the timestamp precision of the local disk. */
  requiredWork(pair: SyncPair, precisionMs: number): RequiredWork;
  /** Whether the listings show a later modification time at the destination than at the source. */
  isNewerAtDestination(pair: SyncPair): boolean;
  /** Whether a file with the same bytes on both sides needs more than its time and permissions. */
  needsReplicas(pair: SyncPair): boolean;
  /** Makes the destination match the source. Transfers the file only if its bytes differ. */
  apply(pair: SyncPair, work: RequiredWork, transfer: TransferProgress): Promise<SyncOutcome>;
  /** Returns or throws what `apply` would, without changing anything. */
  predict(pair: SyncPair, work: RequiredWork): Promise<SyncOutcome>;
  /** Whether a file that is missing from the source may be deleted at the destination. */
  isRemovable(pair: SyncPair): boolean;
  /** Deletes a file that is missing from the source. Returns `kept` if its path turns out to hold a wanted file. */
  remove(pair: SyncPair): Promise<Removal>;
}
