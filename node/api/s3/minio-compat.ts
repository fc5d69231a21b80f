/**
 * MinIO's extensions to S3 that `mc` and other MinIO clients rely on: health probes, error headers, and metadata in
 * listings.
 */

import type { IncomingHttpHeaders, OutgoingHttpHeaders } from "node:http";
import { formatAddress } from "../../base/addresses.ts";
import type { FileAttributes, FileRecord } from "../../catalog/model/types.ts";
import { majority } from "../../raft/quorum.ts";
import { escapeXml } from "../../s3-format/xml/writer.ts";
import { forecastNow } from "../../service/health/forecast.ts";
import type { ClusterStatus } from "../../service/health/types.ts";
import type { Exchange } from "../exchange.ts";
import type { S3Options } from "./exchange.ts";
import { sendEmpty } from "./response/send.ts";

const probePathPattern = /^\/minio\/health\/(?:live|ready|cluster|cluster\/read)$/;
const maintenanceQuery = "maintenance=true";

/**
 * Whether the request is a health probe from `mc ready`, `mc ping` or a load balancer. Probes are never signed, so they
 * cannot be mistaken for a signed read of an object with the same path.
 */
export function isHealthProbe({ request: { method, headers }, target: { path, query } }: Exchange): boolean {
  const isPlain = headers.authorization === undefined && (query === "" || query === maintenanceQuery);
  return isPlain && (method === "GET" || method === "HEAD") && probePathPattern.test(path);
}

/**
 * Responds with 200 if healthy and 503 if not. As in MinIO, `cluster` asks about writes and `cluster/read` about reads.
 * With `maintenance=true`, 412 means that they would fail without this server.
 */
export async function handleHealthProbe(
  { service, readiness }: Pick<S3Options, "service" | "readiness">,
  exchange: Exchange,
): Promise<void> {
  const { path, query } = exchange.target;
  if (path.endsWith("/live")) return sendEmpty(exchange, 200);
  const isReady = readiness().ready;
  if (path.endsWith("/ready")) return sendEmpty(exchange, isReady ? 200 : 503);
  const status = await service.clusterStatus();
  const headers = { "x-minio-write-quorum": majority(status.quorums.configuration.voters.length) };
  const { servesReads, acceptsWrites } = forecastNow(status);
  if (!isReady || !servesReads) return sendEmpty(exchange, 503, headers);
  const isRead = path.endsWith("/read");
  if (query !== maintenanceQuery) return sendEmpty(exchange, isRead || acceptsWrites ? 200 : 503, headers);
  const { keepsReads, reasons } = await service.forecastStop();
  const mayStop = isRead ? keepsReads : reasons.length === 0;
  sendEmpty(exchange, mayStop ? 200 : 412, headers);
}

/** The name of a server for MinIO's tools, which also probe it. It is the S3 address, where that is known. */
export function endpointOf({ member, status }: ClusterStatus["nodes"][number]): string {
  return formatAddress(status?.s3 ?? status?.api ?? member.api);
}

/**
 * Formats an object's metadata and tags as MinIO includes them in listings. `mc find --metadata`, `mc find --tags` and
 * `mc mirror` depend on them.
 */
export function listedMetadata({
  attributes = {},
  contentType,
}: Pick<FileRecord, "attributes" | "contentType">): string {
  const { metadata = {}, tags = {} } = attributes;
  const fields = Object.entries(metadata)
    .filter(([name]) => /^[\w.-]+$/.test(name)) // other names are not valid as XML element names
    .map(
      ([name, value]) => [canonicalHeaderName(`x-amz-meta-${name}`), Buffer.from(value, "latin1").toString()] as const,
    );
  const elements = [["content-type", contentType] as const, ...fields]
    .map(([name, value]) => `<${name}>${escapeXml(value)}</${name}>`)
    .join("");
  return `<UserMetadata>${elements}</UserMetadata><UserTags>${escapeXml(new URLSearchParams(tags).toString())}</UserTags>`;
}

/**
 * Returns an object's tags as a response header if the request has MinIO's `x-amz-tagging-directive: ACCESS`.
 * `mc mirror --preserve` sends that directive when it copies an object to another server.
 */
export function taggingHeader(headers: IncomingHttpHeaders, { tags }: FileAttributes = {}): OutgoingHttpHeaders {
  const isRequested = headers["x-amz-tagging-directive"] === "ACCESS" && tags !== undefined;
  return isRequested ? { "x-amz-tagging": new URLSearchParams(tags).toString() } : {};
}

/** Capitalizes a header name as Go does: `X-Amz-Meta-Mtime`. */
function canonicalHeaderName(name: string): string {
  return name.replace(/(?:^|-)[a-z]/g, (start) => start.toUpperCase());
}

/** The operations that MinIO does not call by Amazon's names. */
const minioNames: Readonly<Record<string, string>> = {
  CreateBucket: "PutBucket",
  ListObjects: "ListObjectsV1",
  DeleteObjects: "DeleteMultipleObjects",
  PostObject: "PostPolicyBucket",
  CreateMultipartUpload: "NewMultipartUpload",
  UploadPart: "PutObjectPart",
  UploadPartCopy: "CopyObjectPart",
  ListParts: "ListObjectParts",
  GetObjectLockConfiguration: "GetBucketObjectLockConfig",
  PutObjectLockConfiguration: "PutBucketObjectLockConfig",
  ListenBucketNotification: "ListenNotification",
};

export function minioNameOf(operation: string): string {
  return minioNames[operation] ?? operation;
}
