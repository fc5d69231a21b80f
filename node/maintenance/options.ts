import type { Clock } from "../base/clock.ts";
import type { NodeId } from "../base/ids.ts";
import type { RandomSource } from "../base/random-source.ts";
import type { GcSettings, Limits, RepairSettings } from "../base/settings.ts";
import type { Logger } from "../base/telemetry/logger.ts";
import type { Metrics } from "../base/telemetry/metrics.ts";
import type { Gossip, Replication } from "../consensus/types.ts";
import type { PeerClient } from "../peers/types.ts";
import type { ScanProgressStore } from "../storage/scrub-progress-file.ts";
import type { ClientTraffic } from "./client-traffic.ts";
import type { LocalDisk } from "./local-disk.ts";

/** What looking after one node's replicas needs; each part takes what it needs of it. */
export interface MaintenanceOptions {
  readonly self: NodeId;
  readonly replication: Replication;
  /** This node's own disk. */
  readonly holder: LocalDisk;
  readonly peers: PeerClient;
  readonly gossip: Gossip;
  readonly clock: Clock;
  /** What clients want of this node now. */
  readonly clients: ClientTraffic;
  readonly random: RandomSource;
  readonly logger: Logger;
  readonly limits: Limits;
  readonly repair: RepairSettings;
  readonly keeping: GcSettings;
  readonly metrics: Metrics | undefined;
  readonly scrubRecord: ScanProgressStore;
  /** Set when the catalog came from a backup: called once it knows which replicas are not on this disk. */
  readonly onDiskCompared?: (() => void) | undefined;
  /** Set with it: called once all replicas on this disk were read and verified. */
  readonly onReplicasCompared?: (() => Promise<void>) | undefined;
  /** A bug came to light in the background: the process must end. */
  readonly onFatal: (error: unknown) => void;
}
