/** How a figure under MinIO's names is declared, and what it is computed from. */

import type { NodeId } from "../../../base/ids.ts";
import type { NodeCounters } from "../../../base/telemetry/node-counters.ts";
import type { Capacity } from "../../../service/cluster/monitoring.ts";
import type { WebhookFigures } from "../../../service/events/webhook-metrics.ts";
import type { ClusterStatus } from "../../../service/health/types.ts";
import type { BucketUsage } from "../../../service/read/bucket-usage.ts";

export interface Figures {
  readonly self: NodeId;
  readonly status: ClusterStatus;
  readonly capacity: Capacity;
  /** Undefined while their totals are unknown. */
  readonly buckets: readonly BucketUsage[] | undefined;
  readonly webhooks: readonly WebhookFigures[];
  /** Of the nodes in `countedNodes` that answered. */
  readonly counters: ReadonlyMap<NodeId, NodeCounters>;
  /** Rounds bytes for a reader who must not learn the size of other clients' deposits. */
  readonly round: (bytes: number) => number;
}

export type Node = ClusterStatus["nodes"][number];
export type Labels = Readonly<Record<string, string>>;
export type Sample = readonly [Labels, number];

interface View extends Figures {
  /** The nodes of the server that responds. */
  readonly own: readonly Node[];
  /** All nodes on the path for the whole cluster, or else `own`. */
  readonly shown: readonly Node[];
}

/** One figure, with its name in each version that has it. */
export interface Figure {
  readonly help: string;
  readonly isCounter?: boolean;
  readonly read: (view: View) => number | undefined | readonly Sample[];
  readonly v1?: string;
  /** With the last segments of the paths that have it. */
  readonly v2?: readonly [name: string, ...paths: string[]];
  /** The name without `minio_` and the group, which is also the path. */
  readonly v3?: readonly [group: string, name: string];
}
