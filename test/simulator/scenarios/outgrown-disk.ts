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
/** Nodes tell of their disks each second. */
const gossipDelayMs = 3000;

/**
 * One node's disk is full of files that could lie elsewhere, and a file wants a replica there as well. Resolves to what makes the
 * disk as large as before; undefined where the seed has no such disk.
 */
export async function outgrowDisk(
  world: World,
  members: readonly NodeId[],
  credentials: Credentials,
): Promise<(() => void) | undefined> {
  const { plan, hasDamage, timeline } = world;
  const random = new SeededRandom(plan.seed, "outgrown disk");
  const [coordinator] = random.shuffled(members);
  // A segment gives its room back later than the files that are looked at here.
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

/** The node with most of the files: some must lie there for room to be made. */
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
