/** The state of a simulated disk that is shared by its sessions and open LevelDBs. */

import type { Clock, Random } from "../../../node/base/clock.ts";
import type { Write } from "../../../node/catalog/model/types.ts";
import type { DiskEvents } from "./disk-events.ts";
import type { ArmedFaults } from "./disk-faults.ts";
import type { DiskLatency } from "./disk-latency.ts";
import type { FileTree } from "./file-tree.ts";
import type { Inode } from "./simulated-directory.ts";

/** Observes a process's deletions and LevelDB writes. */
export interface DiskObserver {
  /** Called before a file is deleted. */
  removing(path: string): void;
  removed(path: string): void;
  /** Called before a batch is written to a LevelDB. */
  writingRows(path: string, writes: readonly Write[]): void;
}

export interface Machine {
  readonly clock: Pick<Clock, "after">;
  readonly random: Random;
  readonly tree: FileTree;
  readonly faults: ArmedFaults;
  /** Injected read failures: maps a path substring to a system error code. */
  readonly readFailures: Map<string, string>;
  readonly events: DiskEvents;
  readonly latency: DiskLatency;
  /** The factor applied to every latency. */
  latencyFactor: number;
  /** The size at which a LevelDB starts a new write-ahead log file. */
  readonly walBytes: number;
  readonly witness: DiskObserver;
  /** Folders that are locked. */
  readonly locked: Set<Inode>;
}
