/**
 * The request and result types of the `Service` operations: the context that every write carries, and the results of
 * file operations.
 */

import type { OnAbort } from "../base/flow/semaphore.ts";
import type { NodeId, Version } from "../base/ids.ts";
import type { Preconditions } from "../catalog/commands/command-types.ts";
import type { FileName } from "../catalog/model/names.ts";
import type { DeleteMarker, DepositOutcome, FileRecord, Imported } from "../catalog/model/types.ts";
import type { Replication } from "../consensus/types.ts";
import type { FileKey } from "../encryption/file-key.ts";
import type { FileState } from "../maintenance/health/file-state.ts";
import type { Grant } from "./request/grant.ts";
import type { RequestIdempotency } from "./request/idempotency.ts";

/** What every write request carries besides its own arguments. */
export interface RequestContext {
  /**
   * Whether the client has disconnected, in which case it may have retried on another node. Omitted if nobody waits for
   * the response.
   */
  readonly isAborted?: (() => boolean) | undefined;
  /**
   * Registers a listener for the client's disconnect, and returns a function that removes it. Omitted like `isAborted`.
   */
  readonly onAbort?: OnAbort | undefined;
  /** Whether bytes from the client are waiting to be read. Omitted if unknown. */
  readonly hasUnreadBytes?: (() => boolean) | undefined;
  /** Set if the client may retry the request. Makes the request idempotent. */
  readonly idempotency?: RequestIdempotency | undefined;
  /** The log refuses the change if the secret behind this grant has been replaced. */
  readonly grant: Grant;
  /**
   * Set for one file of a request that changes many, such as an archive upload. The files share a log entry, and their
   * bytes go to the same nodes. This is unrelated to `DepositBatcher`, which groups the disk writes of small deposits.
   */
  readonly batch?: SharedProposer | undefined;
  /** Passes the read barrier; called only if needed. From `authenticateOptimistically`; omitted if already passed. */
  readonly confirm?: (() => Promise<void>) | undefined;
  /** Told if the request copies a file whose bytes must come from a remote. */
  readonly onRemoteRead?: OnRemoteRead | undefined;
}

/**
 * Called when a read turns to a remote, which may take many seconds to fail. The returned function is called, perhaps
 * repeatedly, when bytes arrive or the remote answers that it has lost them.
 */
export type OnRemoteRead = () => () => void;

export interface DepositResult {
  readonly outcome: DepositOutcome;
  readonly record: FileRecord;
}

export interface Retrieval {
  readonly record: FileRecord;
  /** The bytes `[start, end)` if this node has them in memory. The caller must not modify them. */
  readCached(range: { readonly start: number; readonly end: number }): Uint8Array | undefined;
  /**
   * Streams the verified bytes `[start, end)` from any replica, and fails over to another one on error. A chunk is
   * valid only until the iterator is advanced again.
   * @throws {DepositoError} during iteration, before the first chunk or later: `not-enough-nodes` if no replica is
   * readable at the moment, or the file was replaced and its bytes deleted; `file-lost` if no node has a replica. An
   * encrypted file is decrypted, and also has the errors of `requireKey`.
   */
  read(
    range: { readonly start: number; readonly end: number },
    signal: AbortSignal,
    onRemoteRead?: OnRemoteRead,
  ): AsyncIterable<Uint8Array>;
  /** Like `read`, but for a range of the blob as its holders have it. It decrypts nothing, and needs no key. */
  readonly readBlob: Retrieval["read"];
  /**
   * The same file, for a request that has a customer's key.
   * @throws as `requireKey` does, if the file is encrypted
   */
  withKey(customerKey: FileKey | undefined): Retrieval;
}

/** A grant based on this node's catalog, which may be stale. */
export interface OptimisticGrant {
  readonly grant: Grant;
  /**
   * Passes the read barrier, and resolves if the credentials are still valid. Writes can skip this, because the log
   * checks their credentials.
   * @throws {DepositoError} `unauthenticated`, `no-quorum`, …
   */
  readonly confirm: () => Promise<void>;
}

/** A `DELETE /v1/files/{name}`, as the API passes it to the service. */
export interface RemoveRequest extends Preconditions, RequestContext {
  /** See `allowsMissing` in the `remove` command. */
  readonly needsNoFile?: true | undefined;
  /** As `version.imported` of a deposit, for the delete marker. */
  readonly imported?: Imported | undefined;
}

/** `marker` is the S3 delete marker that the removal created. It is unknown in the response to a retry. */
export interface RemoveResult {
  readonly marker?: DeleteMarker | undefined;
}

/** What an edit would do to a file's replicas. */
export interface EditPlan {
  readonly replicas: number;
  readonly bytesToCopy: number;
  readonly bytesToFree: number;
  readonly copyTo: readonly PlannedSpace[];
  readonly freeOn: readonly PlannedSpace[];
  /** The nodes of `copyTo` that do not answer, and so cannot create their replica now. */
  readonly waitsFor: readonly NodeId[];
  /** Whether there are copies to make, but no readable replica to make them from. */
  readonly lacksSource: boolean;
}
/** A node's free space after the edit; undefined if its free space is unknown. */
export interface PlannedSpace {
  readonly node: NodeId;
  readonly roomAfterBytes: number | undefined;
}

/** The replication progress of one of a client's files. */
export interface ReplicaEvent {
  readonly type: "file";
  readonly name: FileName;
  readonly version: Version;
  readonly replicas: number;
  readonly present: number;
  readonly missing: number;
  readonly state: FileState;
}

/** A position in the list of all files, which is sorted by client and then by name. */
export type FileCursor = Pick<FileRecord, "clientId" | "name">;

/** The options for replacing a client's secret. */
export interface SetSecretOptions extends Pick<Partial<RequestContext>, "isAborted"> {
  readonly secret?: string | undefined;
}

/** A client that signs its requests. */
export interface Signer {
  readonly grant: Grant;
  readonly secret: string;
}

/** Puts the commands of one request's files into one log entry. */
export type SharedProposer = Pick<Replication, "propose" | "proposeAll">;
