import type { ErrorCode } from "../../base/errors.ts";
import type {
  BlobId,
  ClientId,
  ClusterId,
  CommandId,
  Incarnation,
  LogIndex,
  NodeId,
  ReplicaCount,
  Sha256,
  Staged,
  Version,
} from "../../base/ids.ts";
import type { Configuration } from "../../raft/types.ts";
import type { FileName } from "./names.ts";

/** Milliseconds since 1970, from the proposer's wall clock: for people, never for decisions. */
export type WallMs = number;

/** Terms of a client that operators or nodes set. */
export interface ClientSettings {
  /** A client that is disabled is refused like an unknown one; its files stay. */
  readonly isDisabled?: true | undefined;
  /** The most that its files may have together, each counted once. */
  readonly quotaBytes?: number | undefined;
  /** The secret itself, sealed with a key that only nodes have, for checking signatures. */
  readonly sealedSecret?: Uint8Array | undefined;
  /** When its first key was last used, to the hour. */
  readonly usedAt?: WallMs | undefined;
  /** Up to level 3: set while any of its folders has rules (`rules.ts`), which then have a row. */
  readonly hasRules?: true | undefined;
  /** Its former versions, which are in no other counter. */
  readonly noncurrent?: NoncurrentTotals | undefined;
  /** The bytes of those among them that S3 lists, which are never evicted and so count for the quota. */
  readonly versionBytes?: number | undefined;
  /** Up to when level 3 evicted deleted files without a trace: which names they had is not known. */
  readonly evictedUpTo?: WallMs | undefined;
  /** Set once it has had a folder with a row (`folders/folder.ts`). */
  readonly folders?: FolderTotals | undefined;
}

export interface FolderTotals {
  readonly count: number;
  /** The last entry that changed one. */
  readonly changedBy: LogIndex;
}

export interface NoncurrentTotals {
  readonly files: number;
  readonly bytes: number;
}

/** A depositor. */
export interface ClientRecord extends ClientSettings {
  readonly clientId: ClientId;
  /** sha256 of the secret, which has 256 bits of entropy: a slow hash would add nothing. */
  readonly secretHash: Sha256;
  readonly label: string | undefined;
  readonly files: number;
  readonly bytes: number;
  /** Sum over the client's files of size × wanted replicas. */
  readonly replicaBytes: number;
  readonly createdAt: WallMs;
}

/** Why a replica is to be made, in the order of urgency: one was lost, the count was raised, or the disks are uneven. */
export type ReplicaLane = "repair" | "change" | "rebalance";

/** A node that has a replica of a file's bytes, or is to make one. */
export type Holder =
  | {
      readonly node: NodeId;
      readonly state: "present";
      readonly staged: Staged;
      /** Whether it is surplus once as many others as are wanted are present. */
      readonly yielding: boolean;
    }
  | {
      readonly node: NodeId;
      readonly state: "missing";
      readonly lane: ReplicaLane;
      /** This node had it, and found it damaged or gone. */
      readonly damaged: boolean;
    };

/** The facts of one blob; `sha256` and `sizeBytes` are of the plain bytes. */
export interface BlobInfo {
  readonly blobId: BlobId;
  readonly sizeBytes: number;
  readonly sha256: Sha256;
}

/** A file in the catalog. Pending deletions are not among `holders`, only in the task table. */
export interface FileRecord {
  readonly clientId: ClientId;
  readonly name: FileName;
  readonly blob: BlobInfo;
  readonly contentType: string;
  readonly replicas: ReplicaCount;
  /** No other count was asked for; left out: one was, or that is not known. Rules of folders change only the usual ones. */
  readonly hasDefaultCount?: true | undefined;
  readonly version: Version;
  readonly createdAt: WallMs;
  /** Never earlier than the former one, although the clocks of doors differ. */
  readonly updatedAt: WallMs;
  /** When the content for readers last changed, if that was before `updatedAt`; see `modifiedAtOf`. */
  readonly modifiedAt?: WallMs | undefined;
  readonly attributes?: FileAttributes | undefined;
  /** When the same bytes were deposited again, where a rule goes by the age of files. */
  readonly renewedAt?: WallMs | undefined;
  /** Left out where the record has not changed since; see `originOf`. */
  readonly origin?: Origin | undefined;
  /** Up to level 3: when these very bytes were the file before, where they were brought back since. */
  readonly earlier?: readonly CurrentPeriod[] | undefined;
  /**
   * How S3 names this content among the versions of its name: by an id `own` to it, which is that of its blob, or as the `null` version, which was
   * there before versions were switched on. That is `over` where another took its place, or it was deleted, after they were switched off again. S3
   * does not show it then, nor a former version of which this is left out.
   */
  readonly s3Version?: "own" | "null" | "over" | undefined;
  /** Of a noncurrent version (`versions/history-entries.ts`). */
  readonly ended?: VersionEnd | undefined;
  /** Since when its name has had a file without a break; a current version leaves it out if that is `createdAt`. */
  readonly namedAt?: WallMs | undefined;
  /** The epoch in which its ACL was made public (`public-access.ts`). */
  readonly aclEpoch?: number | undefined;
  /** In placement order. There may be more than `replicas`: some keep theirs until others have one (`holders.ts`). */
  readonly holders: readonly Holder[];
}

/** The change that brought a file's bytes under its name. */
export interface Origin {
  readonly version: Version;
  readonly at: WallMs;
}

/** A time in which some bytes were the file, without its end. */
export interface CurrentPeriod {
  readonly from: WallMs;
  readonly to: WallMs;
  readonly how: VersionEnd["how"];
}

/** How a file became a former version. */
export interface VersionEnd {
  readonly how: "replaced" | "removed";
  readonly at: WallMs;
}

/** The bytes of a file, and which nodes have them, in placement order: the row `blobs/<blobId>`. */
export interface BlobRow {
  readonly blob: BlobInfo;
  readonly clientId: ClientId;
  readonly name: FileName;
  readonly present: readonly NodeId[];
}

/** A node's task, to make a replica or to delete it: the row `tasks/<node>/<blobId>`. */
export type TaskRow = ReplicaInfo & TaskState;

/** A replica, present or not, from either table. */
export type Replica = TaskRow | (ReplicaInfo & { readonly state: "present" });

export type TaskState = { readonly state: "doomed" } | { readonly state: "missing"; readonly lane: ReplicaLane };

interface ReplicaInfo {
  readonly node: NodeId;
  readonly blob: BlobInfo;
  /** The file whose bytes these are, or were when `doomed`. */
  readonly clientId: ClientId;
  readonly name: FileName;
}

/** The last accepted replica report of a node. */
export interface LastReport {
  readonly node: NodeId;
  readonly life: LogIndex;
  readonly position: number;
}

export type MemberRole = "voter" | "storage";
export interface Address {
  readonly host: string;
  readonly port: number;
}

/** A node as it describes itself. */
export interface MemberInfo {
  readonly id: NodeId;
  readonly incarnation: Incarnation;
  readonly role: MemberRole;
  readonly zone: string;
  readonly api: Address;
  readonly peer: Address;
}

/**
 * `draining`: its replicas are being made on other nodes; it goes on voting, gets no new ones, and stays until removed.
 * `leaving`: it is being removed; it gets no new replicas, and its membership ends once others have those it has.
 * `lost`: likewise, and its replicas are given up, even those that no other node has.
 */
export type MemberState = "member" | "draining" | "leaving" | "lost";

/** A node as the group knows it. */
export interface MemberRecord extends MemberInfo {
  readonly state: MemberState;
  /** Silent for so long that its replicas are made on others; those that it still has count again when it returns. */
  readonly away: boolean;
  /** The entry that added it, 1 for a founder. With the id it names this one membership: a removed id may be added again. */
  readonly life: LogIndex;
  /** Copies this node staged at or before this number can no longer be named by a command. */
  readonly collectionFence: Staged;
}

/** The members and the level (`level.ts`) of the group. */
export interface ClusterState {
  readonly members: readonly MemberRecord[];
  readonly level: number;
}

/** The position of a command that is decided. */
export interface DecisionContext {
  /** Its place in the log. */
  readonly index: LogIndex;
  /** The one applied up to there. */
  readonly configuration: Configuration;
}

/** Who proved a command. The log finds that by the key, so no proposer can forget it. */
export interface Actor {
  /** A key with any limit: it never causes an eviction. */
  readonly isLimited: boolean;
  readonly mayOnlyAdd: boolean;
}

/** Where in the log, and by whom, a file is changed. */
export interface FileContext {
  readonly index: LogIndex;
  readonly actor: Actor;
}

/** The result of `decide`: replicated data, the same on every node. */
export type Outcome =
  /** `marker`: the delete marker of S3 that a removal has left. */
  | { readonly type: "done"; readonly marker?: DeleteMarker; readonly entries?: RemovedEntry }
  | { readonly type: "deposited"; readonly how: DepositOutcome; readonly record: FileRecord }
  | { readonly type: "edited"; readonly record: FileRecord }
  /** The file does not have identical bytes, so the door must store them. */
  | { readonly type: "bytes-needed" }
  /** One for each command of a batch, in their order. */
  | { readonly type: "batch"; readonly results: readonly BatchResult[] }
  /** `code` is a slug of the contract, or why the door must start over. */
  | { readonly type: "refused"; readonly code: RefusalCode; readonly detail: string };

/** What came of one command of a batch. */
export interface BatchResult {
  /** That the command names. */
  readonly name: FileName;
  readonly outcome: Outcome;
}

export type DepositOutcome = "created" | "replaced" | "replicas-changed" | "unchanged";

export type RefusalCode =
  | Extract<ErrorCode, "precondition-failed" | "file-not-found" | "replicas-out-of-range" | "unauthenticated">
  | Extract<ErrorCode, "forbidden" | "no-quorum">
  | Extract<ErrorCode, "not-enough-space">
  | Extract<ErrorCode, "node-busy" | "node-not-found" | "already-a-member" | "last-voter">
  | "behind-fence" // a named copy may be collected already: deposit again
  | "too-few-copies" // the count was raised while the bytes were on their way: deposit again
  | "expired"; // so many entries lie between basis and index that a duplicate could not be told: propose anew

/** The replicas and tasks of one node. */
export interface NodeTotals {
  readonly present: number;
  readonly missing: number;
  readonly doomed: number;
  /** Of the present ones. */
  readonly bytes: number;
  /** The bytes of the missing ones. */
  readonly missingBytes: number;
}

/** What a client has deposited. */
export interface ClientTotals {
  readonly files: number;
  readonly bytes: number;
  /** Sum of size × wanted replicas. */
  readonly replicaBytes: number;
  readonly noncurrent?: NoncurrentTotals | undefined;
  readonly versionBytes?: number | undefined;
}

/** Totals over all files, and over the replicas of each node that has any; kept as the log is applied. */
export interface CatalogTotals extends FileTotals {
  /** Those of all files that are former versions; left out where there are none. */
  readonly noncurrent?: NoncurrentTotals | undefined;
  readonly nodes: ReadonlyMap<NodeId, NodeTotals>;
}

/** Totals over all files. Replicas on nodes that are away are present. */
export interface FileTotals {
  readonly files: number;
  readonly bytes: number;
  /** Replicas over all files. */
  readonly wanted: number;
  readonly present: number;
  readonly missing: number;
  /** Missing ones whose node had them, and found them damaged or gone. */
  readonly damaged: number;
  /** Wanted replicas without a holder, because there are too few nodes. */
  readonly unplaced: number;
  /** Files with fewer present replicas than they want. */
  readonly short: number;
  /** Files that want several replicas and have one. */
  readonly single: number;
  /** Files without a present replica. */
  readonly none: number;
  /** Present replicas beyond what their files want: those that stay until others are made are among them. */
  readonly surplus: number;
}

/** The founding roster: what every node of a new group starts its catalog from, at index 1 of term 1. */
export interface Founding {
  readonly clusterId: ClusterId;
  readonly clusterName: string;
  readonly members: readonly MemberInfo[];
  /** By which rules it begins to decide (`level.ts`); a backup brings its own. */
  readonly level: number;
}

/** One change of the catalog: a put, or a removal when `value` is undefined. */
export interface Write {
  readonly key: Uint8Array;
  readonly value: Uint8Array | undefined;
  /** Set if there cannot be such a row yet, which saves a lookup. */
  readonly isNew?: boolean;
  /** `keyText(key)`, if the writer has it. */
  readonly text?: string | undefined;
}

/** Point reads of the catalog, synchronous: the store answers from LevelDB's cache, tests from a map. */
export interface CatalogView {
  /** `text`: `keyText(key)`, if the caller has it. */
  get(key: Uint8Array, text?: string): Uint8Array | undefined;
  /** A node's own catalog has this index. In a view without it, such as a snapshot, a search for a command reads a thousand rows. */
  readonly commands?:
    | { find(id: CommandId, firstBytes: number): { readonly index: LogIndex; readonly id: CommandId } | undefined }
    | undefined;
}

/** A consistent view with ranges, in key order by bytes, for lists, reconciliation and snapshots. */
export interface CatalogReader extends CatalogView {
  /** Keys in `(after, before)` or `[from, before)`; at most `limit` rows. */
  range(bounds: {
    readonly from: Uint8Array;
    readonly before: Uint8Array;
    readonly limit: number;
  }): Promise<readonly { readonly key: Uint8Array; readonly value: Uint8Array }[]>;
}

/** For the audit log: the version that `remove-entry` has removed, and the one that has become current in its place. */
export interface RemovedEntry {
  readonly removed: FileRecord | undefined;
  readonly current: FileRecord | undefined;
}

/** For objects that are built field by field, where spreads would be slow. */
export type Mutable<T> = { -readonly [Name in keyof T]: T[Name] };

/** Texts are as the client gave them. None of them is empty in a record. */
export interface FileAttributes {
  /**
   * The `ETag` of S3 without quotes: the MD5 of the bytes, or the MD5 of the parts' MD5s, a dash, and the number of
   * parts.
   */
  readonly s3Tag?: string | undefined;
  /** A checksum of the client's choice. */
  readonly checksum?: Checksum | undefined;
  /** The bytes of each part in which the file was deposited. */
  readonly partSizes?: readonly number[] | undefined;
  /** The concatenated checksums of those parts in Base64; left out if they are too long. */
  readonly partChecksums?: string | undefined;
  readonly cacheControl?: string | undefined;
  readonly contentDisposition?: string | undefined;
  readonly contentEncoding?: string | undefined;
  readonly contentLanguage?: string | undefined;
  readonly expires?: string | undefined;
  /** Names in lower case, without `x-amz-meta-`. */
  readonly metadata?: Readonly<Record<string, string>> | undefined;
  readonly tags?: Readonly<Record<string, string>> | undefined;
  /** The modification time of the client's own file: RFC 3339, UTC, with milliseconds. */
  readonly sourceModifiedAt?: string | undefined;
  /** The permissions of the client's own file, in four octal digits. */
  readonly sourceMode?: string | undefined;
  /** For people. */
  readonly description?: string | undefined;
  /** Everyone may read the file, where the folder that it lies in has a public name. False only takes it away. */
  readonly isPublic?: boolean | undefined;
  /** Until then nothing ends these bytes; see `locks.ts`. */
  readonly retention?: Retention | undefined;
  /** Nothing ends these bytes while this is set. */
  readonly isHeld?: boolean | undefined;
}

export interface Retention {
  readonly mode: (typeof retentionModes)[number];
  /** Milliseconds since 1970; 0 takes the retention away. */
  readonly until: number;
}
/** Who may do everything can shorten the first one. */
export const retentionModes = ["governance", "compliance"] as const;

export interface Checksum {
  readonly algorithm: (typeof checksumAlgorithms)[number];
  /** In Base64. */
  readonly value: string;
  /** Of all bytes, or of the checksums of the parts. */
  readonly of: "bytes" | "parts";
}

/** A place here is the algorithm's number in the encoding, for ever: new ones come last, and need a level. */
export const checksumAlgorithms = ["crc32", "crc32c", "crc64nvme", "sha1", "sha256", "sha512", "md5"] as const;

export interface EventBase {
  readonly clientId: ClientId;
  readonly name: FileName;
  readonly position: Version;
  readonly id: BlobId;
  readonly at: WallMs;
  /** Since when the name had had a file without a known break, up to `at`; undefined if it had none. */
  readonly namedAt: WallMs | undefined;
  /** As of a version; for a move it only chooses the rule by which it expires. */
  readonly s3Version: FileRecord["s3Version"];
}

/** From `at` on the name had no file. */
export interface DeleteMarker extends EventBase {
  readonly type: "marker";
  /** Set where the file was not deleted but moved, which S3 cannot tell apart. */
  readonly movedTo: FileName | undefined;
}
