/**
 * The catalog's data types: clients, files, replicas, members, totals and the outcomes of commands. It also declares
 * `CatalogView` and `CatalogReader`, the interfaces through which the catalog is read.
 */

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
  Version,
  WriteSequence,
} from "../../base/ids.ts";
import type { Configuration } from "../../raft/types.ts";
import type { FileName } from "./names.ts";
import type { RemoteReplica } from "./remote-types.ts";

/**
 * Milliseconds since 1970, from the proposer's wall clock. Clocks differ, so the log index orders events, not this
 * time.
 */
export type WallMs = number;

/** The optional fields of a client's record, set by operators or by nodes. */
export interface ClientSettings {
  /** A disabled client is refused like an unknown one. Its files are kept. */
  readonly isDisabled?: true | undefined;
  /** The maximum total size of the client's files, counting each file once regardless of its replicas. */
  readonly quotaBytes?: number | undefined;
  /** The secret, encrypted with a key that only nodes have. It is needed to verify signatures. */
  readonly sealedSecret?: Uint8Array | undefined;
  /** When the client's own secret was last used, to the minute. */
  readonly usedAt?: WallMs | undefined;
  /** Counts the sign-outs. A session token is valid only in the epoch in which it was made. */
  readonly sessionEpoch?: number | undefined;
  /** The same for share links, which outlast a sign-out. */
  readonly linkEpoch?: number | undefined;
  /** Up to level 3: set while the client has a row of folder rules (`rules.ts`). */
  readonly hasRules?: true | undefined;
  /** The totals of the client's noncurrent versions, which `files`, `bytes` and `replicaBytes` exclude. */
  readonly noncurrent?: NoncurrentTotals | undefined;
  /** The size of the noncurrent versions that S3 lists. They are never evicted, so they count towards the quota. */
  readonly versionBytes?: number | undefined;
  /** Deleted files up to this time may have been evicted at level 3, which kept no record of their names. */
  readonly evictedUpTo?: WallMs | undefined;
  /** Set once the client has had a folder row (`folders/folder.ts`). */
  readonly folders?: FolderTotals | undefined;
}

export interface FolderTotals {
  readonly count: number;
  /** The last log entry that changed one of the client's folders. */
  readonly changedBy: LogIndex;
}

export interface NoncurrentTotals {
  readonly files: number;
  readonly bytes: number;
}

/** A client: an account that owns files. */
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

/**
 * Why a replica must be created, most urgent first: one was lost, the replica count was raised, or disk usage is
 * uneven.
 */
export type ReplicaLane = "repair" | "change" | "rebalance";

/** A node that has a replica of a file, or is assigned to create one. */
export type Holder =
  | {
      readonly node: NodeId;
      readonly state: "present";
      readonly writeSequence: WriteSequence;
      /** The replica is being moved to another node, and is dropped once enough others are present. */
      readonly yielding: boolean;
    }
  | {
      readonly node: NodeId;
      readonly state: "missing";
      readonly lane: ReplicaLane;
      /** The node had the replica, and found it damaged or gone. */
      readonly damaged: boolean;
    };

/** Identifies a blob. `sha256` and `sizeBytes` describe the bytes that its holders have. */
export interface BlobInfo {
  readonly blobId: BlobId;
  readonly sizeBytes: number;
  /** May hold a CRC for a part or an encrypted blob, so verify it only through `base/hash/blob-digest.ts`. */
  readonly sha256: Sha256;
}

/** A file's blob. For what its readers get, see `contentOf` in `seal.ts`. */
export interface FileBlob extends BlobInfo {
  /** Set if the file is encrypted, from level 6 on. */
  readonly seal?: Seal | undefined;
  /** The plain blob that this one replaced when its version was encrypted. That id still names the version. */
  readonly plainId?: BlobId | undefined;
}

/**
 * S3's SSE-S3, SSE-KMS and SSE-C. The first two use the cluster's key, and differ only in their headers and ETags. The
 * array index is stored.
 */
export const sealKinds = ["s3", "kms", "customer"] as const;
export type SealKind = (typeof sealKinds)[number];
export const serverSealKinds = ["s3", "kms"] as const satisfies readonly SealKind[];
export type ServerSealKind = (typeof serverSealKinds)[number];

/** All that opens an encrypted blob, except the key. It is not bound to a name or a blob id, so copies need no key. */
export interface Seal {
  readonly kind: SealKind;
  /** The key's fingerprint, in hex. */
  readonly keyId: string;
  /** The size of the plain bytes. */
  readonly sizeBytes: number;
  /** The digest of the plain bytes, masked with the key. */
  readonly sha256: Sha256;
  /** The plain size of each part that was sealed on its own. */
  readonly partSizes: readonly number[];
  /** The salts of the parts, concatenated. */
  readonly salts: Uint8Array;
}

/** A file in the catalog. Pending deletions are not among `holders`, only in the task table. */
export interface FileRecord {
  readonly clientId: ClientId;
  readonly name: FileName;
  readonly blob: FileBlob;
  readonly contentType: string;
  readonly replicas: ReplicaCount;
  /**
   * Set if the replica count is a default; omitted if the client requested it, or if that is unknown. Folder rules
   * change only default counts.
   */
  readonly hasDefaultCount?: true | undefined;
  /** The default count that there were too few nodes for. Set only while it is above `replicas`; see `dueReplicaCount`. */
  readonly cappedFrom?: ReplicaCount | undefined;
  readonly version: Version;
  readonly createdAt: WallMs;
  /** Decreases only after a clock was wrong; see `change-times.ts`. */
  readonly updatedAt: WallMs;
  /** The latest time that the name had before its time went back. Readers of older bytes may hold dates up to it. */
  readonly staleUpTo?: WallMs | undefined;
  /** When the file last changed for readers, if that was not at `updatedAt`; see `modifiedAtOf`. */
  readonly modifiedAt?: WallMs | undefined;
  /** The version came from a recovery point with its dates, so `modifiedAt` does not say since when it is current. */
  readonly isBackdated?: true | undefined;
  readonly attributes?: FileAttributes | undefined;
  /**
   * When identical bytes were last deposited again. Set where a folder rule depends on the age of files, and by
   * `keptAge`.
   */
  readonly renewedAt?: WallMs | undefined;
  /** The change that stored these bytes. Omitted if the record has not changed since; see `originOf`. */
  readonly origin?: Origin | undefined;
  /** Up to level 3: the earlier periods in which a restored version was current. */
  readonly earlier?: readonly CurrentPeriod[] | undefined;
  /**
   * The version's id in S3.
   *
   * - `own`: it has its own id, which is its blob id unless it was imported with one.
   * - `null`: it is S3's `null` version, written while versioning was not enabled.
   * - `displaced`: it was the `null` version, and was replaced or deleted while versioning was suspended.
   *
   * S3 lists neither `displaced` versions nor noncurrent versions that omit this field.
   */
  readonly s3Version?: "own" | "null" | "displaced" | undefined;
  /** Set on a version that was imported from another store, from level 5 on (`versions/imported-entries.ts`). */
  readonly importedId?: ImportedId | undefined;
  /** Set only on a noncurrent version: how and when it stopped being current (`versions/history-entries.ts`). */
  readonly ended?: VersionEnd | undefined;
  /** The log entry that made the version noncurrent, from level 5 on. Kept periods depend on it. */
  readonly endedBy?: LogIndex | undefined;
  /** Who stored, moved or restored this version under its name, from level 10 on. No edit changes it. */
  readonly author?: Author | undefined;
  /** Who deleted this noncurrent version. The trash is listed without the delete markers, and S3 can remove those. */
  readonly deletedBy?: Author | undefined;
  /** The version of another name that was moved here, from level 5 on. Its earlier versions stay under that name. */
  readonly movedFrom?: HistoryPlace | undefined;
  /**
   * Since when a file has existed under this name without interruption. A current version omits it if it equals
   * `createdAt`.
   */
  readonly namedAt?: WallMs | undefined;
  /** The ACL epoch of its folder in which the file was made public (`public-access.ts`). */
  readonly aclEpoch?: number | undefined;
  /** The replica on a remote. It is one of `replicas`; `nodeReplicaCount` says how many are left for `holders`. */
  readonly remote?: RemoteReplica | undefined;
  /**
   * In placement order. There may be more than `replicas`, because a node keeps its replica until its replacement has
   * one (`holders.ts`).
   */
  readonly holders: readonly Holder[];
}

/** The array index is stored. */
export const authorTypes = ["client", "root", "anonymous", "key", "user", "person", "link"] as const;

/** Who made a change, as the key's row was at that time. Only `service/versions/authors.ts` may reveal it. */
export interface Author {
  readonly type: (typeof authorTypes)[number];
  /** Tells the key from a later one of the same name. The types `client`, `root` and `anonymous` have only a type. */
  readonly keyId?: ClientId | undefined;
  /** The key's chosen id, or the user's name. */
  readonly name?: string | undefined;
  /** What a reader can recognise a key without `name` by: its label, or a person's name. */
  readonly label?: string | undefined;
  /** The owner of a service account or a link. */
  readonly parent?: Author | undefined;
}

/** An entry's S3 version id in the store that it was imported from. It has a blob id's form, but names no blob. */
export type ImportedId = BlobId | "null";

/** The version id and the time that a version or delete marker brings from another store. */
export interface Imported {
  readonly id: ImportedId;
  readonly at: WallMs;
}

/** The dates that readers see of a file. */
export interface FileDates {
  readonly createdAt: WallMs;
  readonly modifiedAt: WallMs;
}

/** A position in the version history of a name. */
export interface HistoryPlace {
  readonly name: FileName;
  readonly position: Version;
}

/** The change that stored a file's bytes under its name. */
export interface Origin {
  readonly version: Version;
  readonly at: WallMs;
}

/** A period in which a version was current, excluding `to`. */
export interface CurrentPeriod {
  readonly from: WallMs;
  readonly to: WallMs;
  readonly how: VersionEnd["how"];
}

/** How and when a version became noncurrent. */
export interface VersionEnd {
  readonly how: "replaced" | "removed";
  readonly at: WallMs;
}

/** The row `blobs/<blobId>`: a blob, its file, and the nodes that have a replica, in placement order. */
export interface BlobRow {
  readonly blob: BlobInfo;
  readonly clientId: ClientId;
  readonly name: FileName;
  readonly present: readonly NodeId[];
}

/** The row `tasks/<node>/<blobId>`: a node's task to create or delete a replica. */
export type TaskRow = ReplicaInfo & TaskState;

/** A replica in any state, read from the blob table or the task table. */
export type Replica = TaskRow | (ReplicaInfo & { readonly state: "present" });

/** The states of the catalog from one log entry on, and before another. */
export interface IndexSpan {
  readonly from: LogIndex;
  readonly before: LogIndex;
}

/**
 * `pendingDeletion`: the node must delete the replica. `missing`: the node must create it. `unsaved` is set if the
 * blob's file ended while it waited for its upload: a backup of one of those states still needs the blob.
 */
export type TaskState =
  | { readonly state: "pendingDeletion"; readonly unsaved?: IndexSpan | undefined }
  | { readonly state: "missing"; readonly lane: ReplicaLane };

interface ReplicaInfo {
  readonly node: NodeId;
  readonly blob: BlobInfo;
  /** The file that the blob belongs to, or belonged to if the replica is pending deletion. */
  readonly clientId: ClientId;
  readonly name: FileName;
}

/** The last accepted replica report of a node. */
export interface LastReport {
  readonly node: NodeId;
  /** The node's membership epoch when it sent the report; see `MemberRecord.membershipEpoch`. */
  readonly membershipEpoch: LogIndex;
  /** The report's sequence number. A report with a lower number is stale. */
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
  /** The cluster chooses `role`, and changes it as nodes come and go. Such a node describes itself as `storage`. */
  readonly isAutomatic?: true | undefined;
  readonly zone: string;
  /** The machine that the node was declared to run on. Read it with `machineOf`, which knows the default. */
  readonly machine?: string | undefined;
  readonly api: Address;
  readonly peer: Address;
  /**
   * The node asked to be added, and the leader has not heard from it yet. Default replica counts leave it out, because
   * writes would otherwise wait for it while it fetches the catalog, and for ever if it never comes up.
   */
  readonly isStarting?: true | undefined;
}

/**
 * The state of a cluster member.
 *
 * - `draining`: its replicas are being copied to other nodes. It gets no new ones, but keeps voting until it is
 * removed.
 * - `leaving`: it is being removed. It gets no new replicas, and its membership ends once other nodes have its
 * replicas.
 * - `lost`: it is being removed, and its replicas are given up, even those that no other node has.
 */
export type MemberState = "member" | "draining" | "leaving" | "lost";

/** A node as the catalog records it. */
export interface MemberRecord extends MemberInfo {
  readonly state: MemberState;
  /**
   * The node has been unreachable for so long that its replicas are recreated elsewhere. Those that it still has count
   * again when it returns.
   */
  readonly away: boolean;
  /**
   * The membership epoch: the index of the log entry that added the node, or 1 for a founder. It tells memberships
   * apart, because a removed id may be added again.
   */
  readonly membershipEpoch: LogIndex;
  /** Commands cannot refer to copies that this node wrote at or before this sequence number. */
  readonly collectionFence: WriteSequence;
}

/** The cluster's members and level (`level.ts`). */
export interface ClusterState {
  readonly members: readonly MemberRecord[];
  readonly level: number;
}

/** Where in the log a command is applied. */
export interface DecisionContext {
  /** The index of the command's log entry. */
  readonly index: LogIndex;
  /** The Raft configuration applied up to that index. */
  readonly configuration: Configuration;
}

/**
 * The limits of the key that authenticated a command. They are looked up when the command is applied, so a proposer
 * cannot omit them.
 */
export interface Actor {
  /** The key is restricted to a folder, a right or a time. Such a key never causes an eviction. */
  readonly isLimited: boolean;
  readonly mayOnlyAdd: boolean;
}

/** The log index and the actor of a change to a file. */
export interface FileContext {
  readonly index: LogIndex;
  readonly actor: Actor;
  readonly author?: Author | undefined;
}

/** The result of `decide`: replicated data, the same on every node. */
export type Outcome =
  /** `marker` is the S3 delete marker that a removal created. */
  | { readonly type: "done"; readonly marker?: DeleteMarker; readonly entries?: RemovedEntry }
  | { readonly type: "deposited"; readonly how: DepositOutcome; readonly record: FileRecord }
  | { readonly type: "edited"; readonly record: FileRecord }
  /** No file with identical bytes exists under the name, so the coordinator must store the bytes. */
  | { readonly type: "bytes-needed" }
  /** One result for each command of a batch, in order. */
  | { readonly type: "batch"; readonly results: readonly BatchResult[] }
  | Refusal;

export interface Refusal {
  readonly type: "refused";
  /** An error slug of the API, or a reason why the coordinator must start over. */
  readonly code: RefusalCode;
  readonly detail: string;
}

/** The outcome of one command in a batch. */
export interface BatchResult {
  /** The file name that the command gave. */
  readonly name: FileName;
  readonly outcome: Outcome;
}

export type DepositOutcome = "created" | "replaced" | "replicas-changed" | "unchanged";

/** See `stored-refusals.ts`. */
export type StoredRefusalCode = Extract<ErrorCode, "precondition-failed" | "file-not-found">;

export type RefusalCode =
  | StoredRefusalCode
  | Extract<ErrorCode, "replicas-out-of-range" | "unauthenticated">
  | Extract<ErrorCode, "forbidden" | "no-quorum" | "invalid-name">
  | Extract<ErrorCode, "not-enough-space" | "locked">
  | Extract<ErrorCode, "node-busy" | "node-not-found" | "already-a-member" | "last-voter">
  | "file-exists" // an add-only deposit found its name in use
  | "bucket-full" // the write would exceed its bucket's quota
  | "must-encrypt" // encryption was turned on after the coordinator looked: deposit again
  | "handing-over" // the store takes no changes until its standby serves
  | "behind-fence" // a copy may have been garbage-collected already: deposit again
  | "too-few-copies" // the replica count was raised during the upload: deposit again
  | "expired"; // the proposal is too old for a duplicate to be detected: propose it again

/** The replicas and tasks of one node. */
export interface NodeTotals {
  readonly present: number;
  readonly missing: number;
  readonly pendingDeletion: number;
  /** The size of the present replicas. */
  readonly bytes: number;
  /** The size of the missing replicas. */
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

/** Totals over all files, and over the replicas of each node that has any. They are updated as the log is applied. */
export interface CatalogTotals extends FileTotals {
  /** The share of the totals that is noncurrent versions; omitted if there are none. */
  readonly noncurrent?: NoncurrentTotals | undefined;
  /** How many files have `cappedFrom`, indexed by their count less a remote replica; omitted if there are none. */
  readonly capped?: readonly number[] | undefined;
  readonly nodes: ReadonlyMap<NodeId, NodeTotals>;
}

/** Totals over all files. Replicas on remotes, and on nodes that are marked `away`, count as present. */
export interface FileTotals {
  readonly files: number;
  readonly bytes: number;
  /** The sum of the replica counts of all files. */
  readonly wanted: number;
  readonly present: number;
  readonly missing: number;
  /** Missing replicas that their node once had, and found damaged or gone. */
  readonly damaged: number;
  /** Wanted replicas without a holder, because there are too few nodes. */
  readonly unplaced: number;
  /** Files with fewer present replicas than their replica count. */
  readonly short: number;
  /** Files that should have several replicas but have only one. */
  readonly single: number;
  /** Files whose bytes no node and no remote has. */
  readonly none: number;
  /** Present replicas beyond their file's replica count, including those kept until a replacement exists. */
  readonly surplus: number;
}

/** The initial state from which every node of a new cluster builds its catalog, at index 1 of term 1. */
export interface Founding {
  readonly clusterId: ClusterId;
  readonly clusterName: string;
  readonly members: readonly MemberInfo[];
  /** The cluster's initial level (`level.ts`). A restored backup keeps its own level. */
  readonly level: number;
}

/** One write to the catalog: a put, or a delete if `value` is undefined. */
export interface Write {
  readonly key: Uint8Array;
  readonly value: Uint8Array | undefined;
  /** Set if the row is known not to exist yet, which saves a lookup. */
  readonly isNew?: boolean;
  /** `keyText(key)`, if the writer has it. */
  readonly text?: string | undefined;
}

/**
 * Synchronous point reads of the catalog. The store serves them from LevelDB's cache, and tests serve them from a map.
 */
export interface CatalogView {
  /** `text`: `keyText(key)`, if the caller has it. */
  get(key: Uint8Array, text?: string): Uint8Array | undefined;
  /**
   * The in-memory index of recent commands, which a node's live catalog has. In a view without it, such as a snapshot,
   * finding a command reads a thousand rows.
   */
  readonly commands?:
    | { find(id: CommandId, firstBytes: number): { readonly index: LogIndex; readonly id: CommandId } | undefined }
    | undefined;
}

/** A consistent view that also supports range scans in byte order, for lists, reconciliation and snapshots. */
/**
 * Groups keys that consist of `headBytes` equal bytes and a UTF-8 text that begins with `prefix`. A group has the keys
 * that agree up to and including the first `delimiter` after that prefix.
 */
export interface KeyGroups {
  readonly headBytes: number;
  readonly prefix: string;
  readonly delimiter: string;
}

export interface CatalogReader extends CatalogView {
  /** Keys in `(after, before)` or `[from, before)`; at most `limit` rows. */
  range(bounds: {
    readonly from: Uint8Array;
    readonly before: Uint8Array;
    readonly limit: number;
    /** Allows the reader to omit every row of a group but its first. Omitted rows do not count towards `limit`. */
    readonly groups?: KeyGroups | undefined;
  }): Promise<readonly { readonly key: Uint8Array; readonly value: Uint8Array }[]>;
}

/** For the audit log: the version that `remove-entry` removed, and the version that became current instead. */
export interface RemovedEntry {
  readonly removed: FileRecord | undefined;
  readonly current: FileRecord | undefined;
}

/** For objects that are built field by field, where spreads would be slow. */
export type Mutable<T> = { -readonly [Name in keyof T]: T[Name] };

/** A file's optional metadata. Strings are stored as the client gave them, and are never empty in a record. */
export interface FileAttributes {
  /**
   * The `ETag` of S3 without quotes: the MD5 of the bytes, or the MD5 of the parts' MD5s, a dash, and the number of
   * parts.
   */
  readonly s3Tag?: string | undefined;
  /** A checksum of the client's choice. */
  readonly checksum?: Checksum | undefined;
  /** The size of each part in which the file was uploaded. */
  readonly partSizes?: readonly number[] | undefined;
  /** The concatenated checksums of the parts, in Base64; omitted if they are too long. */
  readonly partChecksums?: string | undefined;
  /** The multipart upload that made this version. A late retry of its completion is recognised by it. */
  readonly uploadId?: string | undefined;
  readonly cacheControl?: string | undefined;
  readonly contentDisposition?: string | undefined;
  readonly contentEncoding?: string | undefined;
  readonly contentLanguage?: string | undefined;
  readonly expires?: string | undefined;
  /** Names in lower case, without `x-amz-meta-`. */
  readonly metadata?: Readonly<Record<string, string>> | undefined;
  readonly tags?: Readonly<Record<string, string>> | undefined;
  /** The modification time of the client's local file: RFC 3339, UTC, with milliseconds. */
  readonly sourceModifiedAt?: string | undefined;
  /** The permissions of the client's local file, as four octal digits. */
  readonly sourceMode?: string | undefined;
  /** Free text for people to read. */
  readonly description?: string | undefined;
  /**
   * Anyone may read the file, if its folder has a public name. False appears only in changes, where it clears the flag.
   */
  readonly isPublic?: boolean | undefined;
  /** The version cannot be destroyed until the retention expires; see `locks.ts`. */
  readonly retention?: Retention | undefined;
  /** Legal hold: the version cannot be destroyed while this is set. */
  readonly isHeld?: boolean | undefined;
  /** What WebDAV programs have stored with `PROPPATCH`: each element's XML, by `{namespace}name`. */
  readonly davProperties?: Readonly<Record<string, string>> | undefined;
  /** Only `decide` sets it; see `webdav/scratch-files.ts`. */
  readonly isScratch?: boolean | undefined;
}

export interface Retention {
  readonly mode: (typeof retentionModes)[number];
  /** Milliseconds since 1970; 0 removes the retention. */
  readonly until: number;
}
/** A key with full access can shorten a `governance` retention, but not a `compliance` one. */
export const retentionModes = ["governance", "compliance"] as const;

export interface Checksum {
  readonly algorithm: (typeof checksumAlgorithms)[number];
  /** In Base64. */
  readonly value: string;
  /** Whether the checksum covers all bytes or the checksums of the parts. */
  readonly of: "bytes" | "parts";
}

/**
 * The array index is the algorithm's stored number and must never change. New algorithms go last and need a new level.
 */
export const checksumAlgorithms = ["crc32", "crc32c", "crc64nvme", "sha1", "sha256", "sha512", "md5"] as const;

/** The fields that delete markers and moves in a version history share. */
export interface EventBase {
  readonly clientId: ClientId;
  readonly name: FileName;
  readonly position: Version;
  readonly id: BlobId;
  readonly at: WallMs;
  /**
   * Since when a file had existed under the name without a known interruption, up to `at`; undefined if none existed.
   */
  readonly namedAt: WallMs | undefined;
  /** See `FileRecord.s3Version`. For a move, it only selects the rule by which the entry expires. */
  readonly s3Version: FileRecord["s3Version"];
  /** See `FileRecord.importedId`. A move has none. */
  readonly importedId?: ImportedId | undefined;
  /** Who deleted or moved the file, from level 10 on. */
  readonly by?: Author | undefined;
}

/** Records that no file existed under the name from `at` on. */
export interface DeleteMarker extends EventBase {
  readonly type: "marker";
  /** Set if the file was moved, not deleted. S3 shows both as a deletion. */
  readonly movedTo: FileName | undefined;
  /** Set in place of `movedTo` if a move left its version in this history, and gave the new name a copy. */
  readonly isMove?: true | undefined;
}
