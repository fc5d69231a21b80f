import { type Clock, systemClock } from "../base/clock.ts";
import { type RandomSource, systemRandom } from "../base/random-source.ts";
import { defaultBlobCacheBytes, defaultGcSettings, type GcSettings } from "../base/settings.ts";
import { createProcessMetrics, type Metrics } from "../base/telemetry/metrics.ts";
import { currentLevel } from "../catalog/model/level.ts";
import { defaultTuning, type ReplicationObserver, type ReplicationTuning } from "../consensus/options.ts";
import { type SegmentTuning, segmentTuningFor } from "../storage/blobs/segments/segment-tuning.ts";
import type { StorageTuning } from "../storage/disk/storage-context.ts";
import type { StorageDisk } from "../storage/disk/storage-disk.ts";
import { systemDisk } from "../storage/system/system-disk.ts";
import { type Network, systemNetwork } from "./network.ts";

/**
 * The injected clock, randomness, disk and network of a node. The simulator runs the same composition in another
 * environment, so nothing else may use them.
 */
export interface Environment {
  readonly clock: Clock;
  readonly random: RandomSource;
  readonly network: Network;
  readonly disk: StorageDisk;
  readonly newMetrics: () => Metrics;
  /** The highest level that this node can follow: that of its build, except in tests of upgrades. */
  readonly level: number;
  readonly tuning: ReplicationTuning;
  /** Only what differs from the usual. */
  readonly storage: Partial<StorageTuning>;
  readonly gcSettings: GcSettings;
  readonly blobCacheBytes: number;
  readonly segments: (minFreeBytes: number) => SegmentTuning;
  readonly witness: ReplicationObserver | undefined;
}

/** The machine that the process runs on. */
export const systemEnvironment: Environment = {
  clock: systemClock,
  random: systemRandom,
  network: systemNetwork,
  disk: systemDisk,
  newMetrics: createProcessMetrics,
  level: currentLevel,
  tuning: defaultTuning,
  storage: {},
  gcSettings: defaultGcSettings,
  blobCacheBytes: defaultBlobCacheBytes,
  segments: segmentTuningFor,
  witness: undefined,
};
