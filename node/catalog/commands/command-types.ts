import type { BlobId, ClientId, CommandId, LogIndex, NodeId, ReplicaCount, Sha256, Staged } from "../../base/ids.ts";
import type { BucketChange, BucketSettings } from "../folders/folder.ts";
import type { FileName, PublicName } from "../model/names.ts";
import type { SecretFingerprint } from "../model/secret-fingerprint.ts";
import type { BlobInfo, FileAttributes, MemberInfo, WallMs } from "../model/types.ts";
import type { AccessKey, KeyId } from "../tables/access-keys.ts";
import type { PublicationChange } from "../tables/publications.ts";
import type { FolderRules, RulesChange } from "../tables/rules.ts";
import type { EntryRef } from "../versions/history-entries.ts";

/** A copy that a node has made durable. Each incarnation of a node numbers its copies from the start. */
export interface Copy {
  readonly node: NodeId;
  readonly life: LogIndex;
  readonly staged: Staged;
}

/** `If-Match` / `If-None-Match`, parsed: any existing file, or one whose tag is in the list. */
export type Match = { readonly type: "any" } | { readonly type: "tags"; readonly tags: readonly string[] };
export interface Preconditions {
  readonly ifMatch: Match | undefined;
  readonly ifNoneMatch: Match | undefined;
}

/**
 * An S3 upload in parts that a deposit completes, or adds a part to: the hidden file that represents it, and the bytes of the parts that are
 * removed next.
 */
export interface CompletedUpload {
  readonly name: FileName;
  readonly partsBytes: number;
}

/** That a key, or a client by its own secret, has asked for something. */
export interface KeyUse {
  readonly keyId: KeyId;
  readonly at: WallMs;
}

interface BucketCommandBase {
  readonly clientId: ClientId;
  /** The bucket, with its `/`. */
  readonly folder: string;
  readonly storesResponse?: true | undefined;
  readonly provenBy?: SecretFingerprint | undefined;
}

/** The commands of the log. Doors rank the nodes; `decide` chooses from their lists, so that every node agrees. */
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
      /** The secret that the request was authenticated with, which may have been replaced since. */
      readonly provenBy?: SecretFingerprint | undefined;
    }
  /** Adds the sealed form of a secret that was registered without it; ignored if the secret was replaced meanwhile. */
  | {
      readonly type: "seal-secret";
      readonly clientId: ClientId;
      readonly secretHash: Sha256;
      readonly sealedSecret: Uint8Array;
    }
  /** Omitted terms stay; an empty label or a quota of 0 removes it. */
  | {
      readonly type: "edit-client";
      readonly clientId: ClientId;
      readonly label?: string | undefined;
      readonly quotaBytes?: number | undefined;
      readonly isDisabled?: boolean | undefined;
    }
  /** Gives the client a further key (`access-keys.ts`). */
  | ({ readonly type: "add-key"; readonly at: WallMs; readonly provenBy?: SecretFingerprint | undefined } & Omit<
      AccessKey,
      "createdAt" | "usedAt"
    >)
  | {
      readonly type: "remove-key";
      readonly clientId: ClientId;
      readonly keyId: KeyId;
      readonly storesResponse?: true | undefined;
      readonly provenBy?: SecretFingerprint | undefined;
    }
  /** Refused while the client has files. */
  | { readonly type: "remove-client"; readonly clientId: ClientId; readonly at: WallMs }
  /** What doors have gathered for a while. */
  | { readonly type: "note-uses"; readonly uses: readonly KeyUse[] }
  /** Changes the rules of a folder (`rules.ts`). */
  | ({
      readonly type: "set-rules";
      readonly clientId: ClientId;
      readonly folder: string;
      readonly storesResponse?: true | undefined;
      readonly provenBy?: SecretFingerprint | undefined;
      /** From level 4 on; left out for a new client, which has no history that could have gaps. */
      readonly at?: WallMs | undefined;
    } & RulesChange)
  /** Gives a client other rules, where it still has those that the door saw. */
  | {
      readonly type: "replace-rules";
      readonly clientId: ClientId;
      readonly seen: Sha256;
      readonly rules: readonly FolderRules[];
      readonly storesResponse?: true | undefined;
      readonly provenBy?: SecretFingerprint | undefined;
    }
  /** Changes what everyone may do in a folder (`publications.ts`). */
  | ({
      readonly type: "set-publication";
      readonly clientId: ClientId;
      readonly folder: string;
      readonly storesResponse?: true | undefined;
      readonly provenBy?: SecretFingerprint | undefined;
    } & PublicationChange)
  | {
      readonly type: "deposit";
      readonly clientId: ClientId;
      readonly name: FileName;
      /**
       * Made for this command: no other deposit names it. Undefined: the door has only a digest, and asks whether
       * the file has identical bytes already.
       */
      readonly blobId: BlobId | undefined;
      readonly sizeBytes: number;
      readonly sha256: Sha256;
      /** Undefined: the file's present type, `application/octet-stream` for a new one. */
      readonly contentType: string | undefined;
      /** Undefined: the file's present count, `defaultReplicas` for a new one. */
      readonly replicas: ReplicaCount | undefined;
      readonly defaultReplicas: ReplicaCount;
      readonly copies: readonly Copy[];
      /** Nodes by preference for replicas that no copy covers. */
      readonly ranking: readonly NodeId[];
      readonly preconditions: Preconditions;
      readonly at: WallMs;
      /** The file's blob with the same bytes, which the new copies replace because it may be damaged. */
      readonly renews?: BlobId | undefined;
      /** Replace the file's attributes. Left out: those stay if the bytes do, and are removed with them. */
      readonly attributes?: FileAttributes | undefined;
      /** Gives even identical bytes a new version and time, as S3 requires. */
      readonly isNewVersion?: true | undefined;
      /** Refused once that upload has ended: its object may have been replaced since. */
      readonly completes?: CompletedUpload | undefined;
      /** Refused where former versions would have to make room for it. */
      readonly sparesFormer?: true | undefined;
      /** Where the nodes' clocks disagree: the earlier time, by which locks and ages are judged. `at` is the later one then. */
      readonly expiryAt?: WallMs | undefined;
      /** It copies a version back: it is a new version in any case, and destroys none. */
      readonly isRevert?: true | undefined;
      /** Keeps the answer for a repeated request, as long as the command is known (`stored-responses.ts`). */
      readonly storesResponse?: true | undefined;
      readonly provenBy?: SecretFingerprint | undefined;
    }
  | {
      readonly type: "edit";
      readonly clientId: ClientId;
      readonly name: FileName;
      readonly replicas: ReplicaCount | undefined;
      readonly contentType: string | undefined;
      readonly ranking: readonly NodeId[];
      /** Against the record's tag `"v<version>"`. */
      readonly preconditions: Preconditions;
      readonly at: WallMs;
      /** Each named attribute replaces the former one; an empty one removes it. */
      readonly attributes?: FileAttributes | undefined;
      /** Gives even a file that stays as it is a new version and time, as S3 requires. */
      readonly isNewVersion?: true | undefined;
      readonly storesResponse?: true | undefined;
      readonly provenBy?: SecretFingerprint | undefined;
      /** The file moves there, in the place of one that stands there. */
      readonly newName?: FileName | undefined;
      /** Refused where a file stands under the new name. */
      readonly noOverwrite?: true | undefined;
      /** This and the next two are for level 3 only. The blob of the file that is replaced for good; refused if it is another. */
      readonly replaces?: BlobId | undefined;
      /** The last entry that is known of. Refused where the new name had another file since that is a former version by now. */
      readonly seen?: LogIndex | undefined;
      /** How S3 sees a former version from now on: without the delete marker behind it. */
      readonly countsAs?: "replaced" | undefined;
      /** Who asks may shorten a retention of the mode `governance` (`locks.ts`). */
      readonly bypassesGovernance?: true | undefined;
      /** For a move into a folder without a rule for the count. */
      readonly defaultReplicas?: ReplicaCount | undefined;
      /** For a move of a version that stays in the history of its name: the same bytes as a new blob, for the new name. */
      readonly copy?: (BlobInfo & { readonly copies: readonly Copy[] }) | undefined;
      /** The count is that of a rule, and is ignored where one was asked for. */
      readonly isByRule?: true | undefined;
      /** As in `deposit`. */
      readonly expiryAt?: WallMs | undefined;
    }
  | {
      readonly type: "remove";
      readonly clientId: ClientId;
      readonly name: FileName;
      readonly preconditions: Preconditions;
      readonly at: WallMs;
      readonly storesResponse?: true | undefined;
      readonly provenBy?: SecretFingerprint | undefined;
      /** Refused where the file has changed since, or its bytes were deposited again. */
      readonly agesFrom?: WallMs | undefined;
      /** It becomes no former version. */
      readonly isPermanent?: true | undefined;
      /** Refused where the file has another blob. */
      readonly blobId?: BlobId | undefined;
      /** As in `edit`. */
      readonly bypassesGovernance?: true | undefined;
      /** As S3 deletes: in a bucket with versioning it leaves a delete marker also where there is no file. */
      readonly allowsMissing?: true | undefined;
      /** The version `null` stays. */
      readonly sparesFormer?: true | undefined;
      /** Refused unless the file is kept as a version. */
      readonly isRevert?: true | undefined;
      /** The cluster needs the space: refused for anything but the undo history. */
      readonly isEviction?: true | undefined;
      /** As in `deposit`. */
      readonly expiryAt?: WallMs | undefined;
    }
  /** Makes the version with this blob the current file of `name`; the file that it replaces is kept. */
  | {
      readonly type: "restore";
      readonly clientId: ClientId;
      readonly name: FileName;
      readonly blobId: BlobId;
      readonly ranking: readonly NodeId[];
      readonly defaultReplicas: ReplicaCount;
      readonly at: WallMs;
      /** The version may be taken from any name that begins with this; left out: only from the history of `name`. */
      readonly within?: string | undefined;
      /** Refused if the name has a file that arrived after this entry. */
      readonly seen?: LogIndex | undefined;
      readonly storesResponse?: true | undefined;
      readonly provenBy?: SecretFingerprint | undefined;
      readonly expiryAt?: WallMs | undefined;
    }
  /** Removes a version, a delete marker or a move from the history of `name`, for good. */
  | {
      readonly type: "remove-entry";
      readonly clientId: ClientId;
      readonly name: FileName;
      readonly entry: EntryRef;
      readonly at: WallMs;
      /** The entry that S3 lists before it, which takes its place if it is the latest. */
      readonly next?: EntryRef | undefined;
      /** It was the latest when the proposer read the history. */
      readonly wasLatest?: true | undefined;
      /** As in `edit`. */
      readonly bypassesGovernance?: true | undefined;
      readonly storesResponse?: true | undefined;
      readonly provenBy?: SecretFingerprint | undefined;
      readonly expiryAt?: WallMs | undefined;
    }
  /** Changes nothing if the bucket has settings already. */
  | ({
      readonly type: "create-bucket";
      readonly at: WallMs;
      readonly settings?: BucketSettings | undefined;
      /** With versioning and object lock. */
      readonly hasLocks?: true | undefined;
      /** Everyone may list it by this name, as S3's ACL `public-read` says. */
      readonly listedAs?: PublicName | undefined;
    } & BucketCommandBase)
  | ({ readonly type: "set-bucket"; readonly change: BucketChange; readonly at: WallMs } & BucketCommandBase)
  /** Replaces the rules of all folders in a bucket, if they are still those that the proposer saw. */
  | ({
      readonly type: "set-bucket-rules";
      readonly at: WallMs;
      readonly seen: Sha256;
      readonly rules: readonly FolderRules[];
    } & BucketCommandBase)
  /** Removes the rows of a bucket and of its folders; see `apply/decide-folders.ts` for `emptyAt`. */
  | ({
      readonly type: "delete-bucket";
      readonly at: WallMs;
      readonly emptyAt?: LogIndex | undefined;
    } & BucketCommandBase)
  /** A step of `apply/migrate.ts`: the client's settings, these buckets' marker files, and these noncurrent versions. */
  | {
      readonly type: "migrate";
      readonly clientId: ClientId;
      readonly buckets: readonly string[];
      /** `isNewest`: S3 lists no newer noncurrent version of its name. */
      readonly versions: readonly { readonly name: FileName; readonly isNewest: boolean }[];
    }
  | { readonly type: "finish-migration" }
  /** Changes of many files in one entry; a refused one stops no other. No name is in two of them. */
  | { readonly type: "batch"; readonly commands: readonly FileCommand[]; readonly storesResponse?: true | undefined }
  | {
      /** A node's report about its own replicas; those that do not fit the present rows are ignored, one by one. */
      readonly type: "report-replicas";
      readonly node: NodeId;
      readonly life: LogIndex;
      /** Grows with every report of this incarnation, across restarts too: a lower one than the last is stale. */
      readonly position: number;
      readonly reports: readonly ReplicaReport[];
    }
  | { readonly type: "collection-fence"; readonly node: NodeId; readonly life: LogIndex; readonly upTo: Staged }
  | { readonly type: "add-member"; readonly member: MemberInfo; readonly storesResponse?: true | undefined }
  | {
      readonly type: "remove-member";
      readonly node: NodeId;
      /** Gives up replicas that only this node may have. */
      readonly acceptLoss: boolean;
      readonly storesResponse?: true | undefined;
    }
  | {
      /** Has the node's replicas made on others, so that it can be removed; or cancels that. */
      readonly type: "drain-member";
      readonly node: NodeId;
      readonly life: LogIndex;
      readonly cancel: boolean;
      readonly storesResponse?: true | undefined;
    }
  /** The leader has not received anything from this node for long, or does again. */
  | { readonly type: "note-away"; readonly node: NodeId; readonly life: LogIndex; readonly away: boolean }
  /** Gives files further holders where a node has to be replaced, or nodes were lacking before. */
  | { readonly type: "reassign-replicas"; readonly files: readonly Reassignment[] }
  /** Evens out the disks: each file gets one holder instead of another. */
  | { readonly type: "move-replicas"; readonly files: readonly ReplicaMove[] }
  /** Removes the pending deletions of a leaving node that does not answer. */
  | {
      readonly type: "forget-replicas";
      readonly node: NodeId;
      readonly life: LogIndex;
      readonly blobIds: readonly BlobId[];
    }
  /** Raises the group to this level (`level.ts`); ignored if it has it already. */
  | { readonly type: "raise-level"; readonly level: number }
  /** Ends the membership of a leaving node. Proposed once it has no rows left; leaving nodes never get new ones. */
  | { readonly type: "forget-member"; readonly node: NodeId; readonly life: LogIndex };

/** What clients order of one file. */
export type FileCommand = CommandOf<"deposit" | "edit" | "remove" | "restore" | "remove-entry">;

export type CommandOf<Type extends Command["type"]> = Extract<Command, { readonly type: Type }>;

/** One file that needs other holders; ignored if it has other bytes meanwhile. */
export interface Reassignment {
  readonly clientId: ClientId;
  readonly name: FileName;
  readonly blobId: BlobId;
  /** Nodes by preference for replicas that have no holder. */
  readonly ranking: readonly NodeId[];
}

/** One replica that moves between nodes; ignored if the file lacks replicas, or has other bytes meanwhile. */
export interface ReplicaMove {
  readonly clientId: ClientId;
  readonly name: FileName;
  readonly blobId: BlobId;
  readonly from: NodeId;
  readonly to: NodeId;
}

export type ReplicaReport =
  | { readonly type: "made"; readonly blobId: BlobId; readonly staged: Staged }
  | { readonly type: "lost"; readonly blobId: BlobId } // damaged or gone: the row turns from present to missing
  | { readonly type: "dropped"; readonly blobId: BlobId }; // a row that was pending deletion may be forgotten

/** A command as it is proposed. A retry has the same `id`; `basis` is the proposer's applied index when it was first made. */
export interface Proposal {
  readonly id: CommandId;
  readonly basis: LogIndex;
  readonly command: Command;
}
