import type { ReplicaMove } from "../../node/catalog/commands/command-types.ts";
import { parseFileName } from "../../node/catalog/model/names.ts";
import type { FileRecord } from "../../node/catalog/model/types.ts";
import { leaderOf } from "./faults/processes.ts";
import { orderThrough } from "./ordering.ts";
import { SeededChance } from "./seeded-chance.ts";
import type { World } from "./world.ts";

const everyMs = 100;
/** Together 1.5 MB: five seconds where a link carries 0.3 MB/s. */
const orders = 30;
const movesAtOnce = 48;
const nameLength = 1000;
const orderEveryMs = 250;
const mostTries = 50;

/**
 * Until `isOver`, replicas move between nodes, as when disks fill unequally, so that a backup names places they have
 * left.
 */
export async function moveReplicas(world: World, isOver: () => boolean): Promise<void> {
  const random = new SeededChance(world.plan.seed, "moves");
  while (!isOver()) {
    const [file] = random.shuffled(world.checks.replicas.files());
    if (file !== undefined) move(world, file, random);
    await world.timeline.pause(random.skewed(everyMs));
  }
}

/**
 * Where links are slow, a node is away while the log grows by more than they carry in seconds: moves of files that there are not. It
 * must catch up all the same, and no node may take the leader for dead meanwhile.
 */
export async function leaveBehind(world: World): Promise<void> {
  const { seed, network, durationMs } = world.plan;
  if (network.bytesPerMs === Number.POSITIVE_INFINITY) return;
  const random = new SeededChance(seed, "left behind");
  await world.timeline.pause(random.between(0, durationMs));
  let [file] = world.checks.replicas.files();
  for (let tries = 0; file === undefined && tries < mostTries; tries += 1) {
    await world.timeline.pause(everyMs);
    [file] = world.checks.replicas.files();
  }
  const [from, to] = world.nodes.map(({ id }) => id);
  const left = random.shuffled(world.nodes).find((node) => node !== leaderOf(world));
  if (file === undefined || from === undefined || to === undefined || left === undefined) return;
  const { clientId, blob } = file;
  const files = Array.from({ length: movesAtOnce }, (_, at) => {
    const name = parseFileName(`${at}`.padEnd(nameLength, "-"));
    return { clientId, name, blobId: blob.blobId, from, to };
  });
  left.crash("kill");
  left.isKeptDown = true;
  for (let count = 0; count < orders; count += 1) {
    order(world, files);
    await world.timeline.pause(orderEveryMs);
  }
  left.isKeptDown = false;
  left.start();
}

function move(world: World, { clientId, name, blob, holders }: FileRecord, random: SeededChance): void {
  const from = random.shuffled(holders)[0]?.node;
  const to = random.shuffled(world.nodes).find(({ id }) => !holders.some(({ node }) => node === id))?.id;
  if (from !== undefined && to !== undefined) order(world, [{ clientId, name, blobId: blob.blobId, from, to }]);
}

function order(world: World, files: readonly ReplicaMove[]): void {
  orderThrough(world, leaderOf(world)?.id, { type: "move-replicas", files });
}
