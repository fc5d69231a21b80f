/**
 * The calls behind `mc admin info` and the usage in `mc stat`. Each node is a server with one drive, and the usage is
 * the caller's. Figures that deposito lacks are left out.
 */

import { z } from "zod";
import { approximateBytes } from "../../../base/approximate-bytes.ts";
import { webhookArn } from "../../../catalog/events/webhooks.ts";
import { spaceOf } from "../../../service/cluster/monitoring.ts";
import { forecast } from "../../../service/health/forecast.ts";
import type { ClusterStatus } from "../../../service/health/types.ts";
import type { BucketUsage } from "../../../service/read/bucket-usage.ts";
import { usageOfBuckets } from "../../bucket-listing.ts";
import { isoTime } from "../../iso-time.ts";
import { endpointOf } from "../minio-compat.ts";
import { type AdminCalls, type AdminRequest, adminCall } from "./call.ts";

const query = { metrics: z.literal("false", "must be false: scrape /metrics on each node instead").optional() };

export const infoCalls: AdminCalls = {
  "GET info": adminCall({ query }, serverInfo),
  "GET datausageinfo": adminCall({ query: { capacity: z.enum(["true", "false"]).optional() } }, dataUsage),
};

async function serverInfo(request: AdminRequest): Promise<object> {
  const { options, grant } = request;
  const { cluster, nodes, quorums } = await options.service.clusterStatus();
  const nowMs = options.clock.wallMs();
  const isOperator = grant.clientId === options.service.rootClientId();
  const onlineDisks = nodes.filter(({ state }) => state === "up").length;
  return {
    mode: forecast({ quorums }).acceptsWrites ? "online" : "offline",
    deploymentID: cluster,
    sqsARN: options.service.buckets.webhooks(grant).map((name) => webhookArn(name, options.settings.region)),
    ...(await usageFields(request)),
    // `mc` prints drives only for this type. As in the metrics, the cluster is one set, which has no parity.
    backend: {
      backendType: "Erasure",
      onlineDisks,
      offlineDisks: nodes.length - onlineDisks,
      totalSets: [1],
      totalDrivesPerSet: [nodes.length],
    },
    servers: nodes.map((node, index) => {
      const { startedAtMs = nowMs, build } = node.status ?? {};
      const state = node.state === "up" ? "online" : "offline";
      const uptime = state === "online" ? Math.max(0, Math.floor((nowMs - startedAtMs) / 1000)) : 0;
      const drives = [{ ...driveOf(node, isOperator), pool_index: 0, set_index: 0, disk_index: index }];
      return { state, endpoint: endpointOf(node), uptime, version: build && `deposito ${build.version}`, drives };
    }),
  };
}

/** Exact free space would tell a client the size of other clients' deposits. */
function driveOf({ member, state, status }: ClusterStatus["nodes"][number], isOperator: boolean): object {
  if (state !== "up" || status === undefined) return { endpoint: member.id, state: "offline" };
  const { totalBytes, freeBytes } = spaceOf(status);
  const round = (bytes: number) => (isOperator ? bytes : approximateBytes(bytes));
  const [totalspace, availspace] = [round(totalBytes), round(freeBytes)];
  return { endpoint: member.id, state: "ok", totalspace, usedspace: totalspace - availspace, availspace };
}

async function usageFields({ options, grant }: AdminRequest): Promise<object> {
  const buckets = await usageOfBuckets(options.service, grant.clientId);
  const { objectsCount, versionsCount, size } = sumOf(buckets);
  const [objects, versions] = [{ count: objectsCount }, { count: versionsCount }];
  return { buckets: { count: buckets.length }, objects, versions, usage: { size } };
}

async function dataUsage({ options, grant }: AdminRequest): Promise<object> {
  const buckets = await usageOfBuckets(options.service, grant.clientId);
  const { size: objectsTotalSize, ...counts } = sumOf(buckets);
  return {
    lastUpdate: isoTime(options.clock.wallMs()),
    ...counts,
    objectsTotalSize,
    bucketsCount: buckets.length,
    bucketsUsageInfo: Object.fromEntries(buckets.map((bucket) => [bucket.name, sumOf([bucket])])),
    bucketsSizes: Object.fromEntries(buckets.map((bucket) => [bucket.name, sumOf([bucket]).size])),
  };
}

/** As in MinIO, the size and the versions include the current ones. */
function sumOf(buckets: readonly BucketUsage[]): Record<"size" | "objectsCount" | "versionsCount", number> {
  const sum = (of: (bucket: BucketUsage) => number) => buckets.reduce((total, bucket) => total + of(bucket), 0);
  return {
    size: sum(({ current, versions }) => current.bytes + versions.bytes),
    objectsCount: sum(({ current }) => current.files),
    versionsCount: sum(({ current, versions }) => current.files + versions.files),
  };
}
