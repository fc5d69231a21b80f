/** A scenario in which a full disk must move replicas to other nodes to make space for a new one. */

import type { NodeId } from "../../../node/base/ids.ts";
import { bytesOf, type Credentials } from "../clients/call-node.ts";
import { SimulatedClient } from "../clients/simulated-client.ts";
import { SeededRandom } from "../runtime/seeded-random.ts";
import { capacityBytes } from "../runtime/simulated-node.ts";
import type { World } from "../world.ts";
import { retryUntilDone } from "./wait-until.ts";

const fillerCount = 8;
const largeBytes = 60_000;
/** Above the low-water mark, and less than a large file needs. */
const freeBytes = (1 << 16) + 40_000;
/** Nodes gossip their free space every second. */
const gossipDelayMs = 3000;

/**
 * Fills one node's disk with files that could be stored elsewhere, then deposits a file that needs a replica on every
 * node. Resolves to a function that restores the disk's capacity, or to undefined if the scenario does not apply to
 * this seed.
 */
export async function outgrowDisk(
  world: World,
  members: readonly NodeId[],
  credentials: Credentials,
): Promise<(() => void) | undefined> {
  const { plan, hasDamage, timeline } = world;
  const random = new SeededRandom(plan.seed, "outgrown disk");
  const [coordinator] = random.shuffled(members);
  // Segments release their space later than the separate blob files that this scenario needs.
  if (coordinator === undefined || hasDamage || plan.segments.limitBytes > largeBytes) return undefined;
  const client = new SimulatedClient(world, random, credentials);
  const deposit = async (name: string, node: NodeId, replicas: number) => {
    const file = { name, coordinator: node, bytes: largeBytesOf(name), metadata: { replicas } };
    await retryUntilDone(world, `${name} is deposited`, () => client.deposit(file));
  };
  for (let index = 0; index < fillerCount; index++) await deposit(`crowd-${index}`, coordinator, 1);
  const fullNode = nodeWithMostFillers(world, coordinator);
  const { disk } = world.node(fullNode);
  disk.fill(freeBytes);
  await timeline.sleep(gossipDelayMs);
  const other = members.find((id) => id !== fullNode) ?? coordinator;
  await deposit("wide", other, members.length);
  world.coverage.count("disks outgrown");
  return () => {
    disk.capacityBytes = capacityBytes;
  };
}

/** The node with the most filler files. It needs some in order to free space. */
function nodeWithMostFillers(world: World, fallback: NodeId): NodeId {
  const holders = world.checks.replicas
    .files()
    .filter(({ name }) => name.startsWith("crowd-"))
    .flatMap((file) => file.holders.map(({ node }) => node));
  const countOn = (node: NodeId) => holders.filter((holder) => holder === node).length;
  return holders.toSorted((one, other) => countOn(other) - countOn(one))[0] ?? fallback;
}

function largeBytesOf(name: string): Buffer {
  for (let index = 0; ; index++) {
    const bytes = bytesOf(`${name} ${index}`);
    if (bytes.length > largeBytes && bytes.length < 2 * largeBytes) return bytes;
  }
}
