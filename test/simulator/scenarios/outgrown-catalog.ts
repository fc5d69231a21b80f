/** A scenario in which a lagging node needs a snapshot, but has no space for two catalogs. */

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
/** The names of this many files alone make the catalog larger than `minFreeBytes`. */
const fileCount = Math.ceil(minFreeBytes / nameLength);
/** With more, commands would expire in the shortest command window and be proposed again and again. */
const proposalsPerBatch = 8;
/** More entries than a log keeps behind its catalog when no peer holds back trimming. */
const keptEntries = 32;
/**
 * Free space as a fraction of the catalog's size. The newer catalog may be a third larger, with a task for each of the
 * node's replicas.
 */
const freeShare = 0.8;
const retryDelayMs = 25;
/** A node opens its LevelDBs within this time. */
const startsWithinMs = 500;
const catchesUpWithinMs = 1000;

/**
 * False if a node may hold the only intact copy of a file, or if outrunning the log or sending a catalog would take
 * minutes.
 */
export function mayOutgrowCatalog({ hasDamage, plan: { tuning, network } }: World): boolean {
  return (
    !hasDamage &&
    tuning.activePeerBytes < minFreeBytes &&
    tuning.activePeerCatalogRatio === 0 &&
    network.roundTripMs === 0
  );
}

/**
 * Makes one node miss more entries than the log keeps, then restarts it with enough space for a newer catalog instead
 * of its own, but not for both. Resolves to that node, whose disk stays that small.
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
  // A start compacts the LevelDBs and a power cut restores deleted files. Do both before measuring the space.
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

/** The highest index that any of these nodes has applied. */
export function maxAppliedIndex(world: World, nodes: readonly NodeId[]): number {
  return Math.max(...nodes.map((id) => world.checks.metaOf(id)?.applied.index ?? 0));
}

/**
 * Proposes empty commands until these nodes have synced their catalogs and trimmed their logs past the current index.
 */
async function proposeUntilSynced(world: World, nodes: readonly NodeId[]): Promise<void> {
  const targetIndex = maxAppliedIndex(world, nodes) + world.plan.tuning.syncEveryEntries + keptEntries;
  while (nodes.some((id) => maxAppliedIndex(world, [id]) < targetIndex)) {
    // With so short a log, a lagging node would never catch up while more commands are proposed.
    if (nodes.every((id) => maxAppliedIndex(world, [id]) === maxAppliedIndex(world, nodes)))
      for (let index = 0; index < proposalsPerBatch; index += 1)
        proposeVia(world, leaderOf(world)?.id, { type: "move-replicas", files: [] });
    restartExitedNodes(world);
    await world.timeline.sleep(retryDelayMs);
  }
}
