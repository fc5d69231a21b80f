/** The `RemoteOperations` interface, with its requests and results. */

import type { ClientId } from "../../base/ids.ts";
import type { RemoteId, RemoteRecord, RemoteSettings } from "../../catalog/model/remote-types.ts";
import type { FilesAtStake } from "../../maintenance/health/risk-counter.ts";
import type { PrunedPage, PruneRequest } from "../../maintenance/remote/prune.ts";
import type { Deletion, RemoteCredentials } from "../../remote/types.ts";
import type { MembershipContext } from "../request/propose-once.ts";

export type RemoteName = Pick<RemoteRecord, "id" | "name" | "state">;
export type RemotePlace = Pick<RemoteRecord, "url" | "bucket" | "prefix">;
export type SettingsChange = Partial<RemoteSettings>;

export interface ConnectionChange extends Pick<RemoteRecord, "addressing"> {
  readonly region?: string | undefined;
  /** An empty string stands for the system's authorities. */
  readonly caCertificate?: string | undefined;
}

export interface NewRemote extends RemotePlace, ConnectionChange {
  readonly name: string;
  readonly isBackup?: true | undefined;
  readonly credentials: RemoteCredentials;
  readonly settings?: SettingsChange;
}

export interface RemoteChange extends ConnectionChange {
  readonly address?: RemotePlace | undefined;
  readonly credentials?: RemoteCredentials | undefined;
  readonly rotateKey?: true | undefined;
  readonly takeOver?: true | undefined;
  /** Accepts an address that lacks some objects. */
  readonly acceptLoss?: true | undefined;
  readonly settings?: SettingsChange;
}

export interface RemoteSummary {
  readonly record: RemoteRecord;
  /** Files and versions that have a replica there, and those that wait for their upload. */
  readonly stored: FilesAtStake;
  readonly pending: FilesAtStake;
  /** Whether a removal leaves objects there: another cluster owns them, they are unknown, or an unknown backup may need them. */
  readonly leavesObjects: boolean;
}

export interface KeyRotation {
  readonly recoveryKey: string;
  /** Set if the remote's `owner` object is still sealed under the previous key. */
  readonly needsOldKey?: true;
}

export interface RemovalRequest extends MembershipContext {
  readonly isDryRun?: boolean;
  readonly acceptLoss?: boolean;
}

/** The state after a request to remove a remote, and the remote's contents before it. */
export interface Removal {
  readonly name: string;
  readonly state: RemoteRecord["state"] | "removed";
  readonly backup?: true;
  readonly stored: FilesAtStake;
  readonly onlyThere: FilesAtStake;
  /** The most space that the nodes need to take the replicas back, and the space that they have. */
  readonly neededBytes: number;
  readonly freeBytes: number;
  readonly leavesObjects?: boolean;
  readonly ruleCount: number;
  /** The first of the folders whose rule names the remote. */
  readonly rules: readonly { readonly clientId: ClientId; readonly folder: string }[];
}

export interface VerifiedPage extends FilesAtStake {
  readonly damagedFiles: number;
  readonly backups: number;
  readonly damagedBackups: number;
  readonly next: string | undefined;
}

/**
 * All but the first two are for operators, and pass the read barrier. Names ignore case. Operations throw
 * `remote-unknown` for a wrong name, and `remote-unusable` if the store fails.
 */
export interface RemoteOperations {
  /** The remotes that a rule or a storage class can name, which the backup is not. */
  names(): readonly RemoteName[];
  /** Returns the value of a folder's rule for a name, or for `none`. */
  resolve(name: string): RemoteId | "none";
  list(): Promise<readonly RemoteSummary[]>;
  /** A retry with the same idempotency key returns the recovery key again. @throws `name-taken`, `node-mismatch` */
  add(
    remote: NewRemote,
    context?: MembershipContext,
  ): Promise<RemoteSummary & Deletion & { readonly recoveryKey: string }>;
  set(
    name: string,
    change: RemoteChange,
    context?: MembershipContext,
  ): Promise<RemoteSummary & { readonly rotation?: KeyRotation; readonly keptBackups?: number | undefined }>;
  /** Starts to drain the remote, or gives it up. The leader does the rest. @throws `node-mismatch` */
  remove(name: string, request?: RemovalRequest): Promise<Removal>;
  cancelRemoval(name: string, context?: MembershipContext): Promise<RemoteSummary>;
  /** Checks the replicas after the cursor `after`, for a few seconds. */
  verify(name: string, after: string | undefined, signal: AbortSignal): Promise<VerifiedPage>;
  /** Deletes a page of what the catalog does not know. */
  prune(name: string, request: PruneRequest): Promise<PrunedPage>;
  backUp(
    name: string,
    signal: AbortSignal,
  ): Promise<{ readonly name: string; readonly at: number; readonly sizeBytes: number }>;
}

/** What a restore from a remote would bring back. `client/remote-status-wire.ts` describes the fields. */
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
  readonly needsEncryptionKey?: true;
  readonly missing: Readonly<Record<"excluded" | "waiting" | "unavailable" | "versions", number>>;
}
