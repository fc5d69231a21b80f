import type { NodeId } from "../../../node/base/ids.ts";
import type { Credentials } from "../clients/call-node.ts";
import { proposeVia } from "../clients/propose-via.ts";
import { SimulatedClient } from "../clients/simulated-client.ts";
import { leaderOf } from "../faults/processes.ts";
import { SeededRandom } from "../runtime/seeded-random.ts";
import type { SimulatedNode } from "../runtime/simulated-node.ts";
import { minFreeBytes, type World } from "../world.ts";
import { restartExitedNodes, retryUntilDone } from "./wait-until.ts";

const nameLength = 1000;
/** Their names alone make a catalog that is larger than `minFreeBytes`. */
const fileCount = Math.ceil(minFreeBytes / nameLength);
/** With more, commands would expire in the shortest window, and be ordered again and again. */
const proposalsPerBatch = 8;
/** More entries than a log that is not held has behind its catalog. */
const keptEntries = 32;
/** Of its catalog's size a disk has so much free: the newer one may be larger by a third, with a task for each of the node's replicas. */
const freeShare = 0.8;
const retryDelayMs = 25;
/** A node has opened its LevelDBs by then. */
const startsWithinMs = 500;
const catchesUpWithinMs = 1000;

/** Not where a node may have the only good copy of anything, nor where it takes minutes to outrun the log or to send a catalog. */
export function mayOutgrowCatalog({ hasDamage, plan: { tuning, network } }: World): boolean {
  return (
    !hasDamage &&
    tuning.activePeerBytes < minFreeBytes &&
    tuning.activePeerCatalogRatio === 0 &&
    network.roundTripMs === 0
  );
}

/**
 * One node misses more than the log keeps, and comes back with little left: room for a newer catalog in the place of its own, but
 * not beside it. Resolves to that node, whose disk stays so small.
 */
export async function outgrowCatalog(
  world: World,
  members: readonly NodeId[],
  credentials: Credentials,
): Promise<SimulatedNode> {
  const { plan, timeline } = world;
  const random = new SeededRandom(plan.seed, "outgrown catalog");
  const node = world.node(random.pick(members));
  const others = members.filter((id) => id !== node.id);
  const client = new SimulatedClient(world, random, credentials);
  for (let index = 0; index < fileCount; index += 1) {
    const name = `${index}`.padEnd(nameLength, "-");
    const file = { name, coordinator: node.id, bytes: Buffer.from(`${index}`), metadata: { replicas: 1 } };
    await retryUntilDone(world, "a file with a long name is deposited", () => client.deposit(file));
  }
  await proposeUntilSynced(world, members);
  // A start packs the LevelDBs and a power cut brings removed files back: neither may change the room once it is measured.
  node.crash("power-cut");
  node.start();
  await timeline.sleep(startsWithinMs);
  node.crash("power-cut");
  node.isKeptDown = true;
  await proposeUntilSynced(world, others);
  node.isKeptDown = false;
  const [catalog = ""] = node.disk.levelDbsIn(`/${node.id}`, "catalog-");
  node.disk.fill(Math.max(minFreeBytes, Math.floor(freeShare * node.disk.bytesAt(catalog))));
  node.start();
  world.coverage.count("catalogs outgrown");
  if (random.happens(0.5)) {
    await timeline.sleep(random.between(0, catchesUpWithinMs));
    node.crash("power-cut");
  }
  return node;
}

/** The newest entry that any of these nodes has applied. */
export function maxAppliedIndex(world: World, nodes: readonly NodeId[]): number {
  return Math.max(...nodes.map((id) => world.checks.metaOf(id)?.applied.index ?? 0));
}

/** Orders empty commands until these nodes have synced their catalogs, and trimmed their logs, beyond what is applied now. */
async function proposeUntilSynced(world: World, nodes: readonly NodeId[]): Promise<void> {
  const targetIndex = maxAppliedIndex(world, nodes) + world.plan.tuning.syncEveryEntries + keptEntries;
  while (nodes.some((id) => maxAppliedIndex(world, [id]) < targetIndex)) {
    // A node that fell behind so short a log would never catch up while more is ordered.
    if (nodes.every((id) => maxAppliedIndex(world, [id]) === maxAppliedIndex(world, nodes)))
      for (let index = 0; index < proposalsPerBatch; index += 1)
        proposeVia(world, leaderOf(world)?.id, { type: "move-replicas", files: [] });
    restartExitedNodes(world);
    await world.timeline.sleep(retryDelayMs);
  }
}
