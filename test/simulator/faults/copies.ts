import type { NodeId } from "../../../node/base/ids.ts";
import type { FileRecord } from "../../../node/catalog/model/types.ts";
import { readReplica } from "../../../node/catalog/tables/read-rows.ts";
import type { Replication } from "../../../node/consensus/types.ts";
import type { SeededRandom } from "../runtime/seeded-random.ts";
import type { World } from "../world.ts";
import type { Fault } from "./fault.ts";

/**
 * One bit of one copy goes bad where it lies, and no node notices. Any copy of any file, as long as another good one is left:
 * whatever the group does to the file from then on, it has to find that one.
 */
export const rotCopy: Fault = {
  inject(world, random) {
    const files = random.shuffled(world.checks.replicas.files());
    return files.some((file) => rotCopyOf(world, file, random)) ? () => undefined : undefined;
  },
};

/** False where the file has no copy to spare now. */
export function rotCopyOf(world: World, file: FileRecord, random: SeededRandom): boolean {
  const { blobId } = file.blob;
  const holders = world.checks.copies.holdersOf(blobId);
  const durable = holders.filter((id) => world.node(id).hasDurably(blobId));
  const victim = holders.length > 1 && hasNoPendingDeletion(world, file, holders) ? random.pick(holders) : undefined;
  if (victim === undefined || durable.every((id) => id === victim)) return false;
  world.node(victim).rot(blobId, random);
  return true;
}

/** Whether no node is about to delete its copy: it has already proved that another one is good, and that must stay true. */
function hasNoPendingDeletion(world: World, { blob, holders }: FileRecord, holderIds: readonly NodeId[]): boolean {
  return holderIds.every((id) => {
    if (!holders.some(({ node, state }) => node === id && state === "present")) return false;
    const replication: Partial<Pick<Replication, "catalog" | "raft">> =
      world.hosts.apis.get(id)?.options.replication ?? {};
    try {
      const { catalog } = replication;
      return catalog === undefined || readReplica(catalog, id, blob.blobId)?.state === "present";
    } catch {
      return false; // another catalog is being put in place, and may tell it to delete its copy
    }
  });
}

/** Parts of a data directory, and what a system says of those that it does not show: a cable, a path that is switched over, rights. */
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

/** The disk does not show something for a while, to a process that runs or to one that starts. Nothing of it is lost. */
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

/** A volume is not mounted for one start, or a copy of a data directory goes in two steps. */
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
