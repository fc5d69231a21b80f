import type { Limits } from "../../base/settings.ts";

/** What a disk with so much free space has for replicas: all above the low-water mark, at which LevelDB goes on and nothing else. */
export function roomOf(freeBytes: number, { minFreeBytes }: Pick<Limits, "minFreeBytes">): number {
  return freeBytes - minFreeBytes;
}

/** Whether a replica fits into that; an empty one needs some of it, too. */
export function fitsInto(roomBytes: number, sizeBytes: number): boolean {
  return Math.max(1, sizeBytes) <= roomBytes;
}

/** A disk and what a node has on it. */
export interface DiskRoom {
  readonly freeBytes: number;
  /** What its replicas take. */
  readonly usedBytes: number;
}

/** What a disk lacks until a twentieth is left of what the node has, and could have; 0 or less: nothing. */
export function lackingRoom({ freeBytes, usedBytes }: DiskRoom, limits: Pick<Limits, "minFreeBytes">): number {
  return (usedBytes + freeBytes) / 20 - roomOf(freeBytes, limits);
}

/** A little more than the twentieth, since what is known of a disk is behind the deposits in flight. */
export function reserveBytes({ freeBytes, usedBytes }: DiskRoom): number {
  return Math.ceil((usedBytes + freeBytes) * 0.06);
}

/** Whether an operator should look after it. */
export function isRoomShort(disk: DiskRoom, limits: Pick<Limits, "minFreeBytes">): boolean {
  return lackingRoom(disk, limits) > 0;
}

/** What an operator is told of nodes whose disk is full, or will be soon; undefined where there are none. */
export function shortRoomText(
  nodes: readonly (DiskRoom & { readonly id: string })[],
  limits: Pick<Limits, "minFreeBytes">,
): string | undefined {
  const short = nodes.filter((node) => isRoomShort(node, limits));
  const full = short.filter(({ freeBytes }) => roomOf(freeBytes, limits) <= 0);
  const parts = [
    { which: full, what: "full: no more files are stored there" },
    { which: short.filter((node) => !full.includes(node)), what: "nearly full" },
  ].flatMap(({ which, what }) =>
    which.length === 0
      ? []
      : `${which.length === 1 ? "the disk" : "the disks"} of ${which.map(({ id }) => id).join(", ")} ${which.length === 1 ? "is" : "are"} ${what}`,
  );
  return parts.length === 0 ? undefined : `${parts.join("; ")}. Make room there, or add a node`;
}
