import type { NodeId } from "../../node/base/ids.ts";
import { bytesOf, type Credentials } from "./client.ts";
import { SeededChance } from "./seeded-chance.ts";
import { SimulatedClient } from "./simulated-client.ts";
import { capacityBytes } from "./simulated-node.ts";
import { insist } from "./waiting.ts";
import type { World } from "./world.ts";

const crowd = 8;
const largeBytes = 60_000;
/** Above the low-water mark, and less than a large file needs. */
const leftBytes = (1 << 16) + 40_000;
/** Nodes tell of their disks each second. */
const toldAfterMs = 3000;

/**
 * One node's disk is full of files that could lie elsewhere, and a file wants a replica there as well. Resolves to what makes the
 * disk as large as before; undefined where the seed has no such disk.
 */
export async function outgrowDisk(
  world: World,
  members: readonly NodeId[],
  credentials: Credentials,
): Promise<(() => void) | undefined> {
  const { plan, isHarmed, timeline } = world;
  const random = new SeededChance(plan.seed, "outgrown disk");
  const [door] = random.shuffled(members);
  // A segment gives its room back later than the files that are looked at here.
  if (door === undefined || isHarmed || plan.segments.limitBytes > largeBytes) return undefined;
  const client = new SimulatedClient(world, random, credentials);
  const deposit = async (name: string, at: NodeId, replicas: number) => {
    const file = { name, door: at, bytes: largeBytesOf(name), metadata: { replicas } };
    await insist(world, `${name} is deposited`, () => client.deposit(file));
  };
  for (let at = 0; at < crowd; at++) await deposit(`crowd-${at}`, door, 1);
  const small = mostCrowded(world, door);
  const { disk } = world.node(small);
  disk.fill(leftBytes);
  await timeline.pause(toldAfterMs);
  const other = members.find((id) => id !== small) ?? door;
  await deposit("wide", other, members.length);
  world.coverage.count("disks outgrown");
  return () => {
    disk.capacityBytes = capacityBytes;
  };
}

/** The node with most of the files: some must lie there for room to be made. */
function mostCrowded(world: World, otherwise: NodeId): NodeId {
  const holders = world.checks.replicas
    .files()
    .filter(({ name }) => name.startsWith("crowd-"))
    .flatMap((file) => file.holders.map(({ node }) => node));
  const timesOf = (node: NodeId) => holders.filter((holder) => holder === node).length;
  return holders.toSorted((one, other) => timesOf(other) - timesOf(one))[0] ?? otherwise;
}

function largeBytesOf(name: string): Buffer {
  for (let at = 0; ; at++) {
    const bytes = bytesOf(`${name} ${at}`);
    if (bytes.length > largeBytes && bytes.length < 2 * largeBytes) return bytes;
  }
}
