import type { Clock, Random } from "../../../node/base/clock.ts";
import type { Write } from "../../../node/catalog/model/types.ts";
import type { DiskEvents } from "./disk-events.ts";
import type { ArmedFaults } from "./disk-faults.ts";
import type { DiskLatency } from "./disk-latency.ts";
import type { FileTree } from "./file-tree.ts";
import type { Inode } from "./simulated-directory.ts";

/** Told what a process does to its files. */
export interface DiskWitness {
  /** A file is about to go. */
  removing(path: string): void;
  removed(path: string): void;
  /** A LevelDB is about to take a batch. */
  writingRows(path: string, writes: readonly Write[]): void;
}

/** What a session, and the LevelDBs opened in it, share with the machine. */
export interface Machine {
  readonly clock: Pick<Clock, "after">;
  readonly random: Random;
  readonly tree: FileTree;
  readonly faults: ArmedFaults;
  /** What cannot be read, by a part of its path, and what the system says of it. */
  readonly refusals: Map<string, string>;
  readonly events: DiskEvents;
  readonly latency: DiskLatency;
  /** Every latency is so many times as long. */
  slowness: number;
  /** Bytes of a file of a LevelDB's write-ahead log, before another one is begun. */
  readonly walBytes: number;
  readonly witness: DiskWitness;
  /** Folders that are locked. */
  readonly locked: Set<Inode>;
}
