/**
 * The dependencies and settings shared by the workers that maintain a node's replicas (reconciler, garbage collector,
 * scrub). Each worker picks the fields that it needs.
 */

import type { Clock } from "../base/clock.ts";
import type { Jobs } from "../base/flow/job.ts";
import type { NodeId } from "../base/ids.ts";
import type { RandomSource } from "../base/random-source.ts";
import type { GcSettings, Limits, RepairSettings } from "../base/settings.ts";
import type { Logger } from "../base/telemetry/logger.ts";
import type { Metrics } from "../base/telemetry/metrics.ts";
import type { Gossip, Replication } from "../consensus/types.ts";
import type { ClusterKeys } from "../encryption/types.ts";
import type { PeerDelays } from "../peers/peer-delays.ts";
import type { PeerClient } from "../peers/types.ts";
import type { Remotes } from "../remote/remotes.ts";
import type { Incidents } from "../storage/incidents.ts";
import type { ScanProgressStore } from "../storage/scrub-progress-file.ts";
import type { SetAside } from "../storage/set-aside.ts";
import type { CatalogSnapshot } from "../storage/types.ts";
import type { ClientTraffic } from "./client-traffic.ts";
import type { LocalDisk } from "./local-disk.ts";
import type { RemoteTuning } from "./remote-tuning.ts";

export interface MaintenanceOptions {
  readonly self: NodeId;
  readonly replication: Replication;
  /** Returns a snapshot of the applied catalog, which the caller must close. */
  readonly snapshotCatalog: () => Promise<CatalogSnapshot>;
  /** This node's own disk. */
  readonly holder: LocalDisk;
  readonly peers: PeerClient;
  readonly delays: PeerDelays;
  readonly remotes: Remotes;
  readonly clusterKeys: ClusterKeys;
  readonly gossip: Gossip;
  readonly clock: Clock;
  /** Client activity on this node, and the throttles that depend on it. */
  readonly clients: ClientTraffic;
  readonly jobs: Jobs;
  readonly random: RandomSource;
  readonly logger: Logger;
  readonly limits: Limits;
  readonly repair: RepairSettings;
  readonly gc: GcSettings;
  readonly remoteTuning?: Partial<RemoteTuning> | undefined;
  readonly metrics: Metrics | undefined;
  readonly scanProgress: ScanProgressStore;
  readonly setAside: Pick<SetAside, keyof SetAside>;
  readonly incidents: Pick<Incidents, "add" | "addRefusal">;
  /**
   * Set if the catalog was restored from a backup. Called once the replicas missing from this disk have been reported.
   */
  readonly onDiskCompared?: (() => void) | undefined;
  /** Set together with `onDiskCompared`. Called once all replicas on this disk have been read and verified. */
  readonly onReplicasCompared?: (() => Promise<void>) | undefined;
  /** Starts to verify and renew the second copies of the metadata. */
  readonly checkSpares?: (() => void) | undefined;
  /** Called on a bug in background work; the process must exit. */
  readonly onFatal: (error: unknown) => void;
}
