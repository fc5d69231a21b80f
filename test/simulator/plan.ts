/** Derives the plan of a run from its seed: cluster size, tuning, network, faults and clients. */

import type { GcSettings, RaftSettings } from "../../node/base/settings.ts";
import { currentLevel, oldestServedLevel } from "../../node/catalog/model/level.ts";
import { defaultTuning, type ReplicationTuning } from "../../node/consensus/options.ts";
import type { RemoteTuning } from "../../node/maintenance/remote-tuning.ts";
import type { SegmentTuning } from "../../node/storage/blobs/segments/segment-tuning.ts";
import { type FaultName, faultNames, remoteFaultNames } from "./faults/fault-names.ts";
import type { NetworkProfile } from "./network/links.ts";
import { drawRemoteTuning } from "./remote/draw-tuning.ts";
import { SeededRandom } from "./runtime/seeded-random.ts";

/** Each seed enables only some of the faults, because all of them at once would mask the effects of a few. */
export interface Plan {
  readonly seed: number;
  /** `load` runs clients under brief faults. The other scenarios are in the folders of their names. */
  readonly scenario: "load" | "claims" | "encryption" | "spares" | "points" | "mirrors";
  readonly nodes: number;
  /** Puts all nodes into one zone, each on its own machine. Otherwise the seed chooses. */
  readonly hasOneZone?: boolean | undefined;
  /** How many of the nodes store replicas but do not vote. */
  readonly storageNodes: number;
  /** How long clients and faults are active. The final checks run afterwards. */
  readonly durationMs: number;
  readonly raft: RaftSettings;
  readonly tuning: ReplicationTuning;
  /** The size at which a LevelDB starts a new write-ahead log file. */
  readonly walBytes: number;
  /** Segments are small enough to fill up, and blobs fall on both sides of the small-blob limit. */
  readonly segments: SegmentTuning;
  readonly network: NetworkProfile;
  readonly faults: readonly FaultName[];
  readonly faultIntervalMs: number;
  readonly faultDurationMs: number;
  /**
   * Whether nodes are added and removed. Excludes data-loss faults, because a lost node counts as a member until it is
   * removed manually.
   */
  readonly changesMembers: boolean;
  /** Whether the nodes start with automatic roles, and operators change roles, zones and machines. */
  readonly changesRoles: boolean;
  readonly clients: number;
  readonly names: number;
  /** The number of files that are never replaced, so that damage to them persists through all later events. */
  readonly stableFiles: number;
  /**
   * Whether any copy of any file may be damaged, provided an intact one remains. Files may then have a single replica.
   */
  readonly hurtsCopies: boolean;
  /** Whether the cluster is finally restored from a backup taken during the run, on a remote if it has one. */
  readonly restores: boolean;
  /**
   * The fraction of the duration after which nodes are upgraded from an older release; undefined if there is no
   * upgrade.
   */
  readonly upgradesAfter: number | undefined;
  /** The level at which the cluster is founded: that of the older release, or else the current one. */
  readonly startLevel: number;
  /**
   * Whether an operator raises the level after the upgrade, while clients and faults are active. The leader would wait
   * until they have ended.
   */
  readonly raisesLevel: boolean;
  /** The optional clients in this run. */
  readonly others: readonly OptionalClientName[];
  /** The lowest replica count of any file: enough to survive the disk damage in this run. */
  readonly minReplicas: number;
  /** The typical delay between two operations of a client. */
  readonly thinkMs: number;
  /**
   * Much shorter than the coordinators' timeouts, so that copies are collected while commands that reference them are
   * in flight.
   */
  readonly gcSettings: GcSettings;
  readonly scrubIntervalHours: number;
  readonly blobCacheBytes: number;
  /** The number of buckets that an operator adds as remotes. */
  readonly remotes: number;
  readonly remoteTuning: RemoteTuning;
  /** How a second cluster comes to use the same remotes at the end of the run, unless a disk was damaged. */
  readonly fork: ForkKind | undefined;
  /** What befalls a server with mirrors, in this order. Such a run has no promotions. */
  readonly mishaps?: readonly Mishap[] | undefined;
}

const mishapKinds = ["rollback", "clone", "take-over", "long absence"] as const;
export type Mishap = (typeof mishapKinds)[number];

export const forkKinds = ["copy", "rollback", "restore", "rehearsal", "take-over"] as const;
export type ForkKind = (typeof forkKinds)[number];

export interface PlanOverrides {
  /** By default, every twelfth seed checks claims, unless an upgrade or damaged copies are asked for. */
  readonly checksClaims?: boolean | undefined;
  /** Whether to run the scenario `encryption`. By default, one in 24 seeds does, with the same exceptions. */
  readonly encryptsStore?: boolean | undefined;
  /** Whether to run the scenario `spares`. By default, one in 24 seeds does, unless a cluster size is asked for too. */
  readonly damagesSoleNode?: boolean | undefined;
  /** Whether to run the scenario `points`. By default, one in 24 seeds does, unless remotes are ruled out too. */
  readonly restoresPoints?: boolean | undefined;
  /** Whether to run the scenario `mirrors`. By default, one in 24 seeds does, unless remotes are ruled out too. */
  readonly copiesToMirrors?: boolean | undefined;
  /** By default, two in three runs of `mirrors` have one or two. */
  readonly mishaps?: readonly Mishap[] | undefined;
  readonly nodes?: number | undefined;
  readonly durationMs?: number | undefined;
  /** Faults to omit, even if the seed draws them. */
  readonly without?: readonly string[] | undefined;
  /** Whether to enable `copyDamagingFaults`. By default, two in five seeds do. */
  readonly hurtsCopies?: boolean | undefined;
  /** Whether to run a rolling upgrade. By default, one in four seeds does. Never combined with membership changes. */
  readonly upgrades?: boolean | undefined;
  /** Forces an upgrade from this level. */
  readonly upgradesFrom?: number | undefined;
  /**
   * Whether to restore from a backup; requires `hurtsCopies`. By default, two in five such seeds do, unless the
   * membership changes.
   */
  readonly restores?: boolean | undefined;
  /** The optional clients. By default, each runs in one in four seeds. */
  readonly others?: readonly OptionalClientName[] | undefined;
  /** Whether the cluster has remotes. By default, one in four seeds does. */
  readonly remotes?: boolean | undefined;
  /** Forces this fork in a run with remotes, and omits the faults that would prevent it. */
  readonly fork?: ForkKind | undefined;
  /** Enables these faults in every seed whose plan allows them. */
  readonly faults?: readonly FaultName[] | undefined;
}

/** Clients that run only in some seeds, so that adding one leaves the runs of most seeds unchanged. */
export const optionalClientNames = [
  "publishers",
  "archivist",
  "versioner",
  "joiner",
  "encrypter",
  "subscriber",
] as const;
export type OptionalClientName = (typeof optionalClientNames)[number];

/** Faults that affect one copy while another remains. */
const copyDamagingFaults: ReadonlySet<FaultName> = new Set([
  "rot a copy",
  "refuse to read",
  "take a folder away",
  "set a clock",
]);

/** Faults after which a node may have lost data that it acknowledged. */
const dataLossFaults: ReadonlySet<FaultName> = new Set([
  "fail a sync",
  "flip a bit of a blob",
  "flip a bit and lose power",
  "flip a bit of the hard state",
  "misdirect a write",
  "empty a data directory",
]);

/** Faults after which a node may need the log or the catalog of its peers. */
const metadataLossFaults: ReadonlySet<FaultName> = new Set([
  "flip a bit of a log",
  "flip a bit of a catalog",
  "lose power and the end of a log",
]);

/** Operator actions on the cluster. */
const membershipFaults: ReadonlySet<FaultName> = new Set([
  "hand leadership over",
  "add a node",
  "remove a node",
  "drain a node",
]);

/** Faults that end a process briefly, and cost no replica. */
const crashFaults: readonly FaultName[] = [
  "kill one node",
  "kill the leader",
  "stop a node in order",
  "lose power on one node",
  "lose power on all nodes",
];

/** Faults of the line to a remote. They damage no stored object. */
const lineFaults: readonly FaultName[] = [
  "fail a remote",
  "slow remote",
  "lose responses of a remote",
  "delay requests to a remote",
];

export function drawPlan(seed: number, overrides: PlanOverrides = {}): Plan {
  const { checksClaims, encryptsStore, damagesSoleNode, restoresPoints, nodes, upgradesFrom, hurtsCopies } = overrides;
  const isChosen = checksClaims || encryptsStore || damagesSoleNode || restoresPoints || overrides.copiesToMirrors;
  const mayDraw = upgradesFrom === undefined && !hurtsCopies && !isChosen;
  if (checksClaims ?? (mayDraw && seed % 12 === 0)) return drawClaimsPlan(seed, overrides);
  if (encryptsStore ?? (mayDraw && seed % 24 === 22)) return drawEncryptionPlan(seed, overrides);
  if (damagesSoleNode ?? (mayDraw && nodes === undefined && seed % 24 === 17)) return drawSparesPlan(seed);
  if (restoresPoints ?? (mayDraw && overrides.remotes !== false && seed % 24 === 19))
    return drawPointsPlan(seed, overrides);
  if (overrides.copiesToMirrors ?? (mayDraw && overrides.remotes !== false && seed % 24 === 7))
    return drawMirrorsPlan(seed, overrides);
  return withLogForCatchUp(drawLoadPlan(seed, overrides));
}

/**
 * The scrub of a remote never stops writing entries. If the log is trimmed every few entries and keeps none for an
 * active peer, a snapshot over a link with a high latency is always outdated on arrival, and no node could catch up. A
 * real node keeps 1 GiB for such a peer.
 */
function withLogForCatchUp(plan: Plan): Plan {
  const { tuning, remotes, network } = plan;
  const outrunsSnapshots =
    remotes > 0 && network.roundTripMs > 0 && tuning.syncEveryEntries < 16 && tuning.activePeerCatalogRatio === 0;
  if (!outrunsSnapshots) return plan;
  return { ...plan, tuning: { ...tuning, activePeerBytes: Math.max(tuning.activePeerBytes, 4096) } };
}

/** The same cluster with a reliable network and slow maintenance, so that nothing fails unless a scenario says so. */
export function withoutFaults(plan: Plan): Plan {
  const faultless = { frameLoss: 0, frameDuplication: 0, frameReordering: 0, callBreakRate: 0 };
  return {
    ...plan,
    faults: [],
    minReplicas: 1,
    network: { ...faultless, typicalDelayMs: 1, roundTripMs: 0, bytesPerMs: Infinity, buffersDuringCuts: false },
    gcSettings: { collectEveryMs: 60_000, blobsPerPass: 100_000 },
    scrubIntervalHours: 168,
  };
}

function drawClaimsPlan(seed: number, { nodes, remotes }: PlanOverrides): Plan {
  const hasRemotes = remotes ?? new SeededRandom(seed, "remotes of claims").happens(0.5);
  const plan = drawLoadPlan(seed, { nodes, remotes: hasRemotes, hurtsCopies: false, upgrades: false, others: [] });
  return {
    ...withoutFaults(plan),
    scenario: "claims",
    // Such a run mostly waits, so heartbeats are most of its cost.
    raft: { heartbeatMs: 200, electionTimeoutMs: 1000 },
    // Some drawn tunings keep no log for a peer, so that a new node never catches up while commands are retried.
    tuning: defaultTuning,
    // A cache would serve a file whose replicas are all unreachable.
    blobCacheBytes: 0,
  };
}

function drawEncryptionPlan(seed: number, overrides: PlanOverrides): Plan {
  const plan = drawClaimsPlan(seed, {
    nodes: overrides.nodes ?? new SeededRandom(seed, "size").pick([1, 3, 3, 3, 5]),
    remotes: false,
  });
  // A segment holds several files, so that it stays mostly live when one of them is rewritten.
  const sizes = { limitBytes: 1 << 16, segmentBytes: 1 << 17, compactionReserveBytes: 1 << 15 };
  const random = new SeededRandom(seed, "crashes");
  return {
    ...plan,
    scenario: "encryption",
    segments: { ...plan.segments, ...sizes },
    durationMs: overrides.durationMs ?? random.between(20_000, 90_000),
    faults: crashFaults.filter((name) => random.happens(0.4) && !overrides.without?.includes(name)),
    faultIntervalMs: random.pick([8000, 20_000]),
  };
}

function drawSparesPlan(seed: number): Plan {
  const random = new SeededRandom(seed, "tuning of spares");
  return {
    ...drawClaimsPlan(seed, { nodes: 1, remotes: false }),
    scenario: "spares",
    // With a short log, the spare is written often, and the log alone cannot rebuild the catalog.
    tuning: {
      ...defaultTuning,
      syncEveryEntries: random.pick([4, 16]),
      keepEntries: random.pick([0, 4, 16]),
      awayPeerCatalogRatio: random.pick([0, 0.1]),
      commandWindowEntries: 128,
    },
    // Only the scrub finds damage within the spare of an idle node.
    scrubIntervalHours: 0.002,
  };
}

function drawPointsPlan(seed: number, overrides: PlanOverrides): Plan {
  const random = new SeededRandom(seed, "plan of points");
  const [nodes, durationMs] = [random.pick([1, 3]), random.between(30_000, 70_000)];
  const plan = drawClaimsPlan(seed, { nodes: overrides.nodes ?? nodes, remotes: true });
  const faults: readonly FaultName[] = [
    ...random.shuffled(crashFaults).slice(0, 1 + random.int(2)),
    ...random.shuffled(lineFaults).slice(0, 2 + random.int(3)),
    ...(random.happens(0.3) ? (["back up to a remote"] as const) : []),
  ];
  return {
    ...plan,
    scenario: "points",
    remotes: 1,
    // Such a bucket has hundreds of objects, so frequent scans would be most of the cost.
    remoteTuning: { ...plan.remoteTuning, scanEveryMs: 3000, listEveryMs: 30_000, verifyPageMs: 300 },
    durationMs: overrides.durationMs ?? durationMs,
    faults: faults.filter((name) => !overrides.without?.includes(name)),
    faultIntervalMs: random.pick([5000, 12_000]),
    faultDurationMs: random.pick([200, 1000]),
  };
}

function drawMirrorsPlan(seed: number, overrides: PlanOverrides): Plan {
  const random = new SeededRandom(seed, "plan of mirrors");
  const plan = drawPointsPlan(seed, overrides);
  const fills = random.happens(0.3) && !overrides.without?.includes("fill a remote");
  return {
    ...plan,
    scenario: "mirrors",
    remotes: random.pick([2, 2, 3]),
    // A leader deletes and promotes only after `objectionMs`, which must fit between two crashes.
    remoteTuning: { ...plan.remoteTuning, probeEveryMs: 1500, objectionMs: 4000, listEveryMs: 8000 },
    faults: fills ? [...plan.faults, "fill a remote"] : plan.faults,
    faultIntervalMs: random.pick([2000, 5000]),
    faultDurationMs: random.pick([500, 2000]),
    mishaps: overrides.mishaps ?? drawMishaps(seed),
  };
}

function drawMishaps(seed: number): readonly Mishap[] {
  const random = new SeededRandom(seed, "mishaps");
  return Array.from({ length: random.int(3) }, () => random.pick(mishapKinds));
}

function drawLoadPlan(seed: number, overrides: PlanOverrides): Plan {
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
  const needsRoles = overrides.faults?.includes("change a node") === true;
  const changesMembers =
    (random.happens(0.35) || needsRoles) && overrides.restores !== true && overrides.upgradesFrom === undefined;
  const changesRoles = changesMembers && (needsRoles || new SeededRandom(seed, "automatic roles").happens(0.5));
  const hurtsCopies = overrides.hurtsCopies ?? (overrides.fork === undefined && seed % 5 > 2);
  const nodeFaults = faultNames.filter((name) => {
    if (remoteFaultNames.some((each) => each === name)) return false;
    const isDrawn = faultDraws.happens(share) || overrides.faults?.includes(name) === true;
    if (copyDamagingFaults.has(name)) return hurtsCopies;
    if (overrides.fork !== undefined && (dataLossFaults.has(name) || metadataLossFaults.has(name))) return false;
    if (name === "change a node") return changesRoles;
    // The damaged node could be the only voter, and no other node need have what that one has committed.
    if (metadataLossFaults.has(name) && changesRoles) return false;
    if (membershipFaults.has(name)) return changesMembers;
    const mayBeLost = hurtsCopies ? name === "empty a data directory" : true;
    return isDrawn && !(dataLossFaults.has(name) && (changesMembers || !mayBeLost));
  });
  const losesDisks = !hurtsCopies && nodeFaults.some((name) => dataLossFaults.has(name));
  const { remotes, remoteFaults } = drawRemotes(seed, overrides, { hurtsCopies, losesDisks });
  const faults = [...nodeFaults, ...remoteFaults];
  const sometimes = (probability: number) => (random.happens(0.3) ? probability * random.next() : 0);
  const without = new Set(overrides.without);
  const count = overrides.nodes ?? nodes;
  const storageNodes = count >= 5 && roles.happens(0.3) ? 2 : 0;
  const unlessOmitted = (name: string, value: number) => (without.has(name) ? 0 : value);
  const upgrades = overrides.upgradesFrom !== undefined || (overrides.upgrades ?? upgrade.happens(0.25));
  const upgradesAfter = !changesMembers && upgrades ? upgrade.between(0, 0.6) : undefined;
  const startLevel = upgradesAfter === undefined ? currentLevel : (overrides.upgradesFrom ?? oldestServedLevel);
  const isEnabled = (name: OptionalClientName) =>
    overrides.others?.includes(name) ?? new SeededRandom(seed, name).happens(0.25);
  const drawnFork = new SeededRandom(seed, "kind of fork").pick(forkKinds);
  return {
    seed,
    scenario: "load",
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
      keepBytes: retention.pick([2000, 1 << 30]),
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
      // Most links are like those within a rack. Some carry only 0.3 MB/s, and some have a high latency.
      bytesPerMs: linkSpeed.pick([Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY, 300]),
      roundTripMs: linkSpeed.pick([0, 0, 200]),
    },
    faults: faults.filter((name) => !without.has(name)),
    faultIntervalMs: random.pick([300, 800, 2000, 5000]),
    faultDurationMs: random.pick([200, 1000, 3000]),
    changesMembers,
    changesRoles,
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
    startLevel,
    raisesLevel: new SeededRandom(seed, "raise").happens(0.5),
    others: optionalClientNames.filter((name) => !without.has(name) && isEnabled(name)),
    minReplicas: losesDisks ? 2 * Math.floor((count - 1) / 2) : 1,
    thinkMs: random.pick([40, 200, 600]),
    gcSettings: {
      restMs: 10_000,
      collectEveryMs: random.pick([200, 1000, 4000]),
      blobsPerPass: new SeededRandom(seed, "passes").pick([25, 100_000]),
    },
    scrubIntervalHours: random.pick([0.001, 0.01, 1]),
    blobCacheBytes: random.pick([0, 0, 4096]),
    remotes,
    remoteTuning: drawRemoteTuning(seed),
    fork: remotes === 0 || without.has("fork") ? undefined : (overrides.fork ?? (count === 3 ? drawnFork : undefined)),
  };
}

function drawRemotes(
  seed: number,
  overrides: PlanOverrides,
  { hurtsCopies, losesDisks }: { readonly hurtsCopies: boolean; readonly losesDisks: boolean },
): { readonly remotes: number; readonly remoteFaults: readonly FaultName[] } {
  const random = new SeededRandom(seed, "remotes");
  const isDrawn = random.happens(0.25);
  if (!(overrides.remotes ?? isDrawn)) return { remotes: 0, remoteFaults: [] };
  const share = random.pick([0.3, 0.6, 0.9]);
  const remoteFaults = remoteFaultNames.filter((name) => {
    const isEnabled = random.happens(share) || overrides.faults?.includes(name) === true;
    // The counts of such a run survive the loss of its disks, but not that of an object as well.
    if (name === "damage an object") return isEnabled && !losesDisks;
    if (name === "rotate a remote's key") return isEnabled && overrides.restores !== true;
    return name === "rot a copy beside a remote" ? hurtsCopies : isEnabled;
  });
  return { remotes: random.pick([1, 1, 2]), remoteFaults };
}
