/** Compares two Raft logs by their last entries, as elections require. */

import type { LogPosition } from "./types.ts";

/** Whether a log that ends at `position` is at least as up to date as one that ends at `other` (Raft §5.4.1). */
export function isUpToDateWith(position: LogPosition, other: LogPosition): boolean {
  return position.term > other.term || (position.term === other.term && position.index >= other.index);
}
