/**
 * Everything that is injected into a node: clock, randomness, disk, network and tuning. Production uses
 * `systemEnvironment`; the simulator runs the same node code in a simulated environment.
 */

import { type Clock, systemClock } from "../base/clock.ts";
import { memoryBudgets } from "../base/memory-budgets.ts";
import { type RandomSource, systemRandom } from "../base/random-source.ts";
import { deriveKeys } from "../base/sealing.ts";
import { defaultGcSettings, type GcSettings } from "../base/settings.ts";
import { createProcessMetrics, type Metrics } from "../base/telemetry/metrics.ts";
import { currentLevel } from "../catalog/model/level.ts";
import { defaultTuning, type ReplicationObserver, type ReplicationTuning } from "../consensus/options.ts";
import type { RemoteTuning } from "../maintenance/remote-tuning.ts";
import { createHttpPost } from "../service/events/http-post.ts";
import type { PostEvent } from "../service/options.ts";
import { type SegmentTuning, segmentTuningFor } from "../storage/blobs/segments/segment-tuning.ts";
import type { StorageTuning } from "../storage/disk/storage-context.ts";
import type { StorageDisk } from "../storage/disk/storage-disk.ts";
import { systemDisk } from "../storage/system/system-disk.ts";
import { type Network, systemNetwork } from "./network.ts";

/** A node must access time, randomness, disk and network only through this interface, or it cannot be simulated. */
export interface Environment {
  readonly clock: Clock;
  readonly random: RandomSource;
  readonly network: Network;
  /** Sends an event to a webhook. */
  readonly postEvent: PostEvent;
  readonly disk: StorageDisk;
  /** Derives the keys that seal remotes' secrets. It is injected because scrypt runs on another thread. */
  readonly deriveKeys: typeof deriveKeys;
  readonly newMetrics: () => Metrics;
  /** The highest level that this node supports: that of its build, except in upgrade tests. */
  readonly level: number;
  readonly tuning: ReplicationTuning;
  /** Overrides of the default storage tuning. */
  readonly storage: Partial<StorageTuning>;
  readonly gcSettings: GcSettings;
  /** Overrides of the sizes and waits of the jobs for remotes. */
  readonly remoteTuning?: Partial<RemoteTuning>;
  readonly blobCacheBytes: number;
  /** Overrides the size from which a multipart upload is completed by linking its parts. */
  readonly minLinkedBytes?: number | undefined;
  /** Overrides the delay by which calls to peers are judged late, which is the election timeout. */
  readonly normalDelayMs?: number;
  readonly segments: (minFreeBytes: number) => SegmentTuning;
  readonly observer: ReplicationObserver | undefined;
}

/** The environment of the real machine. */
export const systemEnvironment: Environment = {
  clock: systemClock,
  random: systemRandom,
  network: systemNetwork,
  postEvent: createHttpPost(),
  disk: systemDisk,
  deriveKeys,
  newMetrics: createProcessMetrics,
  level: currentLevel,
  tuning: defaultTuning,
  storage: {},
  gcSettings: defaultGcSettings,
  get blobCacheBytes() {
    return memoryBudgets().blobCacheBytes;
  },
  segments: segmentTuningFor,
  observer: undefined,
};
