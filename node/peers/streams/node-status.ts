/**
 * The schema and codec of the status that each node gossips to its peers about once a second: log progress, disk usage,
 * traffic and more. The field names are part of the wire format and cannot change.
 */

import { Packr } from "msgpackr";
import { z } from "zod";
import { idSchema } from "../../base/id-schema.ts";
import { logIndex, parseBlobId, parseIncarnation, parseNodeId, term } from "../../base/ids.ts";
import { coverageSchema } from "../../storage/backup-coverage.ts";
import { erasureMarks } from "../../storage/erasure-file.ts";
import { incidentsSchema } from "../../storage/incidents.ts";
import { targetState } from "../../storage/notified-file.ts";
import { blobTally } from "../../storage/set-aside.ts";
import { unpack } from "../rpc/exchange.ts";
import { nodeAlert } from "./node-alert.ts";

const nonNegativeInt = z.number().int().min(0).max(Number.MAX_SAFE_INTEGER);
const index = nonNegativeInt.transform(logIndex);
const node = idSchema(parseNodeId);
const duration = z.number().min(0).max(Number.MAX_SAFE_INTEGER);
/** Validated in one function, because a schema per count would cost more than the rest of the status. */
const latencyCounts = z.custom<readonly number[]>(
  (value) =>
    Array.isArray(value) && value.length <= 64 && value.every((count) => Number.isSafeInteger(count) && count >= 0),
);

/** Treats a value that only a newer release understands as absent, so that the rest of the status stays usable. */
const lenient = <T extends z.ZodType>(schema: T) => schema.or(z.undefined()).catch(undefined);

const alerts = z
  .array(lenient(nodeAlert))
  .transform((all) => all.filter((each) => each !== undefined))
  .readonly();

const states = z.enum(["probe", "replicate", "snapshot"]);
const follower = z.object({ node, matchIndex: index, state: states, isActive: z.boolean() });
const followers = z
  .array(lenient(follower))
  .transform((all) => all.filter((each) => each !== undefined))
  .readonly();

/** A node's Raft state, apart from its term and its match and applied indexes. Counters start at process start. */
const consensus = z.object({
  /** A role that only a newer release knows counts as follower. */
  role: z.enum(["follower", "pre-candidate", "candidate", "leader"]).catch("follower"),
  commitIndex: index,
  /** The size of the log on disk. */
  log: z.object({ entries: nonNegativeInt, sizeBytes: nonNegativeInt }),
  /** The duration of recent log writes, including their syncs; zeros before the first write. */
  syncs: z.object({ meanMs: duration, longestMs: duration }),
  /** How many elections the node started and won. */
  elections: z.object({ started: nonNegativeInt, won: nonNegativeInt }),
  /**
   * Snapshot transfers in flight: how many peers the node is serving, and whether it is installing a snapshot itself.
   */
  snapshots: z.object({ serving: nonNegativeInt, installing: z.boolean() }),
  /** Queue lengths: this node's pending proposals and reads, and the entries waiting to be written and applied. */
  queues: z.object({
    proposals: nonNegativeInt,
    reads: nonNegativeInt,
    unwritten: nonNegativeInt,
    unapplied: nonNegativeInt,
  }),
  /** The leader's view of each other member; empty on other nodes. */
  followers,
});

/**
 * Latency histograms of the client requests that the node has served since it started; the buckets are those of
 * `node/service/cluster/request-latencies.ts`. `atMs` is the time of the sample on the sender's monotonic clock.
 */
const trafficReport = z.object({ atMs: duration, deposits: latencyCounts, retrievals: latencyCounts });

/**
 * The position of a node's last accepted replica report, as of the log index `applied`. `life` is that node's
 * membership epoch.
 */
const heardReport = z.object({ life: index, position: nonNegativeInt, applied: index.optional() });

/**
 * An acknowledgement counter: how often a node has written its hard state, which it does before every vote and
 * in each full sync of its log.
 */
const promises = z.object({
  incarnation: idSchema(parseIncarnation),
  writes: nonNegativeInt,
  /** The last entry that it has acknowledged since that write. */
  inSpare: z.object({ index, term: nonNegativeInt.transform(term) }).optional(),
});

/** The outcome of the sender's requests to a remote. The codes are text, because a newer release may know more. */
const remoteReport = z.object({
  id: nonNegativeInt,
  /** Why the remote does not work at the moment. */
  failure: z.string().optional(),
  /** When this node last found nothing to add to the newest backup there, or 0. */
  backupCurrentAt: nonNegativeInt.optional(),
  /** A recovery point is overdue, and comes no closer. */
  isPointStalled: z.boolean().optional(),
  /** The files that it refuses although it takes others: their number, the first few, and the reason for the first. */
  refused: z.object({ count: nonNegativeInt, blobIds: z.array(idSchema(parseBlobId)), message: z.string() }).optional(),
  /** The disk of a folder. */
  diskName: z.string().optional(),
  space: z.object({ freeBytes: nonNegativeInt, totalBytes: nonNegativeInt }).optional(),
  lastError: z.object({ at: nonNegativeInt, code: z.string(), message: z.string() }).optional(),
});

/** The latest failure of something that has not worked since. `at` is on the sender's wall clock. */
const failure = z.object({ at: nonNegativeInt, message: z.string() });

const failingJob = z.object({
  name: z.string(),
  remote: z.string().optional(),
  sinceMs: nonNegativeInt,
});

const repeatedSetting = z.object({
  file: z.string(),
  name: z.string(),
  earlierLine: nonNegativeInt,
  line: nonNegativeInt,
});

const address = z.object({ host: z.string().min(1).max(255), port: z.number().int().min(0).max(65_535) });

/**
 * A node's status. msgpackr preserves undefined, so fields may be present with that value. A field that some release
 * lacks stays optional, because a node reads that release's status while it waits to convert the store (`migrations/`).
 */
const status = z.object({
  node,
  /** The node's release, and the highest cluster level that it supports. */
  build: lenient(z.object({ version: z.string().max(64), level: nonNegativeInt })).optional(),
  api: address,
  /** Omitted without an S3 port. */
  s3: lenient(address).optional(),
  /** When the API's TLS certificate expires; omitted if the API serves plain HTTP. */
  certificateEndsMs: lenient(nonNegativeInt).optional(),
  /** When that certificate should have been renewed. */
  certificateRenewByMs: lenient(nonNegativeInt).optional(),
  /** Why the certificate's files cannot be used, while the node serves an earlier one. */
  certificateFailure: lenient(z.string()).optional(),
  /** When the audit log last lost a line, and whether its last write failed. */
  auditLoss: lenient(z.object({ at: nonNegativeInt, isFailing: z.boolean() })).optional(),
  /** See `IdentityProvider.failure`. */
  providerFailure: lenient(failure).optional(),
  failingJobs: lenient(z.array(failingJob).readonly()).optional(),
  /** See `providerDigestOf`. */
  providerDigest: lenient(z.string()).optional(),
  /** See `UntrustedProxies.latest`. */
  untrustedProxy: lenient(z.object({ address: z.string(), isLocal: z.boolean() })).optional(),
  /** See `Overload.turnedAway`. Omitted if it is 0. */
  turnedAway: lenient(nonNegativeInt).optional(),
  /** See `NodeOptions.repeatedSettings`. Omitted if there are none. */
  repeatedSettings: lenient(z.array(repeatedSetting).readonly()).optional(),
  /** See `Repairs.recent`. Omitted if there are none. */
  repairs: lenient(z.array(z.object({ path: z.string(), at: nonNegativeInt })).readonly()).optional(),
  /** See `Notifier.report`. Omitted without targets. */
  notifications: lenient(
    z.object({ targets: z.array(targetState).readonly(), isUnreadable: z.boolean(), pausedFor: z.string().optional() }),
  ).optional(),
  /** See `StopAnnouncement`. Omitted unless it is true. */
  isWaitingToStop: lenient(z.boolean()).optional(),
  /** The sender's wall clock. */
  wallMs: lenient(nonNegativeInt).optional(),
  term: nonNegativeInt.transform(term),
  /** The last log index that the node has synced. */
  match: index,
  applied: index,
  /** The term of the entry at `applied`. */
  appliedTerm: nonNegativeInt.transform(term).optional(),
  /** The catalog's count of changes by clients. */
  changes: nonNegativeInt.optional(),
  /** When the node started, which tells its processes apart. */
  startedAtMs: lenient(nonNegativeInt).optional(),
  /** The term of a leader that lacks changes of the sender, and has no more. See `CopyDetector`. */
  refutedTerm: nonNegativeInt.transform(term).optional(),
  /** Whether the log lost entries that the node had acknowledged. It cannot lead until peers have restored them. */
  lostPromises: z.boolean(),
  files: nonNegativeInt,
  bytes: nonNegativeInt,
  /**
   * Whether `files` is complete: false until the files are counted, and while part of the disk is unreadable.
   */
  isCounted: z.boolean().optional(),
  /**
   * False after a restore from a backup, until the node has compared the catalog with its disk to find missing
   * replicas.
   */
  isCompared: z.boolean().optional(),
  /** The blobs that a restore has set aside. Omitted until they are counted. */
  setAside: lenient(blobTally).optional(),
  /** See `SetAside.repairedAtMs`. */
  catalogReplacedAtMs: lenient(nonNegativeInt).optional(),
  /** Set while the sender's restore pauses the folder rules. */
  rulesResumeAtMs: lenient(nonNegativeInt).optional(),
  /** See `backup-coverage.ts`. Omitted until the encryption job has replaced a blob, or a backup has been saved. */
  coverage: lenient(coverageSchema).optional(),
  freeBytes: nonNegativeInt,
  /** What `bytes` was when `freeBytes` was measured. Omitted until the replicas are counted. */
  measuredReplicaBytes: lenient(nonNegativeInt).optional(),
  /** What background work and recent deletions add to `freeBytes`. */
  reclaimableBytes: lenient(nonNegativeInt).optional(),
  /** Set while deletions are pending. The leader can learn of their end before it gets the next status. */
  isDeleting: lenient(z.boolean()).optional(),
  /** The pending deletions that wait for a recovery point. `freeBytes` includes them, and `isDeleting` does not. */
  kept: lenient(z.object({ blobs: nonNegativeInt, bytes: nonNegativeInt })).optional(),
  /** The names of the jobs that wait so as not to cause an eviction. */
  waitingForSpace: lenient(z.array(z.string()).readonly()).optional(),
  /** When a repair last took space that eviction must free. */
  evictionCausedAt: lenient(nonNegativeInt).optional(),
  /** `freeBytes` plus what is used on that file system. */
  totalBytes: lenient(nonNegativeInt).optional(),
  /** See `DiskSpace.inodesPercent`. */
  inodesPercent: lenient(nonNegativeInt).optional(),
  /**
   * Damaged replicas, evictions and refused deposits on the sender (`storage/incidents.ts`). Omitted if there are none.
   */
  incidents: lenient(incidentsSchema).optional(),
  /** What the data directory holds besides replicas. Omitted until it is measured. */
  overhead: lenient(
    z.object({
      metadataBytes: nonNegativeInt,
      resumableBytes: nonNegativeInt,
      ballastBytes: nonNegativeInt,
      deadBytes: nonNegativeInt,
    }),
  ).optional(),
  /** Whether the node accepts new blobs: false below `minFreeBytes`, and while it installs a catalog snapshot. */
  takesBytes: z.boolean(),
  /** The catalog digest at a checkpoint, to be compared at equal indexes; hexadecimal. */
  checkpoint: lenient(z.object({ index, digest: z.string().regex(/^[0-9a-f]{1,128}$/) })),
  /** Scrub progress; undefined until the node serves requests. */
  scrub: lenient(
    z.object({
      roundStartedAt: nonNegativeInt,
      cursor: idSchema(parseBlobId).or(z.undefined()),
      previousRoundStartedAt: nonNegativeInt.or(z.undefined()),
    }),
  ),
  /** Client traffic (`TrafficReport`); undefined until the node serves requests. */
  door: lenient(trafficReport),
  /**
   * The receiver's last accepted replica report, as the sender knows it. It lets the receiver detect, before voting,
   * that its data directory is a stale copy.
   */
  heardReport: lenient(heardReport).optional(),
  /**
   * The sender's acknowledgement counter (`AckCounter`). Omitted until the receiver has sent its `heardPromises` for
   * the sender.
   */
  promises: lenient(promises).optional(),
  /**
   * The last acknowledgement counter that the sender got from the receiver. It lets the receiver detect that its data
   * directory is a stale copy.
   */
  heardPromises: lenient(promises).optional(),
  /** The disk of the data directory, by its name on that machine. */
  diskName: lenient(z.string()).optional(),
  /** The remotes that the sender has called. Omitted if there are none. */
  remotes: lenient(z.array(remoteReport).readonly()).optional(),
  /** See `GuessLimit.trustedPrograms`. Omitted if there are none. */
  trustedPrograms: lenient(z.array(z.string()).readonly()).optional(),
  /** An alert that only a newer release knows is dropped. */
  alerts: lenient(alerts).optional(),
  /** A problem with the sender's key, or a MinIO that still writes. Omitted if there is none. */
  trouble: lenient(z.string()).optional(),
  /** Names the operator's keys that the sender has, its own first. Omitted without a key. */
  encryptionKeys: lenient(z.array(z.object({ name: z.string(), fingerprint: z.string() })).readonly()).optional(),
  /** See `ErasureFile.erased`. */
  erased: lenient(erasureMarks).optional(),
  /** See `NodeOptions.listedHosts`. Omitted without a list. */
  listedHosts: lenient(z.array(z.string()).readonly()).optional(),
  /** See `Conversion.progress`. */
  conversion: lenient(z.string()).optional(),
  /** See `PeerDelays.slowPeers`. Omitted if there are none. */
  slowPeers: lenient(z.array(z.object({ node, kind: z.string() })).readonly()).optional(),
  consensus,
});

export type NodeStatus = Readonly<z.output<typeof status>>;
export type AcceptedReport = Readonly<z.output<typeof heardReport>>;
export type AckCounter = Readonly<z.output<typeof promises>>;
export type TrafficReport = Readonly<z.output<typeof trafficReport>>;
export type RemoteReport = Readonly<z.output<typeof remoteReport>>;
export type ConsensusReport = Readonly<z.output<typeof consensus>>;

const packr = new Packr({ useRecords: false });

/** Uses msgpack: a status is sent only about once a second, so a binary layout is not worth it. */
export function encodeStatus(nodeStatus: NodeStatus): Buffer {
  return packr.pack(nodeStatus);
}

/** Returns undefined if the bytes are not a valid status. Ignores what only newer releases understand. */
export function decodeStatus(bytes: Buffer): NodeStatus | undefined {
  return status.safeParse(unpack(bytes)).data;
}
