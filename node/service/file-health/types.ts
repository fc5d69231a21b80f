/** The health of a file and its replicas, which `file-health.ts` computes, and the requests that ask for it. */

import type { BlobId, NodeId } from "../../base/ids.ts";
import type { FileRecord, WallMs } from "../../catalog/model/types.ts";
import type { FileReplicas, FileState, Remedy } from "../../maintenance/health/file-state.ts";
import type { Grant } from "../request/grant.ts";
import type { FileCursor } from "../types.ts";

/**
 * The current state of one replica. `damaged`: found corrupt and not replaced yet. `away`: stored on an unreachable
 * node or remote.
 */
export interface ReplicaHealth {
  /** A node's id, or a remote's name. */
  readonly node: string;
  readonly isRemote?: true;
  readonly isBackup?: true;
  readonly state: "present" | "missing" | "damaged" | "away";
  /** The start of the scrub pass that last verified this replica; undefined if none has, or if that is unknown. */
  readonly verifiedAt: WallMs | undefined;
}

/** How safe a file is now, what makes it safer, and where its replicas are. */
export interface FileHealth {
  readonly state: FileState;
  /** Set if the file is `short` only because its replicas are on too few machines. */
  readonly isColocated?: true;
  /** Set if the file is `unreachable` or `lost` because no running node has its encryption key. */
  readonly isUndecryptable?: true;
  /** The file is at risk because a restore has left it on its remote. */
  readonly isOnDemand?: true;
  /** Undefined if no action is needed. */
  readonly remedy: Remedy | undefined;
  /** One entry per holder, in the record's order; a remote comes last. */
  readonly placement: readonly ReplicaHealth[];
}

/** Computes the health of many files from one snapshot of the nodes' state. */
export interface HealthView {
  of(file: FileReplicas & Pick<FileRecord, "blob" | "createdAt">): FileHealth;
  /**
   * Returns a group number: files with the same number and the same holders have the same health. It depends on the
   * creation time and on the blob id, which starts at offset `at` in `bytes`.
   */
  scrubGroupOf(bytes: Uint8Array, at: number, createdAt: WallMs): number;
}

export interface VerifiedFile {
  readonly record: FileRecord;
  readonly health: FileHealth;
}

export interface UnsafeFile extends FileHealth {
  readonly record: FileRecord;
}

/** One page of a scan that reads a limited number of records. It may be short or empty and still have a `next`. */
export interface UnsafePage<Cursor> {
  readonly files: readonly UnsafeFile[];
  /** The last record that was read; undefined at the end. */
  readonly next: Cursor | undefined;
}

export interface PageRequest<Cursor> {
  readonly after: Cursor | undefined;
  readonly limit: number;
  /** Whether the client has disconnected. */
  readonly isAborted: () => boolean;
}

export interface UnsafeFilesRequest extends PageRequest<FileCursor> {
  /** Undefined selects the files of all clients, for operators. */
  readonly grant: Grant | undefined;
  /** Undefined selects every state except `safe`. */
  readonly state: Exclude<FileState, "safe"> | undefined;
}

export interface HeldFilesRequest extends PageRequest<BlobId> {
  readonly node: NodeId;
}
