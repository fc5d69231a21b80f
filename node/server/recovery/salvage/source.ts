/** The damaged data directory that a salvage reads. */

import { listDirectory } from "../../../storage/disk/directories.ts";
import { classifyName, type Layout } from "../../../storage/disk/layout.ts";
import { decodeSlot, type StoredHardState, slotBytes } from "../../../storage/log/hard-state-slot.ts";
import { readPages } from "../../../storage/system/leveldb-remains.ts";
import { systemDisk } from "../../../storage/system/system-disk.ts";
import type { Scratch } from "./scratch.ts";

export interface Source {
  readonly layout: Layout;
  /** Undefined if all its copies are damaged. */
  readonly state: StoredHardState | undefined;
  /** False if a slot is damaged, so that `state` may not know the last acknowledged entry. */
  readonly isStateCurrent: boolean;
  readonly scratch: Scratch;
  /** `file` is set if the line names one. */
  readonly report: (line: string, file?: FileFinding) => void;
}

/** Whether a restore or a salvage has installed the catalog, and no start has founded a cluster on it. It has no log yet. */
export function awaitsFounding({ state }: Source): boolean {
  return state?.restored !== undefined && state.clusterId === undefined;
}

/** The paths, oldest first. */
export async function generationsOf(layout: Layout, of: "log" | "catalog"): Promise<readonly string[]> {
  return (await listDirectory(systemDisk, layout.root))
    .map(classifyName)
    .flatMap((kind) => (kind.type === "generation" && kind.of === of ? kind.generation : []))
    .sort((one, other) => one - other)
    .map(layout[of]);
}

export async function readHardState(layout: Layout): Promise<Pick<Source, "state" | "isStateCurrent">> {
  const slots = await intactSlots(layout.hardState);
  const [state] = slots.length > 0 ? slots : await intactSlots(layout.spareHardState);
  return { state, isStateCurrent: slots.length === 2 && state?.lost !== "claim" };
}

/** Newest first. */
async function intactSlots(path: string): Promise<readonly StoredHardState[]> {
  const file = await readPages(path);
  return Array.from({ length: file.length / slotBytes }, (_, number) => number * slotBytes)
    .flatMap((at) => decodeSlot(file.subarray(at, at + slotBytes)) ?? [])
    .sort((one, other) => other.sequence - one.sequence)
    .map(({ state }) => state);
}

/** A file or version that is lost, may have earlier settings, or may have been deleted. */
interface FileFinding {
  readonly finding: "lost" | "doubtful" | "returned";
  readonly name: string;
  readonly isCurrent: boolean;
  readonly clientId: string;
  readonly blobId: string;
}
