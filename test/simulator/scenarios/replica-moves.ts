/**
 * Scenarios that propose replica moves: to make a backup's placement stale, and to give a lagging node a long log to
 * fetch.
 */

import type { ReplicaMove } from "../../../node/catalog/commands/command-types.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import type { FileRecord } from "../../../node/catalog/model/types.ts";
import { proposeVia } from "../clients/propose-via.ts";
import { leaderOf } from "../faults/processes.ts";
import { SeededRandom } from "../runtime/seeded-random.ts";
import type { World } from "../world.ts";

const moveIntervalMs = 100;
/** 1.5 MB in total, which takes five seconds on a 0.3 MB/s link. */
const proposalCount = 30;
const movesPerProposal = 48;
const nameLength = 1000;
const proposalIntervalMs = 250;
const maxAttempts = 50;

/** Moves replicas between nodes until `isDone`, as rebalancing does, so that a backup lists outdated holders. */
export async function moveReplicas(world: World, isDone: () => boolean): Promise<void> {
  const random = new SeededRandom(world.plan.seed, "moves");
  while (!isDone()) {
    const [file] = random.shuffled(world.checks.replicas.files());
    if (file !== undefined) move(world, file, random);
    await world.timeline.sleep(random.skewed(moveIntervalMs));
  }
}

/**
 * On slow links, keeps a node down while the log grows by several seconds of transfer time, using moves of files that
 * do not exist. The node must still catch up, and no node may consider the leader dead in the meantime.
 */
export async function makeNodeLag(world: World): Promise<void> {
  const { seed, network, durationMs } = world.plan;
  if (network.bytesPerMs === Number.POSITIVE_INFINITY) return;
  const random = new SeededRandom(seed, "left behind");
  await world.timeline.sleep(random.between(0, durationMs));
  let [file] = world.checks.replicas.files();
  for (let tries = 0; file === undefined && tries < maxAttempts; tries += 1) {
    await world.timeline.sleep(moveIntervalMs);
    [file] = world.checks.replicas.files();
  }
  const [from, to] = world.nodes.map(({ id }) => id);
  const lagging = random.shuffled(world.nodes).find((node) => node !== leaderOf(world));
  if (file === undefined || from === undefined || to === undefined || lagging === undefined) return;
  const { clientId, blob } = file;
  const files = Array.from({ length: movesPerProposal }, (_, index) => {
    const name = parseFileName(`${index}`.padEnd(nameLength, "-"));
    return { clientId, name, blobId: blob.blobId, from, to };
  });
  lagging.crash("kill");
  lagging.isKeptDown = true;
  for (let count = 0; count < proposalCount; count += 1) {
    proposeMoves(world, files);
    await world.timeline.sleep(proposalIntervalMs);
  }
  lagging.isKeptDown = false;
  lagging.start();
}

function move(world: World, { clientId, name, blob, holders }: FileRecord, random: SeededRandom): void {
  const from = random.shuffled(holders)[0]?.node;
  const to = random.shuffled(world.nodes).find(({ id }) => !holders.some(({ node }) => node === id))?.id;
  if (from !== undefined && to !== undefined) proposeMoves(world, [{ clientId, name, blobId: blob.blobId, from, to }]);
}

function proposeMoves(world: World, files: readonly ReplicaMove[]): void {
  proposeVia(world, leaderOf(world)?.id, { type: "move-replicas", files });
}
