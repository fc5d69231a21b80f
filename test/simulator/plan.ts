import type { GcSettings, RaftSettings } from "../../node/base/settings.ts";
import { defaultTuning, type ReplicationTuning } from "../../node/consensus/options.ts";
import type { SegmentTuning } from "../../node/storage/blobs/segments/segment-tuning.ts";
import { type FaultName, faultNames } from "./faults/fault-names.ts";
import type { NetworkProfile } from "./network/links.ts";
import { SeededRandom } from "./runtime/seeded-random.ts";

/** Everything that one seed decides beforehand. Which faults are on is drawn too: all at once would hide what few of them do. */
export interface Plan {
  readonly seed: number;
  readonly nodes: number;
  /** Of these, so many hold bytes and do not vote. */
  readonly storageNodes: number;
  /** How long clients and faults are at work; the quiet end comes after. */
  readonly durationMs: number;
  readonly raft: RaftSettings;
  readonly tuning: ReplicationTuning;
  /** A LevelDB begins another file of its write-ahead log after so much. */
  readonly walBytes: number;
  /** Segments so small that they are filled, and blobs on both sides of what is small. */
  readonly segments: SegmentTuning;
  readonly network: NetworkProfile;
  readonly faults: readonly FaultName[];
  readonly faultIntervalMs: number;
  readonly faultDurationMs: number;
  /** Nodes come and go. Not where disks are bad: a lost node must be removed by hand, and counts until then. */
  readonly changesMembers: boolean;
  readonly clients: number;
  readonly names: number;
  /** So many files are never replaced: what was hurt stays, and meets all that comes later. */
  readonly stableFiles: number;
  /** Any copy of any file may be hurt, as long as a good one is left; files may have a single replica. */
  readonly hurtsCopies: boolean;
  /** At the end the group is restored from a backup that was taken meanwhile. */
  readonly restores: boolean;
  /** Nodes begin with an older release, and after this share of the time each gets a newer one; undefined: all begin with that. */
  readonly upgradesAfter: number | undefined;
  /** The level of that older release. */
  readonly upgradesFrom: number;
  /** Who else is there. */
  readonly others: readonly OptionalClientName[];
  /** Every file has at least so many replicas: enough for what the bad disks of this world may lose. */
  readonly minReplicas: number;
  /** A client waits about this long between two operations. */
  readonly thinkMs: number;
  /** Far shorter than the patience of doors, so that copies are collected while commands that name them are still on their way. */
  readonly gcSettings: GcSettings;
  readonly scrubIntervalHours: number;
  readonly blobCacheBytes: number;
}

export interface PlanOverrides {
  readonly nodes?: number | undefined;
  readonly durationMs?: number | undefined;
  /** Faults that shall not happen, whatever the seed says. */
  readonly without?: readonly string[] | undefined;
  /** Whether the faults of `copyDamagingFaults` are drawn as well; two of five seeds have them, if left out. */
  readonly hurtsCopies?: boolean | undefined;
  /** Whether nodes get a newer release on the way; every fourth seed has that, if left out, but where members change. */
  readonly upgrades?: boolean | undefined;
  /** Nodes begin at this level, and are upgraded. If left out, half of the upgrades that a seed draws begin at 3, and others at 1. */
  readonly upgradesFrom?: number | undefined;
  /** The group is restored from a backup, where copies may be hurt; two of five seeds do that, if left out, but where members change. */
  readonly restores?: boolean | undefined;
  /** Each is in one of four seeds, if left out. */
  readonly others?: readonly OptionalClientName[] | undefined;
  /** Among the faults wherever it may be, not only in a share of the seeds. */
  readonly fault?: FaultName | undefined;
}

/** Clients that are not in every world. So the stories of most seeds stay as they are when there is one more. */
export const optionalClientNames = ["publishers", "archivist", "versioner", "joiner"] as const;
export type OptionalClientName = (typeof optionalClientNames)[number];

/** Faults that take one copy where another is left. */
const copyDamagingFaults: ReadonlySet<FaultName> = new Set([
  "rot a copy",
  "refuse to read",
  "take a folder away",
  "set a clock",
]);

/** Faults after which a node may have lost bytes that it said it held. */
const dataLossFaults: ReadonlySet<FaultName> = new Set([
  "fail a sync",
  "flip a bit of a blob",
  "flip a bit and lose power",
  "flip a bit of the hard state",
  "misdirect a write",
  "empty a data directory",
]);

/** What operators do to the group. */
const membershipFaults: ReadonlySet<FaultName> = new Set([
  "hand leadership over",
  "add a node",
  "remove a node",
  "drain a node",
]);

export function drawPlan(seed: number, overrides: PlanOverrides = {}): Plan {
  const random = new SeededRandom(seed, "plan");
  const bounds = new SeededRandom(seed, "bounds");
  const segments = new SeededRandom(seed, "segments");
  const faultDraws = new SeededRandom(seed, "faults");
  const roles = new SeededRandom(seed, "roles");
  const linkSpeed = new SeededRandom(seed, "pace");
  const upgrade = new SeededRandom(seed, "upgrade");
  const retention = new SeededRandom(seed, "retention");
  const nodes = random.happens(0.75) ? 3 : 5;
  const share = faultDraws.pick([0.15, 0.3, 0.5, 0.8]);
  const changesMembers = random.happens(0.35) && overrides.restores !== true && overrides.upgradesFrom === undefined;
  const hurtsCopies = overrides.hurtsCopies ?? seed % 5 > 2;
  const faults = faultNames.filter((name) => {
    const isDrawn = faultDraws.happens(share) || name === overrides.fault;
    if (copyDamagingFaults.has(name)) return hurtsCopies;
    if (membershipFaults.has(name)) return changesMembers;
    const mayBeLost = hurtsCopies ? name === "empty a data directory" : true;
    return isDrawn && !(dataLossFaults.has(name) && (changesMembers || !mayBeLost));
  });
  const sometimes = (probability: number) => (random.happens(0.3) ? probability * random.next() : 0);
  const without = new Set(overrides.without);
  const count = overrides.nodes ?? nodes;
  const storageNodes = count >= 5 && roles.happens(0.3) ? 2 : 0;
  const unlessOmitted = (name: string, value: number) => (without.has(name) ? 0 : value);
  const upgrades = overrides.upgradesFrom !== undefined || (overrides.upgrades ?? upgrade.happens(0.25));
  const upgradesAfter = !changesMembers && upgrades ? upgrade.between(0, 0.6) : undefined;
  const upgradesFrom = overrides.upgradesFrom ?? (overrides.upgrades === undefined && upgrade.happens(0.5) ? 3 : 1);
  const migratesVersions = upgradesAfter !== undefined && upgradesFrom === 3;
  const isEnabled = (name: OptionalClientName) =>
    overrides.others?.includes(name) ??
    (new SeededRandom(seed, name).happens(0.25) || (name === "versioner" && migratesVersions));
  return {
    seed,
    nodes: count,
    storageNodes,
    durationMs: overrides.durationMs ?? random.between(10_000, 40_000),
    raft: { heartbeatMs: 50, electionTimeoutMs: 500 },
    tuning: {
      ...defaultTuning,
      syncEveryEntries: random.pick([4, 16, 64, 256]),
      keepEntries: random.pick([0, 4, 16, 128]),
      // With a longer log no node would ever need a snapshot.
      activePeerBytes: retention.pick([0, 500, 1 << 30]),
      activePeerCatalogRatio: retention.pick([0, 0, 4]),
      awayPeerCatalogRatio: retention.pick([0, 0, 0.25]),
      checkpointEntries: random.pick([8, 16, 64]),
      commandWindowEntries: bounds.pick([32, 128, 65_536]),
      maxProposalBatchBytes: new SeededRandom(seed, "rounds").pick([0, 0, 1 << 20]),
      snapshots: { chunkBytes: bounds.pick([256, 256, 1 << 20]), pageRows: bounds.pick([1, 1, 256]) },
      core: {
        maxAppendBytes: random.pick([512, 4096, 1 << 20]),
        maxInflightAppends: random.pick([1, 2, 64]),
        maxUncommittedBytes: random.pick([4096, 64 << 20]),
        maxCachedBytes: random.pick([0, 2048, 16 << 20]),
      },
    },
    walBytes: random.pick([4096, 1 << 16, 1 << 20]),
    segments: {
      limitBytes: segments.pick([-1, 100, 2000, 1 << 18]),
      segmentBytes: segments.pick([4096, 1 << 15, 1 << 20]),
      preallocateBytes: segments.pick([0, 1024, 1 << 15]),
      batchBytes: segments.pick([4096, 1 << 20]),
      batchBlobs: segments.pick([1, 4, 512]),
      compactionBatchBytes: segments.pick([1, 1000, 1 << 20]),
      compactionReserveBytes: 0,
    },
    network: {
      typicalDelayMs: random.pick([0.2, 0.5, 1, 3]),
      frameLoss: unlessOmitted("frame loss", sometimes(0.05)),
      frameDuplication: unlessOmitted("frame duplication", sometimes(0.2)),
      frameReordering: unlessOmitted("frame reordering", sometimes(0.1)),
      callBreakRate: unlessOmitted("call breaks", sometimes(0.02)),
      buffersDuringCuts: random.happens(0.5),
      // Most links are those of one rack; some are of 0.3 MB/s, some lead far away.
      bytesPerMs: linkSpeed.pick([Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY, 300]),
      roundTripMs: linkSpeed.pick([0, 0, 200]),
    },
    faults: faults.filter((name) => !without.has(name)),
    faultIntervalMs: random.pick([300, 800, 2000, 5000]),
    faultDurationMs: random.pick([200, 1000, 3000]),
    changesMembers,
    clients: 2 + random.int(3),
    names: 1 + random.int(4),
    stableFiles: hurtsCopies ? 6 : 0,
    hurtsCopies,
    restores:
      hurtsCopies &&
      !changesMembers &&
      !without.has("restore") &&
      (overrides.restores ?? new SeededRandom(seed, "restores").happens(0.4)),
    upgradesAfter,
    upgradesFrom,
    others: optionalClientNames.filter((name) => !without.has(name) && isEnabled(name)),
    minReplicas: !hurtsCopies && faults.some((name) => dataLossFaults.has(name)) ? 2 * Math.floor((count - 1) / 2) : 1,
    thinkMs: random.pick([40, 200, 600]),
    gcSettings: { collectEveryMs: random.pick([200, 1000, 4000]) },
    scrubIntervalHours: random.pick([0.001, 0.01, 1]),
    blobCacheBytes: random.pick([0, 0, 4096]),
  };
}
