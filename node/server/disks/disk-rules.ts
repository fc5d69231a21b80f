/** The rules for a machine's set of directories: which may be used together, and which may become a new disk. No I/O. */

import { basename, sep } from "node:path";
import { shellQuote } from "../../../client/display/shell-quote.ts";
import { type ServerManifest, serverLayout } from "../directory/server-directory.ts";
import type { DiskState } from "./inspect-disk.ts";
import type { KnownDisk } from "./messages.ts";

export interface InspectedDisk {
  /** Absolute. */
  readonly path: string;
  /** Undefined until its process has reported. */
  readonly state: DiskState | undefined;
}

/** Why the command must be refused before anything is written; undefined if it may run. */
export function findRefusal(disks: readonly InspectedDisk[], known: readonly KnownDisk[]): string | undefined {
  for (const [index, disk] of disks.entries()) {
    // Files that someone wrote to the bare mount point of a member must not stop the other disks.
    if (disk.state?.type === "foreign" && !known.some(({ path }) => path === disk.path)) return disk.state.reason;
    const conflict = findConflict(disk, disks.slice(0, index));
    if (conflict !== undefined) return conflict;
  }
  return undefined;
}

/** Why `disk` cannot be used together with `others`; undefined if it can. */
export function findConflict(disk: InspectedDisk, others: readonly InspectedDisk[]): string | undefined {
  return others.map((other) => placeConflict(other, disk) ?? memberConflict(other, disk)).find(Boolean);
}

function placeConflict(a: InspectedDisk, b: InspectedDisk): string | undefined {
  const [first, second] = [locationOf(a), locationOf(b)];
  const [realA, realB] = [first?.realPath ?? a.path, second?.realPath ?? b.path];
  // A bind mount shows one directory at two real paths.
  const isSameInode = first?.inode !== undefined && first.inode === second?.inode && first.device === second.device;
  if (realA === realB || isSameInode) return `${a.path} and ${b.path} are the same directory: name each disk once`;
  const isInside = (inner: string, outer: string) => inner.startsWith(outer.endsWith(sep) ? outer : outer + sep);
  if (!isInside(realA, realB) && !isInside(realB, realA)) return undefined;
  const [inner, outer] = isInside(realA, realB) ? [a, b] : [b, a];
  return `${inner.path} is inside ${outer.path}: name one separate directory for each disk`;
}

function memberConflict(a: InspectedDisk, b: InspectedDisk): string | undefined {
  const [first, second] = [manifestOf(a), manifestOf(b)];
  if (first === undefined || second === undefined) return undefined;
  const both = `${a.path} and ${b.path}`;
  if (first.cluster !== second.cluster)
    return `${both} belong to different clusters (${first.cluster} and ${second.cluster}), which cannot be merged: leave one out`;
  if (first.nodeId === second.nodeId)
    return `${both} both hold the node ${first.nodeId}, so one is a copy: leave out the older one. To add a disk, name an empty directory`;
  // Disks that have run together are of one machine, even if it was renamed between their first starts.
  const knows = (one: ServerManifest, other: ServerManifest) => one.disks.some(({ nodeId }) => nodeId === other.nodeId);
  if (first.machine !== second.machine && !knows(first, second) && !knows(second, first))
    return `${both} belong to different machines (${first.machine} and ${second.machine}): leave one out`;
  return undefined;
}

/** The disks that the members name, and the members themselves. */
export function knownFrom(disks: readonly InspectedDisk[]): readonly KnownDisk[] {
  const found = disks.flatMap((disk) => {
    const manifest = manifestOf(disk);
    return manifest === undefined ? [] : [{ path: disk.path, manifest }];
  });
  return mergeKnown(
    found.flatMap(({ manifest }) => manifest.disks),
    found.map(({ path, manifest: { nodeId, peerPort } }) => ({ nodeId, path, peerPort })),
  );
}

/**
 * Keeps every path at which a node was ever seen: disks may swap mount points, and each of those is then a mount point
 * that must not be initialized. The peer ports in `newer` win.
 */
export function mergeKnown(older: readonly KnownDisk[], newer: readonly KnownDisk[]): readonly KnownDisk[] {
  const all = [...older, ...newer];
  const ports = new Map(all.map(({ nodeId, peerPort }) => [nodeId, peerPort]));
  return [...new Map(all.map((disk) => [`${disk.nodeId} ${disk.path}`, disk])).values()].map((disk) => ({
    ...disk,
    peerPort: ports.get(disk.nodeId) ?? disk.peerPort,
  }));
}

/** Why a blank directory is left alone; undefined if it may become a new disk. */
export function whyNotInitialize({ path, state }: InspectedDisk, known: readonly KnownDisk[]): string | undefined {
  const member = known.findLast((disk) => disk.path === path);
  if (member === undefined || (state?.type === "blank" && state.isMarked)) return undefined;
  return (
    `it is empty or missing, but held the node ${member.nodeId}. Mount that disk. If this is a new disk, ` +
    `run mkdir ${shellQuote(serverLayout(path).state)}, and remove the old node: deposito node remove ${member.nodeId}`
  );
}

/** Warns of directories that one failing disk would take together. */
export function sharedDeviceWarnings(disks: readonly InspectedDisk[]): readonly string[] {
  const located = disks.filter((disk) => locationOf(disk) !== undefined);
  return [...Map.groupBy(located, (disk) => locationOf(disk)?.dataDevice ?? locationOf(disk)?.device).values()]
    .filter((group) => group.length > 1)
    .map(
      (group) =>
        `${group.map(({ path }) => path).join(", ")} are on one file system, but count as separate disks: ` +
        "if it fails, all their replicas are lost together",
    );
}

/** A node id that shows the directory, such as `data2-3fa91c`. `unique` tells it from those of other machines. */
export function nodeIdFor(path: string, unique: string): string {
  const words = basename(path)
    .toLowerCase()
    .match(/[a-z0-9]+/g);
  return `${words?.join("-").slice(0, 20) ?? "disk"}-${unique}`;
}

export function manifestOf({ state }: InspectedDisk): ServerManifest | undefined {
  return state?.type === "member" ? state.directory.manifest : undefined;
}

function locationOf({ state }: InspectedDisk) {
  return state !== undefined && "location" in state ? state.location : undefined;
}
