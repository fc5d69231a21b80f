/** Defines the `/metrics` counters and gauges for garbage collection, lost replicas, replica pulls and the scrub. */

import type { Clock } from "../../base/clock.ts";
import { type Metrics, meterOf } from "../../base/telemetry/metrics.ts";
import type { ReplicaLane } from "../../catalog/model/types.ts";
import type { LostReplica } from "../../storage/local-holder.ts";
import type { CollectResult, ScrubProgress } from "../../storage/types.ts";
import { oldestVerifiedAt, roundRatio } from "../scrub-progress.ts";
import { type PullPriority, pullLanes } from "./pull-priority-queue.ts";

export function createGcMetrics(metrics: Metrics | undefined) {
  const { counter } = meterOf(metrics);
  const gcPasses = counter(
    "deposito_sweep_looks_total",
    "Completed comparisons of this node's whole disk with the catalog",
  );
  const files = counter("deposito_sweep_files_total", "Orphaned blobs deleted by garbage collection");
  const bytes = counter(
    "deposito_sweep_bytes_total",
    "Plaintext bytes of the orphaned blobs deleted by garbage collection",
  );
  return {
    passCompleted: () => gcPasses.inc(),
    collected(result: CollectResult): void {
      files.inc(result.files);
      bytes.inc(result.bytes);
    },
  };
}

/** Counters for this node's lost and repaired replicas. */
export type LossMetrics = ReturnType<typeof createLossMetrics>;

export function createLossMetrics(metrics: Metrics | undefined) {
  const { counter } = meterOf(metrics);
  const lost = counter(
    "deposito_replicas_lost_total",
    "Replicas of this node that were found damaged, gone or unreadable, by readers, the scrub or garbage collection",
    ["how"],
  );
  const replaced = counter("deposito_replicas_replaced_total", "Lost replicas of this node that were repaired");
  return {
    lost: (how: LostReplica["how"], count: number) => lost.inc({ how }, count),
    replaced: () => replaced.inc(),
  };
}

/** `waitingIn` returns the number of pulls queued in a lane. */
export function createPullMetrics(metrics: Metrics | undefined, waitingIn: (lane: ReplicaLane) => number) {
  const { counter, labeledGauge } = meterOf(metrics);
  labeledGauge("deposito_pull_waiting", "Replicas queued to be pulled to this node", ["lane"], () =>
    pullLanes.map((lane) => [{ lane }, waitingIn(lane)]),
  );
  const made = counter("deposito_pull_made_total", "Replicas pulled to this node", ["lane"]);
  const bytes = counter("deposito_pull_bytes_total", "Bytes of the replicas pulled to this node", ["lane"]);
  const failures = counter(
    "deposito_pull_failures_total",
    "Failed attempts to pull a replica to this node; each is retried",
  );
  return {
    made({ lane, bytes: sizeBytes }: PullPriority): void {
      made.inc({ lane });
      bytes.inc({ lane }, sizeBytes);
    },
    failed: () => failures.inc(),
  };
}

/** `progress` returns the scrub's current position. */
export function createScrubMetrics(
  metrics: Metrics | undefined,
  { progress, clock }: { readonly progress: () => ScrubProgress; readonly clock: Clock },
) {
  const { counter, gauge } = meterOf(metrics);
  const replicas = counter(
    "deposito_scrub_replicas_total",
    "Replicas on this node's disk that the scrub has checked, by result",
    ["condition"],
  );
  const bytes = counter("deposito_scrub_bytes_total", "Plaintext bytes of the replicas that the scrub found intact");
  const rows = counter(
    "deposito_scrub_catalog_rows_total",
    "Catalog rows that the scrub has verified against their checksums and the catalog digest",
  );
  gauge("deposito_scrub_round_ratio", "Completed fraction of the current scrub round, by blob id", () =>
    roundRatio(progress()),
  );
  gauge(
    "deposito_scrub_oldest_seconds",
    "Upper bound on the time since any replica on this node was last verified",
    () => (clock.wallMs() - oldestVerifiedAt(progress())) / 1000,
  );
  return {
    checked(condition: "sound" | LostReplica["how"], sizeBytes: number): void {
      replicas.inc({ condition });
      if (condition === "sound") bytes.inc(sizeBytes);
    },
    checkedRows: (count: number) => rows.inc(count),
  };
}
