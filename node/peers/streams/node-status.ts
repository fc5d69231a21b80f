import { Packr } from "msgpackr";
import { z } from "zod";
import { idSchema } from "../../base/id-schema.ts";
import { logIndex, parseBlobId, parseIncarnation, parseNodeId, term } from "../../base/ids.ts";
import { unpack } from "../rpc/exchange.ts";

const nonNegativeInt = z.number().int().min(0).max(Number.MAX_SAFE_INTEGER);
const index = nonNegativeInt.transform(logIndex);
const node = idSchema(parseNodeId);
const duration = z.number().min(0).max(Number.MAX_SAFE_INTEGER);
/** Checked at once: a schema for each of the counts would take longer than the rest of a status. */
const latencyCounts = z.custom<readonly number[]>(
  (value) =>
    Array.isArray(value) && value.length <= 64 && value.every((count) => Number.isSafeInteger(count) && count >= 0),
);

/** What a newer release says there in a way that is not known here counts as left out: the rest of the status is kept. */
const lenient = <T extends z.ZodType>(schema: T) => schema.or(z.undefined()).catch(undefined);

const states = z.enum(["probe", "replicate", "snapshot"]);
const follower = z.object({ node, matchIndex: index, state: states, isActive: z.boolean() });
const followers = z
  .array(lenient(follower))
  .transform((all) => all.filter((each) => each !== undefined))
  .readonly();

/** A node's part in consensus, besides term and indexes. Counts begin with its process. */
const consensus = z.object({
  /** One that only a newer release knows does not lead. */
  role: z.enum(["follower", "pre-candidate", "candidate", "leader"]).catch("follower"),
  commitIndex: index,
  /** What its log on disk holds. */
  log: z.object({ entries: nonNegativeInt, sizeBytes: nonNegativeInt }),
  /** How long the last writes of its log took with their syncs; zeros before the first. */
  syncs: z.object({ meanMs: duration, longestMs: duration }),
  /** Elections in which it was a candidate, and those that it won. */
  elections: z.object({ started: nonNegativeInt, won: nonNegativeInt }),
  /** Transfers of a catalog under way: to how many peers, and whether to itself. */
  snapshots: z.object({ serving: nonNegativeInt, installing: z.boolean() }),
  /** How many wait in each queue: changes and reads of its door, entries for the log's next write and for the catalog. */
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
 * How many clients a node's door has answered since its process started, by how long they waited: the places are those of
 * `node/service/cluster/request-latencies.ts`. `atMs` is by the monotonic clock there.
 */
const door = z.object({ atMs: duration, deposits: latencyCounts, retrievals: latencyCounts });

/** The position of a node's last accepted replica report, as of the entry `applied`. */
const heardReport = z.object({ life: index, position: nonNegativeInt, applied: index.optional() });

/** How often a node's hard state was written, which it is before each vote and each acknowledgement. */
const promises = z.object({ incarnation: idSchema(parseIncarnation), writes: nonNegativeInt });

/** The status that a node sends to every peer about once a second. msgpackr keeps undefined as undefined. */
const status = z.object({
  node,
  /** Its release, and the highest level of a group that it can follow. Older nodes leave it out. */
  build: lenient(z.object({ version: z.string().max(64), level: nonNegativeInt })).optional(),
  api: z.object({ host: z.string().min(1).max(255), port: z.number().int().min(0).max(65_535) }),
  /** When the certificate ends with which it speaks TLS there; left out: it speaks HTTP without TLS. */
  certificateEndsMs: lenient(nonNegativeInt).optional(),
  /** By its clock. Older nodes leave it out. */
  wallMs: lenient(nonNegativeInt).optional(),
  term: nonNegativeInt.transform(term),
  /** The last index synced in its log. */
  match: index,
  applied: index,
  /** Its log lost entries that it had acknowledged, so it cannot lead before peers have restored them. */
  lostPromises: z.boolean(),
  files: nonNegativeInt,
  bytes: nonNegativeInt,
  /**
   * Whether `files` is complete: false until they were counted, and while a part of the disk cannot be read. Older
   * nodes leave it out.
   */
  isCounted: z.boolean().optional(),
  /** False where the catalog came from a backup, until it knows what this disk does not have. Older nodes leave it out. */
  isCompared: z.boolean().optional(),
  freeBytes: nonNegativeInt,
  /** False below `minFreeBytes`, or while its catalog is being installed. */
  takesBytes: z.boolean(),
  /** The catalog digest at a checkpoint, to be compared at equal indexes; hexadecimal. */
  checkpoint: lenient(z.object({ index, digest: z.string().regex(/^[0-9a-f]{1,128}$/) })),
  /** The progress of its scrub; undefined before it serves. */
  scrub: lenient(
    z.object({
      roundStartedAt: nonNegativeInt,
      cursor: idSchema(parseBlobId).or(z.undefined()),
      previousRoundStartedAt: nonNegativeInt.or(z.undefined()),
    }),
  ),
  /** Undefined before it serves. */
  door: lenient(door),
  /** The receiver's last accepted report, by which it recognises before a vote that its data directory is an older copy. */
  heardReport: lenient(heardReport).optional(),
  /** Left out until the receiver has sent the `heardPromises` of this node. */
  promises: lenient(promises).optional(),
  /** The receiver's own last `promises`, by which it recognises an older copy of its data directory. */
  heardPromises: lenient(promises).optional(),
  consensus,
});

export type NodeStatus = Readonly<z.output<typeof status>>;
export type AcceptedReport = Readonly<z.output<typeof heardReport>>;
export type AckCounter = Readonly<z.output<typeof promises>>;
export type TrafficReport = Readonly<z.output<typeof door>>;
export type ConsensusReport = Readonly<z.output<typeof consensus>>;

const packr = new Packr({ useRecords: false });

/** In msgpack: sent about once a second, so it is not worth a layout of its own. */
export function encodeStatus(nodeStatus: NodeStatus): Buffer {
  return packr.pack(nodeStatus);
}

/** The status, or undefined when the bytes are anything else. What only newer releases understand is passed over. */
export function decodeStatus(bytes: Buffer): NodeStatus | undefined {
  return status.safeParse(unpack(bytes)).data;
}
