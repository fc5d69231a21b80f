/**
 * Free-space arithmetic shared by placement, eviction and the cluster status: how much of a disk replicas may use, and
 * when a disk counts as nearly full.
 */

import { DepositoError } from "../../base/errors.ts";
import type { Limits } from "../../base/settings.ts";

/** The free space that replicas may use. The last `minFreeBytes` (the low-water mark) are reserved for LevelDB. */
export function usableBytesOf(freeBytes: number, { minFreeBytes }: Pick<Limits, "minFreeBytes">): number {
  return freeBytes - minFreeBytes;
}

/** Explains a refusal for lack of space, which is a surprise on a small volume that is mostly free. */
export function reserveNote({ minFreeBytes }: Pick<Limits, "minFreeBytes">): string {
  const size = minFreeBytes % 2 ** 20 === 0 ? `${minFreeBytes / 2 ** 20} MiB` : `${minFreeBytes} bytes`;
  return `a node keeps a reserve of ${size} free on its disk (limits.minFreeBytes)`;
}

/** Whether a replica fits into `usableBytes`. Even an empty replica needs some space. */
export function fitsInto(usableBytes: number, sizeBytes: number): boolean {
  return Math.max(1, sizeBytes) <= usableBytes;
}

export interface DiskSpace {
  readonly freeBytes: number;
  /** Bytes used by the node's replicas. */
  readonly usedBytes: number;
}

/** How many bytes must be freed for 5 % of the node's space (used plus free) to be usable. Zero or less means none. */
export function spaceDeficit({ freeBytes, usedBytes }: DiskSpace, limits: Pick<Limits, "minFreeBytes">): number {
  return (usedBytes + freeBytes) / 20 - usableBytesOf(freeBytes, limits);
}

/** 6 % of the node's space: slightly above the 5 % threshold, because disk statistics lag behind in-flight deposits. */
export function headroomBytes({ freeBytes, usedBytes }: DiskSpace): number {
  return Math.ceil((usedBytes + freeBytes) * 0.06);
}

/** For a write of a restricted key that would leave less than `headroomBytes`. */
export function reserveRefusal(): DepositoError {
  return new DepositoError(
    "not-enough-space",
    "a disk is nearly full, and this key may not evict files from the trash: free some space, or ask an administrator",
  );
}

/**
 * Whether background work may write `sizeBytes` more without causing an eviction. Only the repair of a current file
 * goes ahead without room. Compaction does not ask either, because eviction counts its copies as free space.
 */
export function hasRoomForOptionalWork(
  disk: DiskSpace,
  sizeBytes: number,
  limits: Pick<Limits, "minFreeBytes">,
): boolean {
  return fitsInto(usableBytesOf(disk.freeBytes, limits) - headroomBytes(disk), sizeBytes);
}

/** Below this much free space, a node compacts even mostly live segments. It is enough for optional work to go on. */
export function reclaimTargetBytes(disk: DiskSpace, { minFreeBytes }: Pick<Limits, "minFreeBytes">): number {
  return minFreeBytes + Math.max(minFreeBytes / 2, 1.5 * headroomBytes(disk));
}

/** How many bytes eviction must free: the deficit that remains when the node has reclaimed its dead space. */
export function bytesToEvict(
  { freeBytes, usedBytes }: DiskSpace,
  reclaimableBytes: number,
  limits: Pick<Limits, "minFreeBytes">,
): number {
  return spaceDeficit({ freeBytes: freeBytes + reclaimableBytes, usedBytes }, limits);
}

/** Whether the disk is nearly full and needs an operator's attention. */
export function isLowOnSpace(disk: DiskSpace, limits: Pick<Limits, "minFreeBytes">): boolean {
  return spaceDeficit(disk, limits) > 0;
}

export type LowSpace<Id> = Readonly<Record<"full" | "nearlyFull", readonly Id[]>>;

export function findLowSpace<Id>(
  nodes: readonly (DiskSpace & { readonly id: Id })[],
  limits: Pick<Limits, "minFreeBytes">,
): LowSpace<Id> {
  const low = nodes.filter((node) => isLowOnSpace(node, limits));
  const full = low.filter(({ freeBytes }) => usableBytesOf(freeBytes, limits) <= 0).map(({ id }) => id);
  return { full, nearlyFull: low.map(({ id }) => id).filter((id) => !full.includes(id)) };
}

/** The warning for operators about full or nearly full disks, or undefined if there are none. */
export function lowSpaceWarning(
  { full, nearlyFull }: LowSpace<string>,
  limits: Pick<Limits, "minFreeBytes">,
): string | undefined {
  const parts = [
    { which: full, what: "full: no more files are stored there" },
    { which: nearlyFull, what: "nearly full" },
  ].flatMap(({ which, what }) =>
    which.length === 0
      ? []
      : `${which.length === 1 ? "the disk" : "the disks"} of ${which.join(", ")} ${which.length === 1 ? "is" : "are"} ${what}`,
  );
  if (parts.length === 0) return undefined;
  return `${parts.join("; ")}. Free up space or add a node${full.length === 0 ? "" : `; ${reserveNote(limits)}`}`;
}
