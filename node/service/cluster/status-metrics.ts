/** Exports the problems and the file, replica and node figures of `GET /v1/cluster` as gauges at `/metrics`. */

import { DepositoError } from "../../base/errors.ts";
import { type Metrics, meterOf } from "../../base/telemetry/metrics.ts";
import { countMachines } from "../../maintenance/health/machine-layout.ts";
import type { BlobTally } from "../../storage/set-aside.ts";
import type { ClusterStatus } from "../health/types.ts";
import { mirrorsOf, registerRemoteMetrics } from "../remotes/remote-status.ts";

const problemLabels = ["code", "severity", "subject", "own"] as const;

export function registerStatusMetrics(metrics: Metrics | undefined, readStatus: () => ClusterStatus): void {
  const { labeledGauge } = meterOf(metrics);
  const status = () => unlessClosed(readStatus);
  labeledGauge("deposito_problems", "The problems that this node lists", [...problemLabels], () => {
    const current = status();
    return current === undefined ? [] : problemSamples(current);
  });
  labeledGauge("deposito_cluster_replicas", "Replicas over all files, as GET /v1/cluster counts them", ["state"], () =>
    Object.entries(status()?.replicas ?? {}).map(([state, count]) => [{ state }, count]),
  );
  labeledGauge(
    "deposito_cluster_files",
    "Total files, earlier versions, and files that are not safe",
    ["state"],
    () => {
      const { totals, files = 0, risk } = status() ?? {};
      if (totals === undefined || risk === undefined) return [];
      return [
        [{ state: "total" }, files],
        [{ state: "former" }, totals.noncurrent?.files ?? 0],
        [{ state: "short" }, risk.short],
        [{ state: "colocated" }, risk.colocated],
        [{ state: "at-risk" }, risk.atRisk],
        [{ state: "unreadable" }, risk.unreadable],
        [{ state: "lost" }, risk.lost],
      ];
    },
  );
  const uploadGauge = (name: string, help: string, figure: "uploads" | "bytes") =>
    labeledGauge(name, `${help}; absent until the files are counted`, [], () => {
      const uploads = status()?.uploads;
      return uploads === undefined ? [] : [[{}, uploads[figure]]];
    });
  uploadGauge("deposito_cluster_multipart_uploads", "Unfinished S3 multipart uploads", "uploads");
  uploadGauge("deposito_cluster_multipart_bytes", "The size of the parts of unfinished S3 multipart uploads", "bytes");
  const nodes = () => status()?.nodes ?? [];
  labeledGauge(
    "deposito_node_replicas",
    "Replicas on each node: present, missing, or pending deletion",
    ["node", "state"],
    () =>
      nodes().flatMap(({ member, replicas: { present, missing, pendingDeletion: doomed } }) =>
        Object.entries({ present, missing, doomed }).map(
          ([state, count]) => [{ node: member.id, state }, count] as const,
        ),
      ),
  );
  labeledGauge(
    "deposito_node_takes_bytes",
    "1 if the node accepts new data, 0 if not; absent if the node has never reported",
    ["node"],
    () =>
      nodes().flatMap(({ member, status: reported }) =>
        reported ? [[{ node: member.id }, Number(reported.takesBytes)]] : [],
      ),
  );
  const setAside = (figure: keyof BlobTally) => () =>
    nodes().flatMap(({ member, status: reported }) =>
      reported?.setAside ? [[{ node: member.id }, reported.setAside[figure]] as const] : [],
    );
  labeledGauge("deposito_node_set_aside_blobs", "Blobs that a restore has set aside", ["node"], setAside("blobs"));
  labeledGauge("deposito_node_set_aside_bytes", "Bytes that a restore has set aside", ["node"], setAside("bytes"));
  labeledGauge("deposito_node_condition", "1 for each node's current condition", ["node", "condition"], () =>
    nodes().map(({ member, condition }) => [{ node: member.id, condition }, 1]),
  );
  registerMachineMetrics(metrics, status);
  registerRemoteMetrics(metrics, () => status()?.remotes ?? []);
}

/**
 * Only nodes, remotes and webhooks are named, as in other metrics. Buckets have no bound, and their names, like those of
 * machines, are not for every reader.
 */
function problemSamples({ self, problems, nodes, remotes, webhooks }: ClusterStatus) {
  const named = new Set([
    ...nodes.map(({ member }) => member.id),
    ...[...remotes, ...mirrorsOf(remotes)].map(({ record }) => record.name),
    ...webhooks.map(({ name }) => name),
  ]);
  const samples = new Map<string, readonly [Record<(typeof problemLabels)[number], string>, number]>();
  for (const { code, severity, subject } of problems) {
    const labels = { code, severity, subject: named.has(subject) ? subject : "cluster", own: String(subject === self) };
    const key = JSON.stringify(labels);
    samples.set(key, [labels, (samples.get(key)?.[1] ?? 0) + 1]);
  }
  return [...samples.values()];
}

/** No label names a machine, because metrics may be readable without a token. */
function registerMachineMetrics(metrics: Metrics | undefined, status: () => ClusterStatus | undefined): void {
  const { labeledGauge } = meterOf(metrics);
  const gauge = (name: string, help: string, read: (current: ClusterStatus) => number) =>
    labeledGauge(name, help, [], () => {
      const current = status();
      return current === undefined ? [] : [[{}, read(current)]];
    });
  gauge("deposito_cluster_machines", "Machines that run the cluster's nodes", ({ nodes }) =>
    countMachines(nodes.map(({ member }) => member)),
  );
  gauge(
    "deposito_cluster_spare_machines",
    "How many more machines may fail before the voters lack a majority",
    ({ failureCost }) => failureCost.spareMachines,
  );
  labeledGauge(
    "deposito_failure_cost_files",
    "The most files that the loss of one disk, machine or remote would cost; absent until the files are counted",
    ["domain"],
    () => {
      const { failureCost: cost, remotes = [] } = status() ?? {};
      if (cost?.isExact !== true) return [];
      return [
        [{ domain: "disk" }, cost.disks[0]?.files ?? 0],
        [{ domain: "machine" }, cost.machines[0]?.files ?? 0],
        ...(remotes.length === 0 ? [] : [[{ domain: "remote" }, cost.remotes[0]?.files ?? 0] as const]),
      ];
    },
  );
}

/** Returns undefined if this node's catalog is already closed. */
function unlessClosed(status: () => ClusterStatus): ClusterStatus | undefined {
  try {
    return status();
  } catch (error) {
    if (error instanceof DepositoError) return undefined;
    throw error;
  }
}
