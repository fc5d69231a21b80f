/** Faults that corrupt single copies of files, or temporarily hide parts of a data directory. */

import type { NodeId } from "../../../node/base/ids.ts";
import type { FileRecord } from "../../../node/catalog/model/types.ts";
import { readReplica } from "../../../node/catalog/tables/read-rows.ts";
import type { Replication } from "../../../node/consensus/types.ts";
import type { SeededRandom } from "../runtime/seeded-random.ts";
import type { World } from "../world.ts";
import type { Fault } from "./fault.ts";

/**
 * Silently flips one bit in any copy of any file, provided that another intact copy remains. Whatever the cluster then
 * does to the file, it must find the intact copy.
 */
export const rotCopy: Fault = {
  inject(world, random) {
    const files = random.shuffled(world.checks.replicas.files());
    return files.some((file) => rotCopyOf(world, file, random)) ? () => undefined : undefined;
  },
};

/** Returns false if the file has no spare copy. */
export function rotCopyOf(world: World, file: FileRecord, random: SeededRandom): boolean {
  const { blobId } = file.blob;
  const holders = world.checks.copies.holdersOf(blobId);
  const durable = holders.filter((id) => world.node(id).hasDurably(blobId));
  const victim = holders.length > 1 && hasNoPendingDeletion(world, file, holders) ? random.pick(holders) : undefined;
  if (victim === undefined || durable.every((id) => id === victim)) return false;
  world.node(victim).rot(blobId, random);
  return true;
}

/**
 * Whether no node is about to delete its copy. Such a node already has proof of another intact copy, which must stay
 * valid.
 */
export function hasNoPendingDeletion(
  world: World,
  { blob, holders }: FileRecord,
  holderIds: readonly NodeId[],
): boolean {
  return holderIds.every((id) => {
    if (!holders.some(({ node, state }) => node === id && state === "present")) return false;
    const replication: Partial<Pick<Replication, "catalog" | "raft">> =
      world.hosts.apis.get(id)?.options.replication ?? {};
    try {
      const { catalog } = replication;
      return catalog === undefined || readReplica(catalog, id, blob.blobId)?.state === "present";
    } catch {
      return false; // a new catalog is being installed, which may tell the node to delete its copy
    }
  });
}

/** Parts of a data directory that become unreadable, as with a loose cable, a path failover or wrong permissions. */
const unreadablePaths = [
  ["/segments"],
  ["/segments/0"],
  ["/segment-index"],
  ["/blobs"],
  ["/blobs/"],
  ["/catalog-"],
  ["/log-"],
  ["/catalog-", "/log-", "/segment-index"],
];
const codes = ["EIO", "EACCES", "ESTALE", "ETIMEDOUT"];

/** Reads fail for a while, in a running or a starting process. No data is lost. */
export const failReads: Fault = {
  inject(world, random) {
    const nodes = random.happens(0.3) ? world.nodes : [random.pick(world.nodes)];
    const [parts, code, isAtStart] = [random.pick(unreadablePaths), random.pick(codes), random.happens(0.6)];
    for (const node of nodes) {
      for (const part of parts) node.disk.failReads(part, code);
      if (!isAtStart || node.isLost) continue;
      node.crash("kill");
      node.start();
    }
    return () => {
      for (const node of nodes) {
        node.disk.restoreReads();
        node.start();
      }
    };
  },
};

/** A folder is missing for one start, as when a volume is not mounted or a data directory is copied in two steps. */
export const unmountFolder: Fault = {
  inject(world, random) {
    const nodes = random.happens(0.3) ? world.nodes : [random.pick(world.nodes)];
    const folder = random.pick(["segments", "blobs"]);
    const unmounted = nodes.flatMap((node) => {
      if (node.isLost) return [];
      node.crash("kill");
      const remount = node.disk.unmount(`/${node.id}/${folder}`);
      node.start();
      return remount === undefined ? [] : [{ node, remount }];
    });
    if (unmounted.length === 0) return undefined;
    return () => {
      for (const { node, remount } of unmounted) {
        node.crash("kill");
        remount();
        node.start();
      }
    };
  },
};
