/**
 * The dependencies that all stores of one data directory share (paths, disk, fail-stop, logger), and the memory
 * settings for the LevelDBs of the log and the catalog.
 */

import type { MemoryBudgets } from "../../base/memory-budgets.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import type { RepairRecorder } from "./checked-json-file.ts";
import type { FailStop } from "./fail-stop.ts";
import type { Layout } from "./layout.ts";
import type { LevelDbOptions, LevelDbStore } from "./leveldb-store.ts";
import type { StorageDisk } from "./storage-disk.ts";

/**
 * LevelDB's memory budgets. A write buffer also limits how much is replayed at startup, and two may be in memory at
 * once.
 */
export type StorageTuning = Readonly<MemoryBudgets["databases"]>;

export interface StorageContext {
  readonly layout: Layout;
  readonly disk: StorageDisk;
  readonly failStop: FailStop;
  readonly logger: Logger;
  readonly repairs?: RepairRecorder | undefined;
  readonly tuning: StorageTuning;
  /** Every open LevelDB except the lock's. */
  readonly openDatabases: Set<LevelDbStore>;
}

export function logDbOptions(context: StorageContext, generation: number): LevelDbOptions {
  const { logWriteBufferBytes: writeBufferBytes, logCacheBytes: cacheBytes } = context.tuning;
  return { ...context, path: context.layout.log(generation), memory: { writeBufferBytes, cacheBytes } };
}

export function catalogDbOptions(context: StorageContext, generation: number): LevelDbOptions {
  const { catalogWriteBufferBytes: writeBufferBytes, catalogCacheBytes: cacheBytes } = context.tuning;
  return { ...context, path: context.layout.catalog(generation), memory: { writeBufferBytes, cacheBytes } };
}

/** Options for installing a catalog, which writes a lot and reads little. */
export function installDbOptions(context: StorageContext, generation: number): LevelDbOptions {
  const { installWriteBufferBytes: writeBufferBytes } = context.tuning;
  return { ...catalogDbOptions(context, generation), memory: { writeBufferBytes, cacheBytes: 1 << 20 } };
}
