import type { TransferProgress } from "../output/progress.ts";
import type { SyncPair } from "./list-files.ts";

/** What a sync did to a file. `same`: its bytes and its replica count, though its time or permissions may have been updated. */
export type SyncOutcome = "copied" | "recounted" | "same";

export type Removal = "removed" | "kept";

/** What a file needs, judged by the two listings: nothing, an `update` that reads no bytes, or a comparison of its `bytes`. */
export type RequiredWork = "nothing" | "update" | "bytes";

/** What differs between both ways of a sync. */
export interface Direction {
  /** Whether the side that is copied has the file. */
  isSource(pair: SyncPair): boolean;
  /** What the file is called where it goes. */
  nameOf(pair: SyncPair): string;
  /** The size of the file as it is to be. */
  sizeOf(pair: SyncPair): number;
  /** `precisionMs` is the precision of the local disk's times. */
  requiredWork(pair: SyncPair, precisionMs: number): RequiredWork;
  /** Makes the other side the same; only bytes that differ are sent. */
  apply(pair: SyncPair, work: RequiredWork, transfer: TransferProgress): Promise<SyncOutcome>;
  /** What `apply` would return or refuse. Changes nothing. */
  predict(pair: SyncPair, work: RequiredWork): Promise<SyncOutcome>;
  /** Whether a file that the side that is copied does not have may go. */
  isRemovable(pair: SyncPair): boolean;
  /** Removes a file that the side that is copied does not have. `kept`: it turned out to hold a file that is wanted. */
  remove(pair: SyncPair): Promise<Removal>;
}
