import { type Meter, type Metrics, meterOf } from "../base/telemetry/metrics.ts";
import type { ConsensusReport } from "../peers/streams/node-status.ts";
import type { SnapshotChunk } from "../peers/types.ts";
import type { Leadership, RaftStatus } from "../raft/types.ts";
import type { LogSize } from "../storage/types.ts";
import type { QueueDepth } from "./queue-depth.ts";
import { createElectionMetrics, registerRaftGauges } from "./raft-metrics.ts";
import type { SnapshotTransfer } from "./snapshot/pull-snapshot.ts";

/** What replication counts. */
export interface ReplicationMetrics {
  /** One write of the log was synced. */
  logSynced(durationMs: number, entries: number): void;
  /** Some entries are applied. */
  applied(durationMs: number, entries: number): void;
  leadershipChanged(change: Leadership): void;
  snapshotChunkSent(chunk: SnapshotChunk): void;
  /** A transfer to this node has ended. */
  snapshotReceived(transfer: SnapshotTransfer): void;
  snapshotInstalled(): void;
  /** A summary for peers and for the cluster's status. */
  report(): ConsensusReport;
}

/** Present values, read at each request for `/metrics`. */
export interface ReplicationGauges {
  readonly raft: () => RaftStatus;
  /** What the log on disk holds. */
  readonly log: () => LogSize;
  /** Changes of this door that wait for their outcome. */
  readonly proposals: () => QueueDepth;
  readonly waitingReads: () => number;
  /** Entries that wait for the log's next write. */
  readonly unwritten: () => QueueDepth;
  /** Committed entries that wait to be applied. */
  readonly unapplied: () => QueueDepth;
  /** Peers that pull this node's catalog, or did so a moment ago. */
  readonly snapshotsServed: () => number;
  readonly isInstalling: () => boolean;
}

const writeSeconds = [0.0005, 0.001, 0.002, 0.004, 0.008, 0.016, 0.032, 0.064, 0.128, 0.256, 0.512, 1, 2, 4];
const batchEntries = [0, 1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 1024, 4096];

/** Registers the metrics of consensus. */
export function createReplicationMetrics(metrics: Metrics | undefined, gauges: ReplicationGauges): ReplicationMetrics {
  const meter = meterOf(metrics);
  const { histogram } = meter;
  registerRaftGauges(meter, gauges.raft, () => gauges.log().entries);
  registerSizeGauges(meter, gauges);
  const syncSeconds = histogram(
    "deposito_log_sync_seconds",
    "How long a write of the log took, its syncs included",
    writeSeconds,
  );
  const syncEntries = histogram(
    "deposito_log_sync_entries",
    "Entries that one write of the log made durable",
    batchEntries,
  );
  const applySeconds = histogram(
    "deposito_apply_seconds",
    "How long entries that were applied at once took to decide",
    writeSeconds,
  );
  const applyEntries = histogram("deposito_apply_entries", "Entries that were applied at once", batchEntries);
  const installed = meter.counter(
    "deposito_snapshots_installed_total",
    "Catalogs from a peer that took the place of this node's while it ran",
  );
  const electionCounters = createElectionMetrics(meter);
  const syncs = new RecentDurations();
  return {
    leadershipChanged: (change) => electionCounters.leadershipChanged(change),
    ...createSnapshotMetrics(meter),
    report: () => reportOf(gauges, syncs.summary, { ...electionCounters.elections }),
    logSynced(durationMs, entries) {
      syncs.add(durationMs);
      syncSeconds.observe(durationMs / 1000);
      syncEntries.observe(entries);
    },
    applied(durationMs, entries) {
      applySeconds.observe(durationMs / 1000);
      applyEntries.observe(entries);
    },
    snapshotInstalled: () => installed.inc(),
  };
}

function reportOf(
  gauges: ReplicationGauges,
  syncs: ConsensusReport["syncs"],
  elections: ConsensusReport["elections"],
): ConsensusReport {
  const { role, commitIndex, progress } = gauges.raft();
  const { entries, sizeBytes } = gauges.log();
  return {
    role,
    commitIndex,
    log: { entries, sizeBytes },
    syncs,
    elections,
    snapshots: { serving: gauges.snapshotsServed(), installing: gauges.isInstalling() },
    queues: {
      proposals: gauges.proposals().count,
      reads: gauges.waitingReads(),
      unwritten: gauges.unwritten().count,
      unapplied: gauges.unapplied().count,
    },
    followers: [...progress].map(([node, follower]) => ({ node, ...follower })),
  };
}

function registerSizeGauges({ gauge }: Meter, gauges: ReplicationGauges): void {
  gauge("deposito_log_entries", "Entries that the log on disk holds", () => gauges.log().entries);
  gauge("deposito_log_bytes", "Their bytes, before LevelDB compresses them", () => gauges.log().sizeBytes);
  gauge(
    "deposito_snapshots_serving",
    "Peers that pull this node's catalog, or did so a minute ago",
    gauges.snapshotsServed,
  );
  gauge("deposito_snapshot_installing", "1 while this node gets a catalog from a peer", () =>
    gauges.isInstalling() ? 1 : 0,
  );
  gauge(
    "deposito_proposals_pending",
    "Changes of this door that wait for their outcome",
    () => gauges.proposals().count,
  );
  gauge("deposito_proposals_pending_bytes", "Their bytes", () => gauges.proposals().sizeBytes);
  gauge(
    "deposito_reads_waiting",
    "Reads of this door that wait for a majority; requests that came together count as one",
    gauges.waitingReads,
  );
  gauge("deposito_log_unwritten_entries", "Entries that wait for the log's next write", () => gauges.unwritten().count);
  gauge("deposito_log_unwritten_bytes", "Their bytes", () => gauges.unwritten().sizeBytes);
  gauge("deposito_apply_queue_entries", "Committed entries that wait to be applied", () => gauges.unapplied().count);
  gauge("deposito_apply_queue_bytes", "Their bytes", () => gauges.unapplied().sizeBytes);
}

const windowSize = 64;

/** How long the last few of something took. */
export class RecentDurations {
  readonly #durationsMs: number[] = [];
  #next = 0;
  #summary: ConsensusReport["syncs"] | undefined;

  add(durationMs: number): void {
    this.#durationsMs[this.#next] = durationMs;
    this.#next = (this.#next + 1) % windowSize;
    this.#summary = undefined;
  }

  /** Of the last 64, to hundredths of a millisecond; zeros before the first. */
  get summary(): ConsensusReport["syncs"] {
    this.#summary ??= this.#summarise();
    return this.#summary;
  }

  #summarise(): ConsensusReport["syncs"] {
    const count = this.#durationsMs.length;
    const sumMs = this.#durationsMs.reduce((sum, durationMs) => sum + durationMs, 0);
    return {
      meanMs: hundredths(count === 0 ? 0 : sumMs / count),
      longestMs: hundredths(Math.max(0, ...this.#durationsMs)),
    };
  }
}

function hundredths(value: number): number {
  return Math.round(value * 100) / 100;
}

const transferSeconds = [0.1, 0.25, 0.5, 1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1000];

/** Counts the catalogs that travel between nodes. */
export function createSnapshotMetrics({ counter, histogram }: Meter) {
  const sent = counter("deposito_snapshots_sent_total", "Catalogs whose last chunk was handed to a peer");
  const sentBytes = counter("deposito_snapshot_sent_bytes_total", "Keys and values of catalogs handed to peers");
  const received = counter(
    "deposito_snapshots_received_total",
    "Transfers of a catalog to this node that were begun, by how they ended",
    ["result"],
  );
  const receivedBytes = counter(
    "deposito_snapshot_received_bytes_total",
    "Keys and values of catalogs that arrived from peers, those of failed transfers included",
  );
  const receiveSeconds = histogram(
    "deposito_snapshot_receive_seconds",
    "How long a complete transfer took",
    transferSeconds,
  );
  return {
    snapshotChunkSent({ rows, last }: SnapshotChunk): void {
      let sizeBytes = 0;
      for (const { key, value } of rows) sizeBytes += key.byteLength + value.byteLength;
      sentBytes.inc(sizeBytes);
      if (last) sent.inc();
    },
    snapshotReceived({ result, sizeBytes, durationMs }: SnapshotTransfer): void {
      received.inc({ result });
      receivedBytes.inc(sizeBytes);
      if (result === "complete") receiveSeconds.observe(durationMs / 1000);
    },
  };
}
