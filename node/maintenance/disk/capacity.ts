import type { Limits } from "../../base/settings.ts";

/** What a disk with so much free space has for replicas: all above the low-water mark, at which LevelDB goes on and nothing else. */
export function usableBytesOf(freeBytes: number, { minFreeBytes }: Pick<Limits, "minFreeBytes">): number {
  return freeBytes - minFreeBytes;
}

/** Whether a replica fits into that; an empty one needs some of it, too. */
export function fitsInto(usableBytes: number, sizeBytes: number): boolean {
  return Math.max(1, sizeBytes) <= usableBytes;
}

/** A disk and what a node has on it. */
export interface DiskSpace {
  readonly freeBytes: number;
  /** What its replicas take. */
  readonly usedBytes: number;
}

/** What a disk lacks until a twentieth is left of what the node has, and could have; 0 or less: nothing. */
export function spaceDeficit({ freeBytes, usedBytes }: DiskSpace, limits: Pick<Limits, "minFreeBytes">): number {
  return (usedBytes + freeBytes) / 20 - usableBytesOf(freeBytes, limits);
}

/** A little more than the twentieth, since what is known of a disk is behind the deposits in flight. */
export function headroomBytes({ freeBytes, usedBytes }: DiskSpace): number {
  return Math.ceil((usedBytes + freeBytes) * 0.06);
}

/** Whether an operator should look after it. */
export function isLowOnSpace(disk: DiskSpace, limits: Pick<Limits, "minFreeBytes">): boolean {
  return spaceDeficit(disk, limits) > 0;
}

/** What an operator is told of nodes whose disk is full, or will be soon; undefined where there are none. */
export function lowSpaceWarning(
  nodes: readonly (DiskSpace & { readonly id: string })[],
  limits: Pick<Limits, "minFreeBytes">,
): string | undefined {
  const low = nodes.filter((node) => isLowOnSpace(node, limits));
  const full = low.filter(({ freeBytes }) => usableBytesOf(freeBytes, limits) <= 0);
  const parts = [
    { which: full, what: "full: no more files are stored there" },
    { which: low.filter((node) => !full.includes(node)), what: "nearly full" },
  ].flatMap(({ which, what }) =>
    which.length === 0
      ? []
      : `${which.length === 1 ? "the disk" : "the disks"} of ${which.map(({ id }) => id).join(", ")} ${which.length === 1 ? "is" : "are"} ${what}`,
  );
  return parts.length === 0 ? undefined : `${parts.join("; ")}. Make room there, or add a node`;
}
