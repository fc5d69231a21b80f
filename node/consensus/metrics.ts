/**
 * Metrics for catalog replication: log writes, applies, queue depths and snapshot transfers. Also builds the consensus
 * report that is part of this node's status.
 */

import { type Meter, type Metrics, meterOf } from "../base/telemetry/metrics.ts";
import type { ConsensusReport } from "../peers/streams/node-status.ts";
import type { SnapshotChunk } from "../peers/types.ts";
import type { Leadership, RaftStatus } from "../raft/types.ts";
import type { LogSize } from "../storage/types.ts";
import type { QueueDepth } from "./queue-depth.ts";
import { createElectionMetrics, registerRaftGauges } from "./raft-metrics.ts";
import type { SnapshotTransfer } from "./snapshot/pull-snapshot.ts";

/** The events that replication records. */
export type ReplicationMetrics = ReturnType<typeof createReplicationMetrics>;

/** Sources of current values, read at each request for `/metrics`. */
export interface ReplicationGauges {
  readonly raft: () => RaftStatus;
  /** The size of the log on disk. */
  readonly log: () => LogSize;
  /** Proposals from this node that are waiting for their outcome. */
  readonly proposals: () => QueueDepth;
  readonly waitingReads: () => number;
  /** Entries that are waiting for the next log write. */
  readonly unwritten: () => QueueDepth;
  /** Committed entries that wait to be applied. */
  readonly unapplied: () => QueueDepth;
  /** Peers that are pulling this node's catalog, or did so recently. */
  readonly snapshotsServed: () => number;
  readonly isInstalling: () => boolean;
}

const writeSeconds = [0.0005, 0.001, 0.002, 0.004, 0.008, 0.016, 0.032, 0.064, 0.128, 0.256, 0.512, 1, 2, 4];
const batchEntries = [0, 1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 1024, 4096];

/** Registers the metrics of consensus. */
export function createReplicationMetrics(metrics: Metrics | undefined, gauges: ReplicationGauges) {
  const meter = meterOf(metrics);
  const { histogram } = meter;
  registerRaftGauges(meter, gauges.raft, () => gauges.log().entries);
  registerSizeGauges(meter, gauges);
  const syncSeconds = histogram(
    "deposito_log_sync_seconds",
    "Duration of a log write, including its syncs",
    writeSeconds,
  );
  const syncEntries = histogram("deposito_log_sync_entries", "Entries made durable by one log write", batchEntries);
  const applySeconds = histogram("deposito_apply_seconds", "Time taken to apply one batch of entries", writeSeconds);
  const applyEntries = histogram("deposito_apply_entries", "Entries applied in one batch", batchEntries);
  const installed = meter.counter(
    "deposito_snapshots_installed_total",
    "Catalogs from a peer that replaced the catalog of this node while it was running",
  );
  const electionCounters = createElectionMetrics(meter);
  const syncs = new RecentDurations();
  return {
    leadershipChanged: (change: Leadership) => electionCounters.leadershipChanged(change),
    ...createSnapshotMetrics(meter),
    /** A summary for peers and for the cluster's status. */
    report: () => reportOf(gauges, syncs.summary, { ...electionCounters.elections }),
    logSynced(durationMs: number, entries: number): void {
      syncs.add(durationMs);
      syncSeconds.observe(durationMs / 1000);
      syncEntries.observe(entries);
    },
    applied(durationMs: number, entries: number): void {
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
    followers: [...progress].map(([node, { matchIndex, state, isActive }]) => ({ node, matchIndex, state, isActive })),
  };
}

function registerSizeGauges({ gauge }: Meter, gauges: ReplicationGauges): void {
  gauge("deposito_log_entries", "Entries in the log on disk", () => gauges.log().entries);
  gauge(
    "deposito_log_bytes",
    "Size of the log entries on disk, before LevelDB compression",
    () => gauges.log().sizeBytes,
  );
  gauge(
    "deposito_snapshots_serving",
    "Peers that are pulling the catalog of this node, or did so within the last minute",
    gauges.snapshotsServed,
  );
  gauge("deposito_snapshot_installing", "1 while this node is installing a catalog from a peer", () =>
    gauges.isInstalling() ? 1 : 0,
  );
  gauge(
    "deposito_proposals_pending",
    "Changes proposed by this node that are waiting for their outcome",
    () => gauges.proposals().count,
  );
  gauge("deposito_proposals_pending_bytes", "Size of the pending proposals", () => gauges.proposals().sizeBytes);
  gauge(
    "deposito_reads_waiting",
    "Reads on this node that are waiting for a majority; requests that share a read barrier count as one",
    gauges.waitingReads,
  );
  gauge("deposito_log_unwritten_entries", "Entries waiting for the next log write", () => gauges.unwritten().count);
  gauge(
    "deposito_log_unwritten_bytes",
    "Size of the entries waiting for the next log write",
    () => gauges.unwritten().sizeBytes,
  );
  gauge("deposito_apply_queue_entries", "Committed entries waiting to be applied", () => gauges.unapplied().count);
  gauge(
    "deposito_apply_queue_bytes",
    "Size of the committed entries waiting to be applied",
    () => gauges.unapplied().sizeBytes,
  );
}

const windowSize = 64;

/** A sliding window of recent durations. */
export class RecentDurations {
  readonly #durationsMs: number[] = [];
  #next = 0;
  #summary: ConsensusReport["syncs"] | undefined;

  add(durationMs: number): void {
    this.#durationsMs[this.#next] = durationMs;
    this.#next = (this.#next + 1) % windowSize;
    this.#summary = undefined;
  }

  /** Mean and maximum of the last 64 durations, rounded to 0.01 ms; zeros if there are none. */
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

/** Registers the metrics of snapshot transfers between nodes. */
export function createSnapshotMetrics({ counter, histogram }: Meter) {
  const sent = counter("deposito_snapshots_sent_total", "Catalog snapshots whose last chunk was sent to a peer");
  const sentBytes = counter("deposito_snapshot_sent_bytes_total", "Bytes of catalog keys and values sent to peers");
  const received = counter("deposito_snapshots_received_total", "Catalog transfers to this node, by result", [
    "result",
  ]);
  const receivedBytes = counter(
    "deposito_snapshot_received_bytes_total",
    "Bytes of catalog keys and values received from peers, including failed transfers",
  );
  const receiveSeconds = histogram(
    "deposito_snapshot_receive_seconds",
    "Duration of a completed catalog transfer to this node",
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
