/** Shows operators the background jobs: those of all nodes on request, and this node's as metrics. */

import type { JobStatus, Jobs } from "../../base/flow/job.ts";
import type { NodeId } from "../../base/ids.ts";
import { type Metrics, meterOf } from "../../base/telemetry/metrics.ts";
import type { ServiceOptions } from "../options.ts";
import { askPeer } from "../request/ask-peer.ts";

export interface NodeJobs {
  readonly node: NodeId;
  /** Undefined if the node did not respond. */
  readonly jobs: readonly JobStatus[] | undefined;
}

/** Asks each node, because jobs change too often for the gossiped status. Needs no majority. */
export function clusterJobs(options: ServiceOptions): Promise<readonly NodeJobs[]> {
  const members = options.replication.members();
  return Promise.all(members.map(async ({ id: node }) => ({ node, jobs: await jobsOfNode(options, node) })));
}

export async function jobsOfNode(options: ServiceOptions, node: NodeId): Promise<NodeJobs["jobs"]> {
  return node === options.self ? options.jobs.list() : await askPeer(options, node, () => options.peers.jobs(node));
}

/** No label has an error's message, because metrics may be readable without a token. Prometheus reserves `job`. */
export function registerJobMetrics(metrics: Metrics | undefined, jobs: Jobs): void {
  const { labeledGauge } = meterOf(metrics);
  const labelsOf = ({ name, remote = "" }: JobStatus) => ({ name, remote });
  const gauge = (name: string, help: string, read: (job: JobStatus) => number | undefined) =>
    labeledGauge(name, help, ["name", "remote"], () =>
      jobs.list().flatMap((job) => {
        const value = read(job);
        return value === undefined ? [] : [[labelsOf(job), value] as const];
      }),
    );
  labeledGauge("deposito_job_state", "1 for each background job's current state", ["name", "remote", "state"], () =>
    jobs.list().map((job) => [{ ...labelsOf(job), state: job.state }, 1]),
  );
  gauge("deposito_job_failures", "How many steps of the job have failed in a row", (job) => job.failures);
  gauge("deposito_job_progress_ratio", "The completed fraction of the job's pass", (job) => job.progress);
  gauge("deposito_job_remaining", "Items that wait for the job", (job) => job.remaining);
  gauge(
    "deposito_job_last_error_timestamp_seconds",
    "When the job last had an error; absent if it had none",
    ({ lastError }) => lastError && lastError.at / 1000,
  );
}
