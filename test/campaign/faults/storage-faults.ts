/** Disk faults: a full disk, flipped bits and deleted replicas. `DamageRules` decides where they may be injected. */

import { flipBits, levelDbFiles, levelDbFolder } from "../../support/disk-faults.ts";
import { deleteReplica, flipReplicaByte, type LocatedReplica, readReplica } from "../../support/replicas-on-disk.ts";
import { between, pick, type Random, shuffled } from "../../support/seeded-random.ts";
import type { NodeControl } from "../node-control.ts";
import type { Testbed } from "../testbed.ts";
import type { Fault, Undo } from "./fault.ts";

const downtimeMs = { from: 0, to: 1500 };
/** Enough for small writes, but less than `minFreeBytes`, so that the node accepts no more replicas. */
const nearlyFullBytes = 512 << 10;

export const storageFaults: readonly Fault[] = [
  {
    name: "full disk",
    durationMs: { from: 500, to: 4000 },
    inject: (testbed, random) => fillDisk(testbed, random),
  },
  {
    name: "flip bits in replicas",
    durationMs: downtimeMs,
    inject: async (testbed, random) => {
      const control = pick(testbed.controls, random);
      const targets = await chooseReplicasToDamage(testbed, control, random);
      if (targets.length === 0) return undefined;
      await control.takeDown("kill");
      // The node may have moved a replica out of its segment before it was killed.
      for (const replica of targets) if (await isIntact(replica)) flipOneBit(replica, random);
      return () => control.bringUp();
    },
  },
  {
    name: "remove replicas by hand",
    durationMs: { from: 0, to: 0 },
    inject: async (testbed, random) => {
      const targets = await chooseReplicasToDamage(testbed, pick(testbed.controls, random), random);
      if (targets.length === 0) return undefined;
      for (const { location } of targets) await deleteReplica(location);
      return () => undefined;
    },
  },
  {
    name: "flip bits in log and catalog",
    durationMs: downtimeMs,
    inject: (testbed, random) => flipMetadata(testbed, random),
  },
];

function fillDisk({ smallDisks, rules }: Testbed, random: Random): Undo | undefined {
  if (smallDisks.size === 0) return undefined;
  const [id, disk] = pick([...smallDisks], random);
  rules.markDiskFull(id);
  disk.fill(random() < 0.5 ? 0 : nearlyFullBytes);
  return () => {
    disk.free();
    rules.markDiskFreed(id);
  };
}

function flipOneBit({ location }: LocatedReplica, random: Random): void {
  flipReplicaByte(location, Math.floor(random() * location.lengthBytes), 1 << Math.floor(random() * 8));
}

/** Flips bits in the log, the catalog or both. */
async function flipMetadata(testbed: Testbed, random: Random): Promise<Undo> {
  const victim = pick(testbed.rules.victims, random);
  const control = testbed.controls.find(({ id }) => id === victim);
  if (control === undefined) throw new RangeError(`${victim} is not a node of this cluster`);
  await control.takeDown("kill");
  const kinds = shuffled(["log", "catalog"] as const, random);
  for (const kind of kinds.slice(random() < 0.3 ? 0 : 1)) {
    const files = levelDbFiles(levelDbFolder(control.member.dataDir, kind));
    const count = Math.ceil(between({ from: 0, to: 3 }, random));
    // A store that was just re-created is still empty.
    if (files.some(({ sizeBytes }) => sizeBytes > 0)) flipBits(files, count, random);
  }
  return () => control.bringUp();
}

const maxDamaged = 4;
const maxCandidates = 40;

/** Chooses up to four replicas on a node's disk that may be damaged, and marks them as damaged. */
async function chooseReplicasToDamage(
  testbed: Testbed,
  control: NodeControl,
  random: Random,
): Promise<readonly LocatedReplica[]> {
  await Promise.all([...testbed.replicas.values()].map((index) => index.refresh()));
  const candidates = shuffled(testbed.ledger.unchangedFiles(), random).slice(0, maxCandidates);
  const chosen: LocatedReplica[] = [];
  for (const { name, sha256 } of candidates) {
    if (chosen.length === maxDamaged) break;
    const replica = testbed.replicas.get(control.id)?.replicaOf(sha256);
    if (replica === undefined || !(await isIntact(replica)) || !(await isIntactElsewhere(testbed, control, sha256)))
      continue;
    // Both conditions may have changed while the disks were being read.
    if (testbed.rules.isDamaged(sha256) || !testbed.ledger.spare(name)) continue;
    testbed.rules.markDamaged(sha256);
    chosen.push(replica);
  }
  return chosen;
}

async function isIntactElsewhere(testbed: Testbed, control: NodeControl, sha256: string): Promise<boolean> {
  for (const other of testbed.controls)
    if (other !== control && (await isIntact(testbed.replicas.get(other.id)?.replicaOf(sha256)))) return true;
  return false;
}

async function isIntact(replica: LocatedReplica | undefined): Promise<boolean> {
  return replica !== undefined && (await readReplica(replica))?.intact === true;
}
