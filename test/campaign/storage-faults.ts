import { flipBits, levelFiles, levelFolder } from "../support/disk-faults.ts";
import { flipIn, type PlacedReplica, readReplica, takeAway } from "../support/replicas-on-disk.ts";
import { between, pick, type Random, shuffled } from "../support/seeded-random.ts";
import type { Fault, Undo } from "./fault.ts";
import type { NodeGrip } from "./grips.ts";
import type { Testbed } from "./testbed.ts";

const restLastsMs = { from: 0, to: 1500 };
/** More than this is room for small things; less than `minFreeBytes`, so that it takes no more replicas. */
const nearlyFullBytes = 512 << 10;

/** What happens to disks: full, bits flipped, a file removed. The rules say where. */
export const storageFaults: readonly Fault[] = [
  {
    name: "full disk",
    lastsMs: { from: 500, to: 4000 },
    strike: (testbed, random) => fillDisk(testbed, random),
  },
  {
    name: "flip bits in replicas",
    lastsMs: restLastsMs,
    strike: async (testbed, random) => {
      const grip = pick(testbed.grips, random);
      const struck = await replicasToStrike(testbed, grip, random);
      if (struck.length === 0) return undefined;
      await grip.takeDown("kill");
      // The node may have moved one out of its segment before it was killed.
      for (const replica of struck) if (await isIntact(replica)) flipOne(replica, random);
      return () => grip.letUp();
    },
  },
  {
    name: "remove replicas by hand",
    lastsMs: { from: 0, to: 0 },
    strike: async (testbed, random) => {
      const struck = await replicasToStrike(testbed, pick(testbed.grips, random), random);
      if (struck.length === 0) return undefined;
      for (const { place } of struck) await takeAway(place);
      return () => undefined;
    },
  },
  {
    name: "flip bits in log and catalog",
    lastsMs: restLastsMs,
    strike: (testbed, random) => flipMetadata(testbed, random),
  },
];

function fillDisk({ smallDisks, rules }: Testbed, random: Random): Undo | undefined {
  if (smallDisks.size === 0) return undefined;
  const [id, disk] = pick([...smallDisks], random);
  rules.diskFull(id);
  disk.fill(random() < 0.5 ? 0 : nearlyFullBytes);
  return () => {
    disk.free();
    rules.diskFreed(id);
  };
}

/** One bit anywhere in a replica. */
function flipOne({ place }: PlacedReplica, random: Random): void {
  flipIn(place, Math.floor(random() * place.lengthBytes), 1 << Math.floor(random() * 8));
}

/** In one of them, or in both. */
async function flipMetadata(testbed: Testbed, random: Random): Promise<Undo> {
  const victim = pick(testbed.rules.victims, random);
  const grip = testbed.grips.find(({ id }) => id === victim);
  if (grip === undefined) throw new RangeError(`${victim} is no node of this cluster`);
  await grip.takeDown("kill");
  const kinds = shuffled(["log", "catalog"] as const, random);
  for (const kind of kinds.slice(random() < 0.3 ? 0 : 1)) {
    const files = levelFiles(levelFolder(grip.member.dataDir, kind));
    const count = Math.ceil(between({ from: 0, to: 3 }, random));
    // A store that was just begun anew has nothing in it yet.
    if (files.some(({ sizeBytes }) => sizeBytes > 0)) flipBits(files, count, random);
  }
  return () => grip.letUp();
}

const maxStruck = 4;
const maxTried = 40;

/** Up to four replicas on a node's disk that may be struck; they count as struck now. */
async function replicasToStrike(testbed: Testbed, grip: NodeGrip, random: Random): Promise<readonly PlacedReplica[]> {
  await Promise.all([...testbed.replicas.values()].map((index) => index.refresh()));
  const candidates = shuffled(testbed.ledger.unchanged(), random).slice(0, maxTried);
  const chosen: PlacedReplica[] = [];
  for (const { name, sha256 } of candidates) {
    if (chosen.length === maxStruck) break;
    const replica = testbed.replicas.get(grip.id)?.replicaOf(sha256);
    if (replica === undefined || !(await isIntact(replica)) || !(await isIntactElsewhere(testbed, grip, sha256)))
      continue;
    // Both may have changed while the disks were read.
    if (testbed.rules.isStruck(sha256) || !testbed.ledger.spare(name)) continue;
    testbed.rules.strike(sha256);
    chosen.push(replica);
  }
  return chosen;
}

async function isIntactElsewhere(testbed: Testbed, grip: NodeGrip, sha256: string): Promise<boolean> {
  for (const other of testbed.grips)
    if (other !== grip && (await isIntact(testbed.replicas.get(other.id)?.replicaOf(sha256)))) return true;
  return false;
}

async function isIntact(replica: PlacedReplica | undefined): Promise<boolean> {
  return replica !== undefined && (await readReplica(replica))?.intact === true;
}
