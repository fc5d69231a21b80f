import type { BlobId, Staged } from "../base/ids.ts";
import type { LocalHolder } from "../storage/local-holder.ts";
import type { CollectResult } from "../storage/types.ts";
import type { Reservation } from "./disk/space-budget.ts";

/** The same disk as the node itself looks after it; peers have no use for it. */
export interface LocalDisk extends LocalHolder {
  /** As `BlobStore` has them. */
  blobIds(after?: BlobId): AsyncIterable<readonly BlobId[]>;
  awayIds(): AsyncIterable<readonly BlobId[]>;
  readonly lastStaged: Staged;
  /** The lowest number of a copy that no row names yet, and that a deposit may still wait to name. */
  lowestUncommitted(isReferenced: (blobId: BlobId) => boolean): Staged | undefined;
  collect(blobIds: readonly BlobId[], upTo: Staged): Promise<CollectResult>;
  /** Room for bytes that are no blob yet. @throws {DepositoError} `not-enough-space` */
  reserve(bytes: number): Reservation;
}
