/**
 * The catalog's data types for remotes. A remote is a bucket of an S3 store that holds one replica of each file in the
 * folders whose rule names it. A file's replica there moves through these states:
 *
 *             rule set            finish-object              rule gone, remote drains           release-remote
 *   (none) ───────────► missing ───────────────► present ──────────────────────────► leaving ───────────────► (none)
 *                               ◄───────────────         ◄──────────────────────────
 *                                reported lost                   rule set again
 */

import type { BlobId, Brand, ClusterId, LogIndex } from "../../base/ids.ts";

/** The index of the log entry that added the remote; never reused. */
export type RemoteId = Brand<number, "RemoteId">;
/** An object's name on a remote: a random UUID v4. */
export type ObjectId = Brand<string, "ObjectId">;

/** Where a sealed blob starts. */
export interface RemoteLocation {
  readonly objectId: ObjectId;
  readonly offset: number;
  /** The id that the blob's key derives from, if that is an earlier blob's (`apply/restored-files.ts`). */
  readonly sealedId?: BlobId | undefined;
}

/** Where a deposit has just read its bytes. */
export interface SavedCopy extends RemoteLocation {
  readonly remoteId: RemoteId;
  readonly sealedId: BlobId;
  readonly sealedBytes: number;
}

/** A remote as a file's record names it. The record repeats `isBackup`, so that its placement needs no other row. */
export type RemoteTarget = Pick<RemoteRecord, "id" | "isBackup">;

/**
 * A file's replica on a remote. One that was reported lost (`damaged`) keeps its location until it has been uploaded
 * again: the fault may pass, and the copies on the nodes may turn out to be damaged too.
 */
export type RemoteReplica = RemoteTarget &
  (
    | { readonly state: "missing"; readonly damaged: boolean; readonly location?: RemoteLocation | undefined }
    /** Uploaded, read back and verified. Only in this state does it count as a replica. */
    | { readonly state: "present"; readonly location: RemoteLocation }
    /** No rule wants it there. It is kept until the nodes have the file's replicas. */
    | { readonly state: "leaving"; readonly location: RemoteLocation; readonly damaged?: true | undefined }
  );

/**
 * - `draining`: it gets no new replicas, and its replicas return to the nodes.
 * - `lost`: its replicas are given up, even those of files that no node has.
 */
export type RemoteState = (typeof remoteStates)[number];
export const remoteStates = ["active", "draining", "lost"] as const;

export interface RemoteSettings {
  /** 0 means no limit. */
  readonly maxBytesPerSecond: number;
  readonly scrubRequestsPerDay: number;
  readonly scrubBytesPerDay: number;
  /** 0 means no backups. */
  readonly backupEveryMs: number;
  readonly keepBackups: number;
}

/** A time by the clock, and by the evidence of how long the cluster has run (`RemoteRecord.agedMs`). */
export interface Moment {
  readonly at: number;
  readonly agedMs: number;
}

/** A backup of the catalog that is retained on a remote, or is being written. `stateOf` says which. */
export interface RemoteBackup {
  readonly id: string;
  /** The backup contains at least the log entries up to this one. */
  readonly index: LogIndex;
  /** It contains no entry from this one on. Undefined while it is being written, or if another cluster wrote it. */
  readonly finishedAtIndex?: LogIndex | undefined;
  readonly at: number;
  /** Undefined while the backup is being written, and once it was found damaged. */
  readonly sizeBytes: number | undefined;
  /** Stands for the level and the keys of its time, whose change calls for a new backup. A restore removes it. */
  readonly fingerprint?: string | undefined;
  /** Undefined while the backup is being written, and below level 9. */
  readonly summary?: BackupSummary | undefined;
  /** The leader is uploading the blobs that the backup lacks, to make it a recovery point. */
  readonly isAwaited?: true | undefined;
  /** An object that it may refer to was found damaged or gone. */
  readonly hasDamage?: true | undefined;
  /** Those objects. Undefined below level 10, and if they are too many: `hasDamage` then stays for good. */
  readonly damagedObjects?: readonly ObjectId[] | undefined;
  /** An operator has acknowledged this backup's damage. New damage clears the flag. */
  readonly isAcknowledged?: true | undefined;
  /** The remote's `agedMs` when the backup began. Undefined below level 10. */
  readonly agedMs?: number | undefined;
  /** When a client last read files from it, to within an hour. */
  readonly lastRead?: Moment | undefined;
}

/** What a restore from one backup brings back. */
export interface BackupSummary {
  /** It waits for no upload. Any file that it lacks was excluded, lost, or late for another remote. */
  readonly isPoint: boolean;
  /** It has stopped waiting for a blob, so an earlier point may have a file that it lacks. */
  readonly hasGaps?: boolean | undefined;
  /** The current files that come back, and those that do not. */
  readonly files: number;
  readonly missingFiles: number;
  /** The names of the operator's encryption keys, any of which opens the restored cluster. */
  readonly keyNames: readonly string[];
  /** In the same order. A new key may have the name of the one that it replaces. */
  readonly keyFingerprints?: readonly string[] | undefined;
}

export const addressings = ["path", "virtual-host"] as const;

/** Where a remote or a mirror is, and how to reach it. */
export interface StorePlace {
  /** Unique among remotes, mirrors and members, ignoring case. */
  readonly name: string;
  readonly url: string;
  readonly bucket: string;
  readonly prefix: string;
  readonly region: string;
  readonly addressing?: (typeof addressings)[number] | undefined;
  readonly caCertificate?: string | undefined;
  readonly sealedCredentials: Uint8Array;
}

/** Has every field, so that it replaces all of another place. */
export function placeOf(record: StorePlace): StorePlace {
  const { name, url, bucket, prefix, region, addressing, caCertificate, sealedCredentials } = record;
  return { name, url, bucket, prefix, region, addressing, caCertificate, sealedCredentials };
}

/** What an operator gives to add a remote. */
export interface RemoteInfo extends StorePlace {
  /** The numbered keys that encrypt objects, sealed so that only nodes can open them. */
  readonly sealedKeys: Uint8Array;
  /** Recognises the recovery key without revealing it. */
  readonly keyCheck: string;
  /** The cluster whose ownership of the prefix this one may replace, because it was restored from it. */
  readonly takeOverFrom?: ClusterId | undefined;
  readonly settings: RemoteSettings;
}

/** See `remote/marks.ts`. */
export interface RemoteMark {
  readonly name: string;
  readonly previous: string | undefined;
  readonly clusterId: ClusterId;
}

export const markCauses = ["change", "loss", "take-over"] as const;

/** What lies on a remote without being in the catalog. */
export interface UnknownContent {
  readonly objects: number;
  readonly bytes: number;
  readonly backups: number;
}

export interface ScrubPosition {
  readonly objectId: ObjectId;
  /** How many of its slices were intact. */
  readonly slices: number;
  /** When the scrub began to save up for the next. */
  readonly since: number;
}

/** The part of `RemoteEvidence` that mirrors have too, from level 11 on. */
export type StoreEvidence = Pick<
  RemoteEvidence,
  "mark" | "markedAt" | "isForeign" | "doubtedAt" | "scrub" | "provenInTerm" | "contestedAt"
>;

/** Copies a store's evidence. Unset fields are included, so spreading the result replaces all of another store's. */
export function evidenceOf(record: StoreEvidence): StoreEvidence {
  const { mark, markedAt, isForeign, doubtedAt, scrub, provenInTerm, contestedAt } = record;
  return { mark, markedAt, isForeign, doubtedAt, scrub, provenInTerm, contestedAt };
}

/** What the cluster has learnt about a remote. From level 5 on, and after a restore. */
export interface RemoteEvidence {
  readonly mark?: RemoteMark | undefined;
  readonly markedAt?: LogIndex | undefined;
  /** The cluster was restored to rehearse. Only a take-over ends that. */
  readonly isReadOnly?: true | undefined;
  /** Nodes read files from the remote, but do not refill their disks from it. Only a restore sets this. */
  readonly isOnDemand?: true | undefined;
  /** The last check found another owner. The remote is then not claimed even if that one empties it. */
  readonly isForeign?: true | undefined;
  /**
   * The last log entry that found `owner` or the mark gone, took any remote over or, from level 8 on, changed the
   * address. It calls for an inventory.
   */
  readonly doubtedAt?: LogIndex | undefined;
  /** From level 10 on, the log entry since which the remote may lack files. No backup begins before an inventory. */
  readonly uncheckedSince?: LogIndex | undefined;
  /** The last log entry that reported a replica lost, from level 8 on. Earlier backups may refer to that replica. */
  readonly damagedAt?: LogIndex | undefined;
  /** From level 11 on, a damaged point has expired, and no operator has acknowledged that loss. */
  readonly hasLostPoints?: true | undefined;
  readonly unknown?: UnknownContent | undefined;
  /** Unknown backups on this remote may need the objects, on any remote, that were stored up to this log entry. */
  readonly heldUpTo?: LogIndex | undefined;
  readonly scrub?: ScrubPosition | undefined;
  /** The last Raft term in which the cluster proved that it is the only owner. A copy starts with a later one. */
  readonly provenInTerm?: number | undefined;
  /** The log entry that found a copy's objection, or the last proof since. What was stored up to it stays, until a take-over. */
  readonly contestedAt?: LogIndex | undefined;
}

/**
 * - `following`: the backup's machine is ready to take over, and the nodes stop once it has.
 * - `handing-over`: the store also refuses changes, so that the newest point has them all.
 */
export type StandbyState = (typeof standbyStates)[number];
export const standbyStates = ["following", "handing-over"] as const;

/** See `remotes/protection.ts`. */
export interface Protection {
  /** The highest settings since the last wait ended. Points stay by these, whatever the remote's own settings say. */
  readonly historyMs: number;
  readonly keepBackups: number;
  /** When the remote's own settings were last lowered. Undefined while they are the same as these. */
  readonly shortening?: Moment | undefined;
  /** When the end of the protection was requested. */
  readonly ending?: Moment | undefined;
}

export interface RemoteRecord extends RemoteInfo, RemoteEvidence {
  readonly id: RemoteId;
  /** It holds an extra copy of every file whose rules say nothing about remotes. This never changes. */
  readonly isBackup?: true | undefined;
  /** How far back recovery points are kept, besides `keepBackups`. 0 if an operator has declined a history. */
  readonly historyMs?: number | undefined;
  /** How far the history may have aged, whatever the clock says. It grows only while a leader runs, at most twice as fast. */
  readonly agedMs?: number | undefined;
  readonly protection?: Protection | undefined;
  /**
   * The least rank of new points (`rankOf`). It is raised above the rank of points that the catalog does not list, so
   * that a restore prefers the new points, from the backup and from each mirror.
   */
  readonly minRank?: number | undefined;
  readonly standby?: StandbyState | undefined;
  /** The store has taken over on the machine that holds this remote. A new address ends that. */
  readonly isOnOwnMachine?: true | undefined;
  /**
   * With `isOnOwnMachine`: the `url` at which the cluster reached this remote before the take-over. A restore on
   * another machine uses this address again.
   */
  readonly networkUrl?: string | undefined;
  readonly state: RemoteState;
  /** The remote is being removed, and keeps its objects and backups. */
  readonly isDetaching?: true | undefined;
  /** The last log entry that changed anything but `backups` and the evidence. */
  readonly changedBy: LogIndex;
  /** In the order in which they were begun. */
  readonly backups: readonly RemoteBackup[];
  /** Only the backup has any. Sorted by id. */
  readonly mirrors?: readonly MirrorRecord[] | undefined;
}

/** The index of the log entry that made the store a mirror, so no remote has the same id. */
export type MirrorId = RemoteId;
export const mirrorStates = ["active", "promoting", "switching", "emptying"] as const;

export interface MirrorSettings {
  /** 0 means no limit. */
  readonly maxBytesPerSecond: number;
  /** The least time between two rounds of copying. */
  readonly copyEveryMs: number;
  /** For how long the mirror may lag before that is a problem. */
  readonly warnAfterMs: number;
}

/** What an operator has asked for with `remote promote`. */
export interface Promotion {
  readonly at: number;
  readonly isStandby: boolean;
  readonly backupEveryMs: number;
  /** Those that the backup gets as a mirror. */
  readonly formerSettings: MirrorSettings;
}

/** A copy of the backup's objects in another store (`remotes/mirrors.ts`). */
export interface MirrorRecord extends StorePlace, StoreEvidence {
  readonly id: MirrorId;
  readonly state: (typeof mirrorStates)[number];
  readonly changedBy: LogIndex;
  readonly settings: MirrorSettings;
  readonly addedAt: number;
  /**
   * Set until the cluster has claimed the mirror, by writing the mirror's `owner`. The value is the name of the
   * backup's mark at the time when the store became a mirror.
   */
  readonly unclaimedAt?: string | undefined;
  /** The backups that are there with all their objects, as they were when they were copied. Oldest first. */
  readonly backups: readonly RemoteBackup[];
  /** The other backups whose covers may be there. The last one is being copied. */
  readonly pendingIds: readonly string[];
  /** How many covers on the mirror are not in `backups`, in `pendingIds` or in the backup's own list. */
  readonly unknownBackups?: number | undefined;
  /** A restore from this mirror may take a point that `backups` lacks. */
  readonly isOutranked?: true | undefined;
  readonly suspects?: Suspects | undefined;
  /** The last comparison found objects there in an archive class, where a restore cannot read them. */
  readonly isArchived?: true | undefined;
  /** Since when the backup has had a newer point. */
  readonly behindSince?: number | undefined;
  readonly promotion?: Promotion | undefined;
  readonly isOnOwnMachine?: true | undefined;
  readonly networkUrl?: string | undefined;
}

/** The leader must read these objects on a mirror, and the covers of its marked backups, and copy the damaged ones again. */
export interface Suspects {
  /** A range of ids keeps the row small. */
  readonly objects: { readonly first: ObjectId; readonly last: ObjectId } | undefined;
  /** The log entry that added the latest one. */
  readonly index: LogIndex;
}

export const objectStates = ["uploading", "stored", "deleting"] as const;

/** An object on a remote: sealed blobs, back to back, or a run of the rows of backups (`isRun`). */
export interface RemoteObject {
  readonly remoteId: RemoteId;
  readonly objectId: ObjectId;
  readonly keyNumber: number;
  /** 0 until the object is stored. */
  readonly sizeBytes: number;
  readonly state: (typeof objectStates)[number];
  /** The store's id of the multipart upload, and the one blob that it carries. Set only until the object is stored. */
  readonly uploadId?: string | undefined;
  readonly blobId?: BlobId | undefined;
  /** The part of `sizeBytes` that files refer to. It counts sealed bytes, so it equals `sizeBytes` until a blob dies. */
  readonly liveBytes: number;
  readonly liveBlobs: number;
  /** The log entry before which no file or backup referred to the object. Set once it is stored. */
  readonly storedAtIndex?: LogIndex | undefined;
  /** The log entry after which no file or new backup referred to the stored object. */
  readonly deadAtIndex?: LogIndex | undefined;
  readonly createdAt: number;
  readonly verifiedAt?: number | undefined;
  /** It has regained an entry. Without this flag, its entries have only shrunk since it was stored. */
  readonly isRevived?: true | undefined;
}

/** A blob in an object that a file refers to. */
export interface ObjectEntry extends Omit<RemoteLocation, "objectId"> {
  readonly blobId: BlobId;
  readonly sealedBytes: number;
}

/** A replica that the leader must upload (`missing`) or release (`leaving`). */
export interface RemoteTask {
  readonly remoteId: RemoteId;
  readonly state: "missing" | "leaving";
  readonly blobId: BlobId;
  readonly sizeBytes: number;
}

/** What the catalog has on one remote. Files include noncurrent versions, and their bytes are plain bytes. */
export interface RemoteTotals {
  readonly presentFiles: number;
  readonly presentBytes: number;
  readonly missingFiles: number;
  readonly missingBytes: number;
  /** The missing and leaving replicas that were reported lost. */
  readonly damagedFiles: number;
  readonly damagedBytes: number;
  readonly leavingFiles: number;
  readonly leavingBytes: number;
  /** The files that have a location on the remote and no replica on a node. */
  readonly onlyFiles: number;
  readonly onlyBytes: number;
  /** Objects in any state. */
  readonly objects: number;
  readonly objectBytes: number;
  /** The part of `objectBytes` that no file refers to. */
  readonly deadBytes: number;
  /** The folders whose own rule names the remote. */
  readonly rules: number;
}

export const maxRemotes = 64;
export const maxMirrors = 8;
/** The most backups that a remote lists, including those being written. */
export const maxRemoteBackups = 1024;
