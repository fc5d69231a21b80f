import type { Logger } from "../../base/telemetry/logger.ts";
import type { FailStop } from "./fail-stop.ts";
import type { Layout } from "./layout.ts";
import type { LevelDbOptions, LevelDbStore } from "./leveldb-store.ts";
import type { StorageDisk } from "./storage-disk.ts";

/** Memory given to LevelDB; a write buffer also bounds what is read back on a start, and may be held twice. */
export interface StorageTuning {
  readonly logWriteBufferBytes: number;
  readonly logCacheBytes: number;
  readonly catalogWriteBufferBytes: number;
  readonly catalogCacheBytes: number;
  /** For writing a whole catalog: a larger buffer leaves LevelDB less to merge. */
  readonly installWriteBufferBytes: number;
}

export const defaultTuning: StorageTuning = {
  logWriteBufferBytes: 16 << 20,
  logCacheBytes: 8 << 20,
  catalogWriteBufferBytes: 8 << 20,
  catalogCacheBytes: 64 << 20,
  installWriteBufferBytes: 32 << 20,
};

/** What the stores of one data directory share. */
export interface StorageContext {
  readonly layout: Layout;
  readonly disk: StorageDisk;
  readonly failStop: FailStop;
  readonly logger: Logger;
  readonly tuning: StorageTuning;
  /** Every LevelDB that is open, the lock's excepted. */
  readonly openDatabases: Set<LevelDbStore>;
}

/** How the log of one generation is opened. */
export function logDbOptions(context: StorageContext, generation: number): LevelDbOptions {
  const { logWriteBufferBytes: writeBufferBytes, logCacheBytes: cacheBytes } = context.tuning;
  return { ...context, path: context.layout.log(generation), memory: { writeBufferBytes, cacheBytes } };
}

/** How the catalog of one generation is opened. */
export function catalogDbOptions(context: StorageContext, generation: number): LevelDbOptions {
  const { catalogWriteBufferBytes: writeBufferBytes, catalogCacheBytes: cacheBytes } = context.tuning;
  return { ...context, path: context.layout.catalog(generation), memory: { writeBufferBytes, cacheBytes } };
}

/** How an installation writes it, which reads little. */
export function installDbOptions(context: StorageContext, generation: number): LevelDbOptions {
  const { installWriteBufferBytes: writeBufferBytes } = context.tuning;
  return { ...catalogDbOptions(context, generation), memory: { writeBufferBytes, cacheBytes: 1 << 20 } };
}
