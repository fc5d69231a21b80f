/** The `RemoteOperations` interface, with its requests and results. */

import type { ClientId } from "../../base/ids.ts";
import type { MirrorSettings, RemoteId, RemoteRecord, RemoteSettings } from "../../catalog/model/remote-types.ts";
import type { FinishedBackup } from "../../catalog/remotes/backups.ts";
import type { FoundMirror } from "../../catalog/remotes/mirrors.ts";
import type { FilesAtStake } from "../../maintenance/health/risk-counter.ts";
import type { PrunedPage, PruneRequest } from "../../maintenance/remote/prune.ts";
import type { VerifiedPage } from "../../maintenance/remote/verify-remote.ts";
import type { KeepReason } from "../../maintenance/remote-backup/retention.ts";
import type { Deletion, RemoteCredentials } from "../../remote/types.ts";
import type { Consequence } from "../request/consent.ts";
import type { MembershipContext } from "../request/propose-once.ts";
import type { History } from "./remote-status.ts";

export type RemoteName = Pick<RemoteRecord, "id" | "name" | "state">;
export type RemotePlace = Pick<RemoteRecord, "url" | "bucket" | "prefix">;
export type SettingsChange = Partial<RemoteSettings & MirrorSettings>;

/** The backup, cold storage or a mirror. For a mirror, `record` presents it as a remote that holds no files. */
export type Store = { readonly record: RemoteRecord } & (FoundMirror | Partial<Record<keyof FoundMirror, undefined>>);

export interface StoreContext extends MembershipContext {
  /** Set by the routes for mirrors. The name then matches only a mirror, and retries have other fingerprints. */
  readonly onlyMirrors?: true;
}

export interface ConnectionChange extends Pick<RemoteRecord, "addressing"> {
  readonly region?: string | undefined;
  /** An empty string stands for the system's authorities. */
  readonly caCertificate?: string | undefined;
}

export interface NewRemote extends RemotePlace, ConnectionChange {
  readonly name: string;
  readonly isBackup?: true | undefined;
  /** Needs `isBackup`. */
  readonly isStandby?: true;
  /** True needs `isBackup`. Default: true for a backup. */
  readonly isProtected?: boolean;
  readonly credentials: RemoteCredentials;
  readonly historyMs?: number;
  readonly settings?: SettingsChange;
}

export interface RemoteChange extends ConnectionChange {
  readonly address?: RemotePlace | undefined;
  readonly credentials?: RemoteCredentials | undefined;
  readonly rotateKey?: true | undefined;
  readonly takeOver?: true | undefined;
  /** Accepts an address that lacks some objects. */
  readonly acceptLoss?: true | undefined;
  readonly isStandby?: boolean;
  /** False takes effect after seven days. True also cancels whatever waits. */
  readonly isProtected?: boolean;
  /** Starts or cancels a hand-over. */
  readonly isHandingOver?: boolean;
  readonly acknowledgesLoss?: true;
  readonly historyMs?: number;
  readonly settings?: SettingsChange;
}

export type RemoteSummary = Store & {
  /** Files and versions that have a replica there, and those that wait for their upload. */
  readonly stored: FilesAtStake;
  readonly pending: FilesAtStake;
  readonly history: History | undefined;
  /** Whether a removal leaves objects there: another cluster owns them, they are unknown, or a backup may need them. */
  readonly leavesObjects: boolean;
};

export type AddedStore = RemoteSummary & Deletion & { readonly sharesDisk: boolean };

export interface KeyRotation {
  readonly recoveryKey: string;
  /** Set if the remote's `owner` object is still sealed under the previous key. */
  readonly needsOldKey?: true;
}

export interface RemovalRequest extends StoreContext {
  readonly isDryRun?: boolean;
  readonly acceptLoss?: boolean;
  /** Also deletes the objects and backups on the store. By default they stay there. */
  readonly deletesObjects?: boolean;
}

/** The state after a request to remove a remote, and the remote's contents before it. */
export interface Removal {
  readonly name: string;
  readonly state: RemoteRecord["state"] | "removed";
  readonly backup?: true;
  readonly mirrorOf?: string;
  readonly stored: FilesAtStake;
  readonly onlyThere: FilesAtStake;
  /** The most space that the nodes need to take the replicas back, and the space that they have. */
  readonly neededBytes: number;
  readonly freeBytes: number;
  /** The nodes have no room for the files that only the remote holds, so the removal is refused. */
  readonly lacksSpace?: true;
  readonly leavesObjects?: boolean;
  /** The cluster only stops using the store, and deletes nothing on it. */
  readonly detaches?: true;
  /** The removal is refused while it has these, and accepting loss forgets them too. */
  readonly mirrors?: string[];
  readonly history?: History | undefined;
  /** The backups there, and the other remotes whose backups may need its files. */
  readonly backups?: number;
  readonly dependentRemotes?: string[];
  readonly ruleCount: number;
  /** The first of the folders whose rule names the remote. */
  readonly rules: readonly { readonly clientId: ClientId; readonly folder: string }[];
  readonly consequences: readonly Consequence[];
}

/** Settings to preview. The remote's own take the place of those that are undefined. */
export interface Retention {
  readonly historyMs?: number | undefined;
  readonly keepBackups?: number | undefined;
  readonly backupEveryMs?: number | undefined;
  /** Stands for its interval, unless that is given. */
  readonly isStandby?: boolean | undefined;
}

/** A recovery point on a remote that the catalog lacks. */
export type UnknownPoint = Pick<FinishedBackup, "id" | "at">;

export interface BackupList {
  readonly name: string;
  /** From oldest to newest. */
  readonly backups: readonly FinishedBackup[];
  /** The backup that a restore takes. */
  readonly defaultId: string | undefined;
  /** Why each stays, by its id. */
  readonly reasons?: ReadonlyMap<string, readonly KeepReason[]>;
  /** The backups that the previewed settings would remove. */
  readonly expiringIds?: readonly string[];
}

/** Has either `ids` or `beforeMs`. */
export interface ForgetRequest {
  readonly ids: readonly string[] | undefined;
  readonly beforeMs: number | undefined;
  readonly isDryRun: boolean;
  readonly signal: AbortSignal;
}

export type { VerifiedPage };

export interface PromotionRequest extends MembershipContext {
  readonly isStandby?: boolean;
  /** Switches at once, without what the mirror has not copied yet. For a backup that is gone for good. */
  readonly acceptLoss?: boolean;
}

/** The operations of the routes for mirrors. Those from `RemoteOperations` find only mirrors here. */
interface MirrorOperations extends Pick<RemoteOperations, "list" | "set" | "remove" | "cancel"> {
  /** @throws `name-taken`, `node-mismatch`, `precondition-failed` */
  add(mirror: NewRemote, context?: MembershipContext): Promise<AddedStore>;
  /** Returns the mirror until the leader has switched, and then undefined. It can be repeated. */
  promote(name: string, request?: PromotionRequest): Promise<FoundMirror | undefined>;
}

/**
 * All operations but `names` and `resolve` are for operators, and pass the read barrier. Names ignore case. A mirror's
 * name is accepted too, except by `resolve`, `forget` and `backUp`. Operations throw `remote-unknown` for a wrong name,
 * and `remote-unusable` if the store fails.
 */
export interface RemoteOperations {
  /** The remotes that a rule or a storage class can name, which the backup is not. */
  names(): readonly RemoteName[];
  /** Returns the value of a folder's rule for a name, or for `none`. */
  resolve(name: string): RemoteId | "none";
  list(): Promise<readonly RemoteSummary[]>;
  /** A machine that joins gets the cluster's secret. @throws `forbidden` for a password while a backup is protected */
  allowInvitation(context: MembershipContext): Promise<void>;
  readonly mirrors: MirrorOperations;
  /** A retry with the same idempotency key returns the recovery key again. @throws `name-taken`, `node-mismatch` */
  add(remote: NewRemote, context?: MembershipContext): Promise<AddedStore & { readonly recoveryKey: string }>;
  set(
    name: string,
    change: RemoteChange,
    context?: StoreContext,
  ): Promise<RemoteSummary & { readonly rotation?: KeyRotation; readonly keptBackups?: number | undefined }>;
  /** Starts to drain the remote, or gives it up. The leader does the rest. @throws `node-mismatch`, `not-enough-space` */
  remove(name: string, request?: RemovalRequest): Promise<Removal>;
  /** Cancels a removal, or a mirror's promotion. */
  cancel(name: string, context?: StoreContext): Promise<RemoteSummary>;
  /** Checks the replicas after the cursor `after`, for a few seconds. */
  verify(name: string, after: string | undefined, signal: AbortSignal): Promise<VerifiedPage>;
  /** Deletes a page of what the catalog does not know. */
  prune(name: string, request: PruneRequest & MembershipContext): Promise<PrunedPage>;
  backups(name: string, retention: Retention): Promise<BackupList>;
  /** @throws `remote-unusable` */
  unknownPoints(name: string, signal: AbortSignal): Promise<readonly UnknownPoint[]>;
  /** Returns the backups that it has removed. @throws `precondition-failed` */
  forget(name: string, request: ForgetRequest): Promise<BackupList>;
  /** `sizeBytes` is what this backup has added to the remote. */
  backUp(name: string, signal: AbortSignal): Promise<FinishedBackup & { readonly name: string }>;
}

/** What a restore from a remote would bring back. `client/wire/remote-status.ts` describes the fields. */
export interface BackupStatus {
  readonly state: "none" | "empty" | "partial" | "complete";
  readonly until?: number;
  readonly remote?: string;
  readonly reason?:
    | "no-remote"
    | "pending"
    | "damaged"
    | "foreign"
    | "refused"
    | "draining"
    | "unreachable"
    | "overdue"
    | undefined;
  readonly files: number;
  readonly sharesDisk?: true;
  readonly needsEncryptionKey?: true;
  readonly missing: Readonly<Record<"excluded" | "waiting" | "unavailable" | "versions", number>>;
}
