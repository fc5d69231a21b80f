/** Options and default timings for test clusters of real processes. */

import type { ClusterNode, Secrets } from "../../cli/local/cluster-file.ts";

export interface ClusterOptions {
  readonly nodes: number;
  /** Puts proxies between the nodes, so that `cluster.network` can inject partitions and delays. */
  readonly proxied: boolean;
  /** How many nodes can be added to a proxied cluster later. Their ids follow those of `nodes`. */
  readonly spareNodes: number;
  /** Written to the configuration file, overriding `testTimings`. */
  readonly config: Readonly<Record<string, unknown>>;
  /** Changes the default nodes, for example their roles or data directories. */
  readonly mapNodes: (nodes: readonly ClusterNode[]) => readonly ClusterNode[];
  /** The secrets of a cluster whose data directories these nodes reuse. Default: new secrets. */
  readonly secrets: Secrets;
  /** Gives every node `testEncryptionKey`. */
  readonly encryption: boolean;
  /** Extra environment variables for every node. The secrets are always set. */
  readonly environment: Readonly<Record<string, string>>;
}

export const testEncryptionKey = `test-key:${Buffer.alloc(32, 7).toString("base64")}`;

/** After this long, a test is taken to hang. It is far more than a busy machine needs. */
export const hangTimeoutMs = 180_000;

/**
 * Fast enough for tests, but slow enough for two busy cores, where a node that stalls for seconds must not count as
 * away, and a leader that stalls for a second must not lose its place.
 */
export const testTimings = {
  raft: { heartbeatMs: 40, electionTimeoutMs: 2000 },
  repair: { graceMs: 30_000, scrubIntervalHours: 168, maxMiBPerSecond: 256 },
  limits: { maxFileBytes: 1_099_511_627_776, uploadIdleMs: 10_000, minFreeBytes: 1 << 20 },
};

/** For the `config` of a test whose subject is failover, so that it sees many elections in little time. */
export const quickElections = { raft: { heartbeatMs: 40, electionTimeoutMs: 400 } };
