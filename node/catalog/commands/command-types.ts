/**
 * The types of all commands in the Raft log. Every change to the catalog is one of these commands: a node proposes it,
 * `command-layouts.ts` encodes it, and `apply/decide.ts` decides it on every node.
 */

import type {
  BlobId,
  ClientId,
  CommandId,
  LogIndex,
  NodeId,
  ReplicaCount,
  Sha256,
  Version,
  WriteSequence,
} from "../../base/ids.ts";
import type { EventRequest } from "../events/event.ts";
import type { WebhookCommand } from "../events/webhook-types.ts";
import type { BucketChange, BucketSettings } from "../folders/folder.ts";
import type { KeptPeriod } from "../folders/kept-periods.ts";
import type { FileName, PublicName } from "../model/names.ts";
import type { SavedCopy } from "../model/remote-types.ts";
import type { SecretFingerprint } from "../model/secret-fingerprint.ts";
import type { BlobInfo, FileAttributes, FileDates, Imported, MemberInfo, Seal, WallMs } from "../model/types.ts";
import type { MemberSettings } from "../placement/members.ts";
import type { AccessKey, KeyId } from "../tables/access-keys.ts";
import type { ClusterKeysRow } from "../tables/cluster-keys.ts";
import type { EncryptionRun } from "../tables/encryption-run.ts";
import type { InvitationUse } from "../tables/invitations.ts";
import type { PublicationChange } from "../tables/publications.ts";
import type { FolderRules, RulesChange } from "../tables/rules.ts";
import type { StoreSettingsChange } from "../tables/store-settings.ts";
import type { EntryRef } from "../versions/history-entries.ts";
import type { LockCommand } from "../webdav/lock-commands.ts";
import type { SetRootKeyCommand } from "./key-commands.ts";
import type { MirrorCommand } from "./mirror-commands.ts";
import type { MoveCommand } from "./move-commands.ts";
import type { RemoteCommand } from "./remote-commands.ts";
import type { IndexAccessCommand, PersonCommand, UserCommand } from "./user-commands.ts";

/** A copy of a blob that a node has made durable. */
export interface Copy {
  readonly node: NodeId;
  /**
   * The node's membership epoch: the index of the log entry that added the node. The copy does not count if the node
   * has been removed and added again since.
   */
  readonly membershipEpoch: LogIndex;
  /**
   * The copy's sequence number on the node. Despite the name, the copy is durable and is not in `blobs/stage/`. Garbage
   * collection compares this number with its fence (`storage/blobs/staging-sequence.ts`).
   */
  readonly writeSequence: WriteSequence;
}

/** `If-Match` / `If-None-Match`, parsed: any existing file, or one whose tag is in the list. */
export type Match = { readonly type: "any" } | { readonly type: "tags"; readonly tags: readonly string[] };
export interface Preconditions {
  readonly ifMatch: Match | undefined;
  readonly ifNoneMatch: Match | undefined;
}

/**
 * The S3 multipart upload that a deposit completes or adds a part to. `name` is the hidden file that represents the
 * upload, and `partsBytes` is the total size of the parts that are removed next.
 */
export interface CompletedUpload {
  readonly name: FileName;
  readonly partsBytes: number;
}

/** Records that an access key, or a client's own secret, was used for a request. */
export interface KeyUse {
  readonly keyId: KeyId;
  readonly at: WallMs;
}

/** What a command has if a client has requested it. */
interface ClientRequest {
  readonly clientId: ClientId;
  /** Stores the response for retries, for as long as the command's id is remembered (`stored-responses.ts`). */
  readonly storesResponse?: true | undefined;
  /** The fingerprint of the secret that authenticated the request. A secret that was replaced is refused. */
  readonly provenBy?: SecretFingerprint | undefined;
}

interface FolderRequest extends ClientRequest {
  /** The folder's prefix. A bucket's is its name, with a trailing `/`. */
  readonly folder: string;
}

interface FileRequest extends ClientRequest {
  readonly name: FileName;
  readonly at: WallMs;
  /** Set if the nodes' clocks disagree: the earlier time, used to evaluate locks and ages. `at` is then the later time. */
  readonly expiryAt?: WallMs | undefined;
  /** For the event. Set only if the bucket has a subscription. */
  readonly request?: EventRequest | undefined;
}

interface DavRequest {
  /** Set for a request through WebDAV, even if it has no token. The change then respects `webdav/dav-locks.ts`. */
  readonly lockTokens?: readonly string[] | undefined;
}

/**
 * A command in the log. The coordinator ranks the candidate nodes, and `decide` chooses from that ranking, so every
 * node reaches the same placement.
 */
export type Command =
  | {
      readonly type: "register-client";
      readonly clientId: ClientId;
      readonly secretHash: Sha256;
      readonly label: string | undefined;
      readonly at: WallMs;
      readonly sealedSecret?: Uint8Array | undefined;
    }
  | {
      readonly type: "rotate-secret";
      readonly clientId: ClientId;
      readonly secretHash: Sha256;
      readonly at: WallMs;
      readonly sealedSecret?: Uint8Array | undefined;
      /** The fingerprint of the secret that authenticated the request. The secret may have been replaced since. */
      readonly provenBy?: SecretFingerprint | undefined;
    }
  /**
   * Adds the sealed form of a secret that was registered without one. Ignored if the secret has since been replaced.
   */
  | {
      readonly type: "seal-secret";
      readonly clientId: ClientId;
      readonly secretHash: Sha256;
      readonly sealedSecret: Uint8Array;
    }
  /** Changes a client's settings. Omitted fields are kept; an empty label or a quota of 0 removes that setting. */
  | {
      readonly type: "edit-client";
      readonly clientId: ClientId;
      readonly label?: string | undefined;
      readonly quotaBytes?: number | undefined;
      readonly isDisabled?: boolean | undefined;
    }
  /** Adds an access key to the client (`access-keys.ts`). */
  | ({ readonly type: "add-key"; readonly at: WallMs } & ClientRequest &
      Omit<
        AccessKey,
        | "createdAt"
        | "usedAt"
        | "isRoot"
        | "sessionEpoch"
        | "linkEpoch"
        | "groups"
        | "madeKeys"
        | "promotedWith"
        | "person"
        | "isExternal"
        | "receivedBytes"
        | "issuedAt"
        | "authority"
      >)
  | UserCommand
  | PersonCommand
  | IndexAccessCommand
  | SetRootKeyCommand
  | RemoteCommand
  | MirrorCommand
  | MoveCommand
  | LockCommand
  | WebhookCommand
  | ({ readonly type: "remove-key"; readonly keyId: KeyId } & ClientRequest)
  /** Refused while the client has files. */
  | { readonly type: "remove-client"; readonly clientId: ClientId; readonly at: WallMs }
  /** Records the key uses that a coordinator has collected over some time. */
  | { readonly type: "note-uses"; readonly uses: readonly KeyUse[] }
  /** Changes the rules of a folder (`rules.ts`). */
  | ({
      readonly type: "set-rules";
      /** Set from level 4 on. Omitted for a new client, which has no history that could have gaps. */
      readonly at?: WallMs | undefined;
      /** Another rule may take over and delete files or uploads earlier (`folders/periods.ts`). */
      readonly acceptsEarlierExpiry?: true | undefined;
      /** An administrator confirms the remote rule that the folder has afterwards (`remotes/opt-outs.ts`). */
      readonly confirmsOptOut?: true | undefined;
    } & FolderRequest &
      RulesChange)
  /** Forgets kept periods that apply to no entry any more (`folders/kept-periods.ts`). */
  | { readonly type: "forget-periods"; readonly clientId: ClientId; readonly periods: readonly KeptPeriod[] }
  /** Replaces all rules of a client, if they still match the digest `seen` that the coordinator read. */
  | ({ readonly type: "replace-rules"; readonly seen: Sha256; readonly rules: readonly FolderRules[] } & ClientRequest)
  /** Changes public access to a folder (`publications.ts`). */
  | ({
      readonly type: "set-publication";
      /** The proposer found no public ACL in the subfolder that it unpublishes, which therefore needs no epoch. */
      readonly hasNoAcls?: true | undefined;
      /** Sets or removes `Folder.policy` in the same step. */
      readonly bucketPolicy?: string | null | undefined;
    } & FolderRequest &
      PublicationChange)
  | ({
      readonly type: "deposit";
      /**
       * The blob created for this command; no other deposit refers to it. Undefined if the coordinator has only a
       * digest and is checking whether the file already has identical bytes.
       */
      readonly blobId: BlobId | undefined;
      readonly sizeBytes: number;
      readonly sha256: Sha256;
      /** Set if the blob is encrypted. The digests in `attributes` are then hidden too. */
      readonly seal?: Seal | undefined;
      /** If undefined, an existing file keeps its type and a new file gets `application/octet-stream`. */
      readonly contentType: string | undefined;
      /** If undefined, an existing file keeps its replica count and a new file gets `defaultReplicas`. */
      readonly replicas: ReplicaCount | undefined;
      readonly defaultReplicas: ReplicaCount;
      readonly copies: readonly Copy[];
      /** Candidate nodes, in order of preference, for the replicas that `copies` does not cover. */
      readonly ranking: readonly NodeId[];
      readonly preconditions: Preconditions;
      /**
       * The file's existing blob with the same bytes. The new copies replace that blob because it may be damaged. This
       * is unrelated to `FileRecord.renewedAt`, which resets a file's age.
       */
      readonly renews?: BlobId | undefined;
      /** Replaces the file's attributes. If omitted, the attributes are kept only if the bytes are the same. */
      readonly attributes?: FileAttributes | undefined;
      /** Gives even identical bytes a new version and time, as S3 requires. */
      readonly isNewVersion?: true | undefined;
      /**
       * The S3 multipart upload that this deposit completes or adds a part to. The deposit is refused if the upload has
       * already ended, because its object may have been replaced since.
       */
      readonly completes?: CompletedUpload | undefined;
      /** How the bytes came, if not as the body of a request. It only selects the name of the event. */
      readonly via?: "copy" | "form" | undefined;
      /** The deposit is refused if a file has the name. */
      readonly isAddOnly?: true | undefined;
      /** A token narrowed the key behind `provenBy`, so that key counts as a restricted one. */
      readonly isLimited?: true | undefined;
      /** Read as "preserves noncurrent versions": the deposit is refused if it needs an eviction to make space. */
      readonly keepsNoncurrent?: true | undefined;
      /** The deposit copies an earlier version back. It always creates a new version and never destroys one. */
      readonly isRevert?: true | undefined;
      /** The log entry as of which a public ACL in `attributes` was asked for, or was found valid on a copy's source. */
      readonly aclAsOf?: LogIndex | undefined;
      /** The version from which a copy inherits its public ACL. That version must still have it, and be current unless this is a revert. */
      readonly aclOf?: BlobId | undefined;
      /** The version comes from another store, and keeps its id and time (`versions/imported-entries.ts`). */
      readonly imported?: Imported | undefined;
      /** The dates that the file had in a recovery point (`apply/restored-files.ts`). */
      readonly dates?: FileDates | undefined;
      /** The blob's bytes were read from there and authenticated, so they need no upload. */
      readonly savedCopy?: SavedCopy | undefined;
      /** The request had no credentials. Otherwise a command without `provenBy` is the cluster's own. */
      readonly isAnonymous?: true | undefined;
    } & FileRequest &
      DavRequest)
  | ({
      readonly type: "edit";
      readonly replicas: ReplicaCount | undefined;
      readonly contentType: string | undefined;
      readonly ranking: readonly NodeId[];
      /** Evaluated against the record's tag `"v<version>"`. */
      readonly preconditions: Preconditions;
      /** Each given attribute replaces the existing value; an empty value removes the attribute. */
      readonly attributes?: FileAttributes | undefined;
      /** Gives even an unchanged file a new version and time, as S3 requires. */
      readonly isNewVersion?: true | undefined;
      /** Moves the file to this name, replacing any file that exists there. */
      readonly newName?: FileName | undefined;
      /** The edit is refused if a file exists under the new name. */
      readonly noOverwrite?: true | undefined;
      /** With `noOverwrite`: a file whose version is not above this one may be replaced all the same. */
      readonly overwritesUpTo?: LogIndex | undefined;
      /** As in a deposit. */
      readonly isLimited?: true | undefined;
      /** The move may not evict or replace any noncurrent version. */
      readonly keepsNoncurrent?: true | undefined;
      /**
       * Level 3 only. The blob of the file under the new name, which is permanently replaced. The edit is refused if
       * that file has a different blob.
       */
      readonly replaces?: BlobId | undefined;
      /**
       * Level 3 only. The last log entry that the proposer has seen. The edit is refused if the new name got a version
       * after that entry which is now noncurrent.
       */
      readonly seen?: LogIndex | undefined;
      /**
       * Level 3 only. Marks a noncurrent version as replaced instead of removed, so S3 stops showing a delete marker
       * after it.
       */
      readonly countsAs?: "replaced" | undefined;
      /** The requester may shorten a retention in `governance` mode (`locks.ts`). */
      readonly bypassesGovernance?: true | undefined;
      /** The replica count for a move or a reset in a folder that has no rule for it. */
      readonly defaultReplicas?: ReplicaCount | undefined;
      /**
       * A new blob with the same bytes, for the new name. Needed to move a version that must stay in the history of its
       * old name.
       */
      readonly copy?: (BlobInfo & { readonly copies: readonly Copy[] }) | undefined;
      /** The replica count comes from a folder rule. It is ignored if the file has an explicitly requested count. */
      readonly isByRule?: true | undefined;
      /** The file drops its explicit count, and gets that of its folder's rule or else `defaultReplicas`. */
      readonly resetsCount?: true | undefined;
    } & FileRequest &
      DavRequest)
  | ({
      readonly type: "remove";
      readonly preconditions: Preconditions;
      /** Set for expiry by age. The removal is refused if the file was changed or deposited again after this time. */
      readonly agesFrom?: WallMs | undefined;
      /** The file is destroyed instead of becoming a noncurrent version. */
      readonly isPermanent?: true | undefined;
      /** The removal is refused if the file has a different blob. */
      readonly blobId?: BlobId | undefined;
      /** As in `edit`. */
      readonly bypassesGovernance?: true | undefined;
      /**
       * S3's delete semantics: in a bucket with versioning, a delete marker is added even if the file does not exist.
       */
      readonly allowsMissing?: true | undefined;
      /** Keeps the noncurrent `null` version. */
      readonly keepsNoncurrent?: true | undefined;
      /** The removal is refused unless the file is kept as a noncurrent version. */
      readonly isRevert?: true | undefined;
      /** The cluster needs the space. The removal is refused unless the version is in the undo history. */
      readonly isEviction?: true | undefined;
      /** The removal is refused unless the period of this noncurrent version or multipart upload has ended. */
      readonly isExpiry?: true | undefined;
      /** With `isExpiry`: newer entries of the name, for a rule that keeps only the newest (`versions/newer-entries.ts`). */
      readonly newer?: readonly EntryRef[] | undefined;
      /** As in `deposit`, for the delete marker. */
      readonly imported?: Imported | undefined;
      /** As in `deposit`. */
      readonly isAnonymous?: true | undefined;
    } & FileRequest &
      DavRequest)
  /**
   * Makes the version with this blob the current file of `name`. The file that it replaces is kept as a noncurrent
   * version.
   */
  | ({
      readonly type: "restore";
      readonly blobId: BlobId;
      readonly ranking: readonly NodeId[];
      readonly defaultReplicas: ReplicaCount;
      /** The version may come from any name with this prefix. If omitted, it must come from the history of `name`. */
      readonly within?: string | undefined;
      /** The restore is refused if the name's current file was written after this log entry. */
      readonly seen?: LogIndex | undefined;
    } & FileRequest)
  /** Permanently removes a version, a delete marker or a move from the history of `name`. */
  | ({
      readonly type: "remove-entry";
      readonly entry: EntryRef;
      /** The next older entry that S3 lists. It becomes the latest if `entry` is the latest. */
      readonly next?: EntryRef | undefined;
      /** `entry` was the latest when the proposer read the history. */
      readonly wasLatest?: true | undefined;
      /** As in `edit`. */
      readonly bypassesGovernance?: true | undefined;
    } & FileRequest)
  /** Creates a bucket. Changes nothing if the bucket already has settings. */
  | ({
      readonly type: "create-bucket";
      readonly at: WallMs;
      readonly settings?: BucketSettings | undefined;
      /** Enables versioning and object lock. */
      readonly hasLocks?: true | undefined;
      /** The public name under which anyone may list the bucket, as S3's `public-read` ACL allows. */
      readonly listedAs?: PublicName | undefined;
      /** The rules of the folders of a bucket that returns from a recovery point. */
      readonly rules?: readonly FolderRules[] | undefined;
      /** Such a bucket's `Folder.policy`. It publishes nothing. */
      readonly policy?: string | undefined;
    } & FolderRequest)
  | ({
      readonly type: "set-bucket";
      readonly change: BucketChange;
      readonly at: WallMs;
      /** The change is refused unless this is the `subscriptionsDigest` of the bucket. */
      readonly seenSubscriptions?: Sha256 | undefined;
    } & FolderRequest)
  /** Replaces the rules of all folders in a bucket, if they still match the digest `seen` that the proposer read. */
  | ({
      readonly type: "set-bucket-rules";
      readonly at: WallMs;
      readonly seen: Sha256;
      readonly rules: readonly FolderRules[];
      /** The request puts or deletes the lifecycle configuration, and so names the periods in it. */
      readonly isLifecycle?: true | undefined;
      /** An administrator confirms the remote rules that this command changes. */
      readonly confirmsOptOut?: true | undefined;
      /** As in `set-rules`. */
      readonly acceptsEarlierExpiry?: true | undefined;
    } & FolderRequest)
  /** Removes the rows of a bucket and of its folders; see `apply/decide-folders.ts` for `emptyAt`. */
  | ({
      readonly type: "delete-bucket";
      readonly at: WallMs;
      readonly emptyAt?: LogIndex | undefined;
    } & FolderRequest)
  /**
   * One migration step (`apply/migrate.ts`): migrates the client's settings, the marker files of these buckets, and
   * these noncurrent versions.
   */
  | {
      readonly type: "migrate";
      readonly clientId: ClientId;
      readonly buckets: readonly string[];
      /** `isNewest` means that S3 lists no newer noncurrent version of the same name. */
      readonly versions: readonly { readonly name: FileName; readonly isNewest: boolean }[];
    }
  | { readonly type: "finish-migration" }
  /** One step of the count that became due at `since`: the next files that it lacks (`apply/decide-count-files.ts`). */
  | {
      readonly type: "count-files";
      readonly since: LogIndex;
      readonly files: readonly { readonly clientId: ClientId; readonly name: FileName }[];
      readonly isLast: boolean;
    }
  /** Uses up an invitation, and assigns the joining machine a node id. */
  | ({ readonly type: "use-invitation"; readonly at: WallMs } & InvitationUse)
  /**
   * Changes many files in one log entry. A refused command does not affect the others. No two commands change the same
   * name.
   */
  | { readonly type: "batch"; readonly commands: readonly FileCommand[]; readonly storesResponse?: true | undefined }
  | {
      /** A node's reports about its own replicas. Each report that does not fit the current rows is ignored. */
      readonly type: "report-replicas";
      readonly node: NodeId;
      readonly membershipEpoch: LogIndex;
      /**
       * A sequence number that grows with every report of this incarnation, also across restarts. A report that is not
       * above the last accepted one is stale.
       */
      readonly position: number;
      readonly reports: readonly ReplicaReport[];
    }
  | {
      readonly type: "collection-fence";
      readonly node: NodeId;
      readonly membershipEpoch: LogIndex;
      readonly upTo: WriteSequence;
    }
  | { readonly type: "add-member"; readonly member: MemberInfo; readonly storesResponse?: true | undefined }
  | {
      readonly type: "remove-member";
      readonly node: NodeId;
      /** Further nodes that leave in the same step, so that none of them receives the replicas of another. */
      readonly others?: readonly NodeId[] | undefined;
      /** Accepts the loss of replicas that may exist only on these nodes. */
      readonly acceptLoss: boolean;
      readonly storesResponse?: true | undefined;
    }
  | {
      /** Starts or cancels a drain, which recreates the node's replicas on other nodes so that it can be removed. */
      readonly type: "drain-member";
      readonly node: NodeId;
      readonly membershipEpoch: LogIndex;
      readonly cancel: boolean;
      readonly storesResponse?: true | undefined;
    }
  | ({
      /** Changes a member's role, zone or machine. */
      readonly type: "set-member";
      readonly node: NodeId;
      readonly membershipEpoch: LogIndex;
      readonly storesResponse?: true | undefined;
    } & MemberSettings)
  /** Records that the leader has received nothing from this node for a long time, or that the node is back. */
  | { readonly type: "note-away"; readonly node: NodeId; readonly membershipEpoch: LogIndex; readonly away: boolean }
  /** Assigns additional holders to files, when a node must be replaced or there were too few nodes before. */
  | { readonly type: "reassign-replicas"; readonly files: readonly Reassignment[] }
  /** Raises default replica counts that were capped at the number of nodes. */
  | {
      readonly type: "raise-counts";
      readonly files: readonly Pick<Reassignment, "blobId" | "ranking">[];
      readonly at: WallMs;
      /** Stands in for `cappedFrom` in records from before level 4. */
      readonly assumedDefault?: ReplicaCount | undefined;
    }
  /** Rebalances the disks: each file moves one replica to another node. */
  | { readonly type: "move-replicas"; readonly files: readonly ReplicaMove[] }
  /** Removes the pending deletions of a leaving node that does not respond. */
  | {
      readonly type: "forget-replicas";
      readonly node: NodeId;
      readonly membershipEpoch: LogIndex;
      readonly blobIds: readonly BlobId[];
    }
  /** Changes the store's settings. Omitted ones are kept. */
  | ({
      readonly type: "set-store";
      readonly storesResponse?: true | undefined;
      /** A node's configuration asks for it at each start, so it does not count as somebody's change. */
      readonly isByConfig?: true | undefined;
    } & StoreSettingsChange)
  /** Replaces the row of the encryption keys. Refused unless `revision` follows the stored one. */
  | ({ readonly type: "set-cluster-keys" } & ClusterKeysRow)
  /** Starts or stops the encryption of existing plain files (`apply/decide-encrypt.ts`). */
  | { readonly type: "request-encryption"; readonly isRunning: boolean }
  /** The result of a pass over the plain files. */
  | ({ readonly type: "note-encryption" } & EncryptionRun)
  /** Replaces the plain blob `plainId` with an encrypted one, whose copies have been verified. */
  | {
      readonly type: "encrypt-blob";
      readonly plainId: BlobId;
      readonly blobId: BlobId;
      readonly sizeBytes: number;
      readonly sha256: Sha256;
      readonly seal: Seal;
      readonly copies: readonly Copy[];
      readonly ranking: readonly NodeId[];
      /** The version of the record from which `digests` were taken. */
      readonly version: Version;
      /** The record's ETag and checksums, hidden with the key. */
      readonly digests?: FileAttributes | undefined;
    }
  /** Raises the cluster to this level (`level.ts`). Ignored if the cluster has already reached it. */
  | { readonly type: "raise-level"; readonly level: number }
  /**
   * Ends the membership of a leaving node. Proposed once the node has no replica rows left; leaving nodes never get new
   * ones.
   */
  | { readonly type: "forget-member"; readonly node: NodeId; readonly membershipEpoch: LogIndex };

/** A command that changes a single file. Only these commands may be part of a batch. */
export type FileCommand = CommandOf<"deposit" | "edit" | "remove" | "restore" | "remove-entry">;

export type CommandOf<Type extends Command["type"]> = Extract<Command, { readonly type: Type }>;

export type FolderCommand = CommandOf<
  "set-rules" | "set-publication" | "set-bucket" | "set-bucket-rules" | "create-bucket" | "delete-bucket"
>;

/** A file that needs new holders. Ignored if the file's blob has changed since the proposal. */
export interface Reassignment {
  readonly clientId: ClientId;
  readonly name: FileName;
  readonly blobId: BlobId;
  /** Candidate nodes, in order of preference, for replicas that have no holder. */
  readonly ranking: readonly NodeId[];
}

/**
 * A replica that moves between nodes. Ignored if the file lacks replicas or its blob has changed since the proposal.
 */
export interface ReplicaMove {
  readonly clientId: ClientId;
  readonly name: FileName;
  readonly blobId: BlobId;
  readonly from: NodeId;
  readonly to: NodeId;
}

export type ReplicaReport =
  | { readonly type: "made"; readonly blobId: BlobId; readonly writeSequence: WriteSequence }
  | { readonly type: "lost"; readonly blobId: BlobId } // damaged or gone: the row changes from present to missing
  | { readonly type: "dropped"; readonly blobId: BlobId }; // the pending deletion is done: the row may be removed

/**
 * A command as it is proposed to the leader. A retry has the same `id`. `basis` is the proposer's applied index at the
 * first attempt.
 */
export interface Proposal {
  readonly id: CommandId;
  readonly basis: LogIndex;
  readonly command: Command;
}
