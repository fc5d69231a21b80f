import type { NodeId } from "../../base/ids.ts";
import type { FileRecord, WallMs } from "../../catalog/model/types.ts";
import type { FileState, Remedy } from "../../maintenance/health/file-state.ts";

/** The present state of one holder: `damaged`: found damaged and not replaced yet; `away`: made, but out of reach. */
export interface ReplicaHealth {
  readonly node: NodeId;
  readonly state: "present" | "missing" | "damaged" | "away";
  /** When its node began the scrub round that last verified this replica; undefined if none has, or if that is unknown. */
  readonly verifiedAt: WallMs | undefined;
}

/** How safe a file is now, what makes it safer, and where its replicas are. */
export interface FileHealth {
  readonly state: FileState;
  /** Undefined where nothing is needed. */
  readonly remedy: Remedy | undefined;
  /** The holders of the record, in their order. */
  readonly placement: readonly ReplicaHealth[];
}

/** The standing of many files, by the state of the nodes at one moment. */
export interface HealthView {
  of(file: Pick<FileRecord, "replicas" | "holders" | "blob" | "createdAt">): FileHealth;
  /**
   * The same number for files whose standing is the same if they have the same holders. It depends on the blob's id,
   * which begins at `at` in `bytes`, and on when the file was created.
   */
  scrubGroupOf(bytes: Uint8Array, at: number, createdAt: WallMs): number;
}
