/**
 * The figures that deposito has in common with MinIO, under the names and on the paths of the three versions of its
 * metrics. A drive is a node, a node is a server with all its drives, and the one erasure set is the cluster.
 */

import { createMetrics, meterOf } from "../../../base/telemetry/metrics.ts";
import { type Space, spaceOf } from "../../../service/cluster/monitoring.ts";
import type { WebhookFigures } from "../../../service/events/webhook-metrics.ts";
import { forecastNow, readsEveryFile } from "../../../service/health/forecast.ts";
import { serverOf } from "../../../service/health/server-stop.ts";
import type { ClusterStatus } from "../../../service/health/types.ts";
import type { BucketUsage } from "../../../service/read/bucket-usage.ts";
import { largestBuckets } from "../../observability/bucket-metrics.ts";
import { endpointOf } from "../minio-compat.ts";
import type { Figure, Figures, Labels, Node, Sample } from "./figure.ts";
import { nodeFigures } from "./node-figures.ts";

const [health, erasureSet, drive] = ["cluster/health", "cluster/erasure-set", "system/drive"];
const [objectUsage, bucketUsage] = ["cluster/usage/objects", "cluster/usage/buckets"];

const countUp = (nodes: readonly Node[]) => nodes.filter(({ state }) => state === "up").length;
const countDown = (nodes: readonly Node[]) => nodes.length - countUp(nodes);
const serversOf = ({ nodes }: ClusterStatus) => [...Map.groupBy(nodes, serverOf).values()];
const isWritable = (status: ClusterStatus) => forecastNow(status).acceptsWrites;
const ofSet = (value: number | boolean | undefined): readonly Sample[] =>
  value === undefined ? [] : [[{ pool: "0", set: "0" }, Number(value)]];

const bytesOf = ({ current, versions }: BucketUsage) => current.bytes + versions.bytes;
const objectsOf = ({ current }: BucketUsage) => current.files;
const versionsOf = ({ current, versions }: BucketUsage) => current.files + versions.files;

function overBuckets(read: (bucket: BucketUsage) => number): Figure["read"] {
  return ({ buckets }) => buckets?.reduce((sum, bucket) => sum + read(bucket), 0);
}

function perBucket(read: (bucket: BucketUsage) => number | undefined): Figure["read"] {
  return ({ buckets = [] }) =>
    largestBuckets(buckets).flatMap((bucket): readonly Sample[] => {
      const value = read(bucket);
      return value === undefined ? [] : [[{ bucket: bucket.name }, value]];
    });
}

function perDrive(read: (space: Space) => number): Figure["read"] {
  return ({ own, round }) =>
    own.flatMap(({ member, state, status }): readonly Sample[] => {
      if (state !== "up" || status === undefined) return [];
      const { totalBytes, freeBytes } = spaceOf(status);
      return [[{ drive: member.id }, read({ totalBytes, freeBytes: round(freeBytes) })]];
    });
}

const capacityFigures = (["raw", "usable"] as const).flatMap((kind): readonly Figure[] => {
  const what = kind === "raw" ? "on the drives that are online" : "for files with the default replica count";
  return [
    {
      help: `Space ${what}`,
      read: ({ capacity }) => capacity[kind].totalBytes,
      v1: `minio_capacity_${kind}_total`,
      v2: [`minio_cluster_capacity_${kind}_total_bytes`, "cluster"],
      v3: [health, `capacity_${kind}_total_bytes`],
    },
    {
      help: `Free space ${what}`,
      read: ({ capacity, round }) => round(capacity[kind].freeBytes),
      v1: `minio_capacity_${kind}_free_total`,
      v2: [`minio_cluster_capacity_${kind}_free_bytes`, "cluster"],
      v3: [health, `capacity_${kind}_free_bytes`],
    },
  ];
});

const clusterFigures: readonly Figure[] = [
  {
    help: "Servers with a drive that is online",
    read: ({ status }) => serversOf(status).filter((nodes) => countUp(nodes) > 0).length,
    v1: "minio_nodes_online",
    v2: ["minio_cluster_nodes_online_total", "cluster", "node"],
    v3: [health, "nodes_online_count"],
  },
  {
    help: "Servers without a drive that is online",
    read: ({ status }) => serversOf(status).filter((nodes) => countUp(nodes) === 0).length,
    v1: "minio_nodes_offline",
    v2: ["minio_cluster_nodes_offline_total", "cluster", "node"],
    v3: [health, "nodes_offline_count"],
  },
  {
    help: "Drives in the cluster",
    read: ({ status }) => status.nodes.length,
    v1: "minio_drives_total",
    v2: ["minio_cluster_drive_total", "cluster"],
    v3: [health, "drives_count"],
  },
  {
    help: "Drives in the cluster that respond",
    read: ({ status }) => countUp(status.nodes),
    v2: ["minio_cluster_drive_online_total", "cluster"],
    v3: [health, "drives_online_count"],
  },
  {
    help: "Drives in the cluster that do not respond",
    read: ({ status }) => countDown(status.nodes),
    v1: "minio_disks_offline",
    v2: ["minio_cluster_drive_offline_total", "cluster"],
    v3: [health, "drives_offline_count"],
  },
  {
    help: "1 if the cluster accepts writes",
    read: ({ status }) => Number(isWritable(status)),
    v2: ["minio_cluster_health_status", "cluster"],
    v3: [erasureSet, "overall_health"],
  },
  {
    help: "1 if the cluster accepts writes, and every file can be read",
    read: ({ status }) => ofSet(isWritable(status) && readsEveryFile(status)),
    v2: ["minio_cluster_health_erasure_set_status", "cluster"],
    v3: [erasureSet, "health"],
  },
  {
    help: "1 if every file can be read",
    read: ({ status }) => ofSet(readsEveryFile(status)),
    v3: [erasureSet, "read_health"],
  },
  {
    help: "1 if the cluster accepts writes",
    read: ({ status }) => ofSet(isWritable(status)),
    v3: [erasureSet, "write_health"],
  },
  {
    help: "Drives in the cluster that respond",
    read: ({ status }) => ofSet(countUp(status.nodes)),
    v2: ["minio_cluster_health_erasure_set_online_drives", "cluster"],
    v3: [erasureSet, "online_drives_count"],
  },
];

const serverFigures: readonly Figure[] = [
  {
    help: "This server's drives",
    read: ({ own }) => own.length,
    v2: ["minio_node_drive_total", "node"],
    v3: [drive, "count"],
  },
  {
    help: "This server's drives that respond",
    read: ({ own }) => countUp(own),
    v2: ["minio_node_drive_online_total", "node"],
    v3: [drive, "online_count"],
  },
  {
    help: "This server's drives that do not respond",
    read: ({ own }) => countDown(own),
    v2: ["minio_node_drive_offline_total", "node"],
    v3: [drive, "offline_count"],
  },
  {
    help: "1 if the drive responds",
    read: ({ own }) => own.map(({ member, state }) => [{ drive: member.id }, Number(state === "up")]),
    v3: [drive, "health"],
  },
  {
    help: "The size of the drive's file system",
    read: perDrive(({ totalBytes }) => totalBytes),
    v1: "disk_storage_total",
    v2: ["minio_node_drive_total_bytes", "node", "resource"],
    v3: [drive, "total_bytes"],
  },
  {
    help: "Free space on the drive's file system",
    read: perDrive(({ freeBytes }) => freeBytes),
    v1: "disk_storage_available",
    v2: ["minio_node_drive_free_bytes", "node"],
    v3: [drive, "free_bytes"],
  },
  {
    help: "Space on the drive's file system that is not free",
    read: perDrive(({ totalBytes, freeBytes }) => totalBytes - freeBytes),
    v1: "disk_storage_used",
    v2: ["minio_node_drive_used_bytes", "node", "resource"],
    v3: [drive, "used_bytes"],
  },
  {
    help: "When the oldest of the server's running nodes started, as Unix time",
    read: ({ shown }) =>
      [...Map.groupBy(shown, endpointOf)].flatMap(([server, nodes]): readonly Sample[] => {
        const starts = nodes.flatMap(({ state, status }) => (state === "up" ? (status?.startedAtMs ?? []) : []));
        return starts.length === 0 ? [] : [[{ server }, Math.min(...starts) / 1000]];
      }),
    v2: ["minio_node_process_starttime_seconds", "cluster"],
    v3: ["system/process", "start_time_seconds"],
  },
];

const usageFigures: readonly Figure[] = [
  {
    help: "Buckets",
    read: overBuckets(() => 1),
    v2: ["minio_cluster_bucket_total", "cluster"],
    v3: [objectUsage, "buckets_count"],
  },
  {
    help: "The size of all versions in all buckets",
    read: overBuckets(bytesOf),
    v2: ["minio_cluster_usage_total_bytes", "cluster"],
    v3: [objectUsage, "total_bytes"],
  },
  {
    help: "Current objects in all buckets",
    read: overBuckets(objectsOf),
    v2: ["minio_cluster_usage_object_total", "cluster"],
    v3: [objectUsage, "count"],
  },
  {
    help: "Current files and S3 versions in all buckets, without delete markers",
    read: overBuckets(versionsOf),
    v2: ["minio_cluster_usage_version_total", "cluster"],
    v3: [objectUsage, "versions_count"],
  },
  {
    help: "The size of all versions in the bucket",
    read: perBucket(bytesOf),
    v1: "bucket_usage_size",
    v2: ["minio_bucket_usage_total_bytes", "bucket"],
    v3: [bucketUsage, "total_bytes"],
  },
  {
    help: "Current objects in the bucket",
    read: perBucket(objectsOf),
    v1: "bucket_objects_count",
    v2: ["minio_bucket_usage_object_total", "bucket"],
    v3: [bucketUsage, "objects_count"],
  },
  {
    help: "Current files and S3 versions in the bucket, without delete markers",
    read: perBucket(versionsOf),
    v2: ["minio_bucket_usage_version_total", "bucket"],
    v3: [bucketUsage, "versions_count"],
  },
  {
    help: "The bucket's quota",
    read: perBucket(({ quotaBytes }) => quotaBytes),
    v2: ["minio_bucket_quota_total_bytes", "bucket"],
    v3: [bucketUsage, "quota_total_bytes"],
  },
];

function perWebhook(read: (webhook: WebhookFigures) => number): Figure["read"] {
  return ({ webhooks }) => webhooks.map((each) => [{ target_id: each.name, target_name: "webhook" }, read(each)]);
}

const eventFigures: readonly Figure[] = [
  {
    help: "Events that wait for the webhook",
    read: perWebhook(({ count }) => count),
    v2: ["minio_notify_target_queue_length", "cluster"],
  },
  {
    help: "Events that were given up, because the webhook kept refusing them",
    read: perWebhook(({ givenUp }) => givenUp),
    v2: ["minio_notify_target_failed_events", "cluster"],
  },
  {
    help: "Events that were dropped, because a backlog was at its limit",
    read: ({ webhooks }) => (webhooks.length === 0 ? undefined : webhooks.reduce((sum, each) => sum + each.dropped, 0)),
    v2: ["minio_notify_events_skipped_total", "cluster"],
    v3: ["notification", "events_skipped_total"],
  },
];

const figures = [
  ...capacityFigures,
  ...clusterFigures,
  ...serverFigures,
  ...usageFigures,
  ...eventFigures,
  ...nodeFigures,
];

/** The other groups of version 3. They have no figure, but a job that scrapes them must not fail. */
const emptyGroups = [
  "bucket/api",
  "bucket/replication",
  "cluster/config",
  "cluster/iam",
  "debug/go",
  "system/cpu",
  "system/memory",
  "system/network/internode",
  "audit",
  "ilm",
  "logger/webhook",
  "replication",
  "scanner",
];

/** A figure as one path shows it. */
export interface Series {
  readonly name: string;
  readonly figure: Figure;
  /** Labels that the version calls otherwise. */
  readonly renamed: Labels;
  readonly hasServer: boolean;
  readonly showsAllServers?: boolean;
}

/** What a scrape path shows, which may be nothing. Undefined if it is no such path. */
export function seriesOfPath(path: string): readonly Series[] | undefined {
  if (path === "/minio/prometheus/metrics")
    return figures.flatMap((figure) =>
      figure.v1 === undefined ? [] : { name: figure.v1, figure, renamed: { drive: "disk" }, hasServer: false },
    );
  const [, page] = /^\/minio\/v2\/metrics\/(cluster|node|bucket|resource)$/.exec(path) ?? [];
  if (page !== undefined)
    return figures.flatMap((figure) =>
      figure.v2?.includes(page)
        ? { name: figure.v2[0], figure, renamed: {}, hasServer: true, showsAllServers: page === "cluster" }
        : [],
    );
  // The groups for a bucket's requests and replication are followed by its name.
  const [, chosen] = /^\/minio\/metrics\/v3((?:\/bucket\/\w+(?=\/[^/]+$))|(?:\/.*)?$)/.exec(path) ?? [];
  if (chosen === undefined) return undefined;
  const isChosen = (group: string) => `/${group}/`.startsWith(`${chosen}/`);
  const series = figures.flatMap((figure) => {
    if (figure.v3 === undefined || !isChosen(figure.v3[0])) return [];
    const name = ["minio", ...figure.v3].join("_").replaceAll(/[/-]/g, "_");
    return { name, figure, renamed: { pool: "pool_id", set: "set_id" }, hasServer: figure.v3[0].startsWith("system/") };
  });
  return series.length > 0 || emptyGroups.some(isChosen) ? series : undefined;
}

export function showsBuckets(series: readonly Series[]): boolean {
  return series.some(({ figure }) => usageFigures.includes(figure));
}

/** The nodes whose counters these series need. */
export function countedNodes(series: readonly Series[], given: Pick<Figures, "self" | "status">): readonly Node[] {
  const counted = series.find(({ figure }) => nodeFigures.includes(figure));
  if (counted === undefined) return [];
  return counted.showsAllServers ? given.status.nodes : ownNodes(given);
}

function ownNodes({ self, status }: Pick<Figures, "self" | "status">): readonly Node[] {
  return serversOf(status).find((nodes) => nodes.some(({ member }) => member.id === self)) ?? [];
}

/** Returns the Prometheus text format. Every node of a server returns the same series. */
export function formatSeries(series: readonly Series[], given: Figures): Promise<string> {
  const { self, status } = given;
  const own = ownNodes(given);
  const [server] = own.filter(({ member }) => member.id === self).map(endpointOf);
  const registry = createMetrics();
  const { labeledCounter, labeledGauge } = meterOf(registry);
  for (const { name, figure, renamed, hasServer, showsAllServers } of series) {
    const value = figure.read({ ...given, own, shown: showsAllServers ? status.nodes : own }) ?? [];
    const samples = (typeof value === "number" ? [[{}, value] as const] : value).map(([labels, sample]): Sample => {
      const named = Object.fromEntries(Object.entries(labels).map(([label, text]) => [renamed[label] ?? label, text]));
      return [hasServer && server !== undefined ? { ...named, server: named["server"] ?? server } : named, sample];
    });
    const register = figure.isCounter ? labeledCounter : labeledGauge;
    register(name, figure.help, Object.keys(samples[0]?.[0] ?? {}), () => samples);
  }
  return registry.metrics();
}
