import type { Clock } from "../../base/clock.ts";
import { type Metrics, meterOf } from "../../base/telemetry/metrics.ts";
import type { ReplicaLane } from "../../catalog/model/types.ts";
import type { LostReplica } from "../../storage/local-holder.ts";
import type { CollectResult, ScrubProgress } from "../../storage/types.ts";
import { oldestVerifiedAt, roundRatio } from "../scrub-progress.ts";
import { type PullPriority, pullLanes } from "./pull-priority-queue.ts";

/** What garbage collection tells of itself at `/metrics`. */
export function createGcMetrics(metrics: Metrics | undefined) {
  const { counter } = meterOf(metrics);
  const gcPasses = counter(
    "deposito_sweep_looks_total",
    "Times that all blobs on this node's disk were compared with the catalog",
  );
  const files = counter("deposito_sweep_files_total", "Blobs removed because no record can name them");
  const bytes = counter(
    "deposito_sweep_bytes_total",
    "Plain bytes of the blobs removed because no record can name them",
  );
  return {
    swept: () => gcPasses.inc(),
    collected(result: CollectResult): void {
      files.inc(result.files);
      bytes.inc(result.bytes);
    },
  };
}

/** What a node tells of its own lost replicas. */
export type LossMetrics = ReturnType<typeof createLossMetrics>;

export function createLossMetrics(metrics: Metrics | undefined) {
  const { counter } = meterOf(metrics);
  const lost = counter(
    "deposito_replicas_lost_total",
    "Replicas of this node that were found damaged or gone, by readers, the scrub or garbage collection",
    ["how"],
  );
  const replaced = counter("deposito_replicas_replaced_total", "Lost replicas of this node that were made anew");
  return {
    lost: (how: LostReplica["how"], count = 1) => lost.inc({ how }, count),
    replaced: () => replaced.inc(),
  };
}

/** What making replicas tells of itself at `/metrics`; `waitingIn` says how many of a lane wait. */
export function createPullMetrics(metrics: Metrics | undefined, waitingIn: (lane: ReplicaLane) => number) {
  const { counter, labeledGauge } = meterOf(metrics);
  labeledGauge("deposito_pull_waiting", "Replicas that wait to be made on this node", ["lane"], () =>
    pullLanes.map((lane) => [{ lane }, waitingIn(lane)]),
  );
  const made = counter("deposito_pull_made_total", "Replicas made on this node from another's", ["lane"]);
  const bytes = counter("deposito_pull_bytes_total", "Bytes of the replicas made on this node from another's", [
    "lane",
  ]);
  const failures = counter(
    "deposito_pull_failures_total",
    "Attempts to make a replica on this node that failed, each of which is made again",
  );
  return {
    made({ lane, bytes: sizeBytes }: PullPriority): void {
      made.inc({ lane });
      bytes.inc({ lane }, sizeBytes);
    },
    failed: () => failures.inc(),
  };
}

/** What the scrub tells of itself at `/metrics`; `progress` tells how far it is. */
export function createScrubMetrics(
  metrics: Metrics | undefined,
  { progress, clock }: { readonly progress: () => ScrubProgress; readonly clock: Clock },
) {
  const { counter, gauge } = meterOf(metrics);
  const replicas = counter(
    "deposito_scrub_replicas_total",
    "Replicas on this node's disk that were read whole, by what they were found to be",
    ["condition"],
  );
  const bytes = counter(
    "deposito_scrub_bytes_total",
    "Plain bytes of the replicas that were read whole and found sound",
  );
  const rows = counter(
    "deposito_scrub_catalog_rows_total",
    "Rows of the catalog that were held against their checksums and the digest of them all",
  );
  gauge("deposito_scrub_round_ratio", "How much of the round is done, by the order of the blobs", () =>
    roundRatio(progress()),
  );
  gauge(
    "deposito_scrub_oldest_seconds",
    "How long ago what was not verified for the longest time was verified, at most",
    () => (clock.wallMs() - oldestVerifiedAt(progress())) / 1000,
  );
  return {
    checked(condition: "sound" | "unreadable" | LostReplica["how"], sizeBytes: number): void {
      replicas.inc({ condition });
      if (condition === "sound") bytes.inc(sizeBytes);
    },
    checkedRows: (count: number) => rows.inc(count),
  };
}
