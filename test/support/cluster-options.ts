import type { ClusterNode, Secrets } from "../../cli/local/cluster-file.ts";

export interface ClusterOptions {
  readonly nodes: number;
  /** Puts proxies between the nodes: `cluster.network` then cuts and delays. */
  readonly proxied: boolean;
  /** How many newcomers there may be in a proxied cluster: the next ids after those of `nodes`. */
  readonly spareNodes: number;
  /** Goes into the configuration file, over the fast timings that tests run with. */
  readonly config: Readonly<Record<string, unknown>>;
  /** Makes other nodes of the usual ones: other roles, other folders. */
  readonly mapNodes: (nodes: readonly ClusterNode[]) => readonly ClusterNode[];
  /** Those of a cluster whose folders these nodes take over; new ones if left out. */
  readonly secrets: Secrets;
  /** For every node; secrets are there anyway. */
  readonly environment: Readonly<Record<string, string>>;
}

/** What has not happened by then never will: far beyond what a busy machine needs. */
export const hangTimeoutMs = 180_000;

/** Fast enough for tests, slow enough for two busy cores, on which a node may be silent for some seconds: it is not away then. */
export const testTimings = {
  raft: { heartbeatMs: 40, electionTimeoutMs: 400 },
  repair: { graceMs: 30_000, scrubIntervalHours: 168, maxMiBPerSecond: 256 },
  limits: { maxFileBytes: 1_099_511_627_776, uploadIdleMs: 10_000, minFreeBytes: 1 << 20 },
};
