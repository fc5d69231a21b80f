/**
 * The interface through which maintenance accesses this node's own blobs. It extends `LocalHolder`, which peers also
 * use, with listing, garbage collection and space reservation. `BlobHolder` implements it.
 */

import type { BlobId, WriteSequence } from "../base/ids.ts";
import type { LocalHolder } from "../storage/local-holder.ts";
import type { CollectResult, SpaceTerms } from "../storage/types.ts";
import type { Assembly, AssemblyPlan } from "./disk/assembly.ts";
import type { Reservation } from "./disk/space-budget.ts";

export interface LocalDisk extends LocalHolder {
  /** See `blobIds`, `missingIds` and `lastWriteSequence` in `BlobStore`. */
  blobIds(after?: BlobId): AsyncIterable<readonly BlobId[]>;
  missingIds(): AsyncIterable<readonly BlobId[]>;
  /** How many blobs the disk holds; undefined until they are counted. */
  blobCount(): number | undefined;
  readonly lastWriteSequence: WriteSequence;
  /** The lowest staged number of an unreferenced copy whose deposit may still be in flight. */
  lowestUncommitted(isReferenced: (blobId: BlobId) => boolean): WriteSequence | undefined;
  collect(blobIds: readonly BlobId[], upTo: WriteSequence): Promise<CollectResult>;
  /** Starts an assembly that `linkParts` uses if it has the right parts. The caller adds the first part at once. */
  startAssembly(plan: AssemblyPlan): Assembly;
  /** See `SpaceBudget.freeBytes`. */
  freeBytes(): number;
  /** Reserves space for bytes that are not a blob yet. @throws {DepositoError} `not-enough-space` */
  reserve(bytes: number, terms?: SpaceTerms): Reservation;
}
