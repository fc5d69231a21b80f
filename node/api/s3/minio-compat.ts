import type { IncomingHttpHeaders, OutgoingHttpHeaders } from "node:http";
import type { FileAttributes, FileRecord } from "../../catalog/model/types.ts";
import type { Exchange } from "../exchange.ts";
import { S3Error, toS3Error } from "./errors.ts";
import type { S3Options } from "./exchange.ts";
import { unsupportedSubresource } from "./operations/unsupported.ts";
import { sendEmpty } from "./response/send.ts";
import { escapeXml } from "./xml/writer.ts";

// What programs that were made for MinIO ask besides S3.

const probePathPattern = /^\/minio\/health\/(?:live|ready|cluster|cluster\/read)$/;
const maintenanceQuery = "maintenance=true";

/**
 * Whether `mc ready`, `mc ping` or a load balancer asks how the node is. They never sign it, so no object can be meant: nobody gets one without
 * a signature.
 */
export function isHealthProbe({ request: { method, headers }, target: { path, query } }: Exchange): boolean {
  const isPlain = headers.authorization === undefined && (query === "" || query === maintenanceQuery);
  return isPlain && (method === "GET" || method === "HEAD") && probePathPattern.test(path);
}

/** 200: it is well; 412: the other nodes could not go on without this one, as was asked. */
export async function handleHealthProbe(
  { service, replication, self }: Pick<S3Options, "service" | "replication" | "self">,
  exchange: Exchange,
): Promise<void> {
  const { path, query } = exchange.target;
  if (path.endsWith("/live")) return sendEmpty(exchange, 200);
  const isReady = replication.readiness().ready;
  if (path.endsWith("/ready")) return sendEmpty(exchange, isReady ? 200 : 503);
  const { nodes, leader } = await service.clusterStatus();
  const voters = nodes.filter(({ membership }) => membership === "voter");
  const quorum = Math.floor(voters.length / 2) + 1;
  const up = voters.filter(({ state }) => state === "up");
  const others = up.filter(({ member }) => member.id !== self);
  const isHealthy = isReady && leader !== undefined && up.length >= quorum;
  const status = !isHealthy ? 503 : query === maintenanceQuery && others.length < quorum ? 412 : 200;
  sendEmpty(exchange, status, { "x-minio-write-quorum": quorum });
}

/** `mc watch` and `mc mirror --watch` want a stream of changes, of each kind that they name. @throws {S3Error} `NotImplemented` */
export function refuseWatch({ target }: Exchange): void {
  if (/(?:^|&)events=s3(?::|%3A)/i.test(target.query)) throw unsupportedSubresource("GET ?events", "events");
}

/** What to answer to `mc admin`, which asks a bucket that only MinIO has. */
export function mapAdminApiError({ target }: Exchange, error: unknown): unknown {
  const { code } = toS3Error(error) ?? {};
  if (!target.path.startsWith("/minio/admin/") || (code !== "NoSuchBucket" && code !== "NotImplemented")) return error;
  return new S3Error(
    "NotImplemented",
    "this is deposito, and not MinIO: use deposito status, deposito client and deposito node in place of mc admin",
  );
}

/** Programs of MinIO read here what stands in no body, as that of a HEAD. */
export function minioErrorHeaders({ code, message }: S3Error): Readonly<Record<string, string>> {
  return { "x-minio-error-code": code, "x-minio-error-desc": message.replace(/[^ -~]/g, "?") };
}

/** The header fields and tags of an object, as MinIO puts them into its lists: `mc find --metadata`, `--tags` and `mc mirror` go by them. */
export function listedMetadata({
  attributes = {},
  contentType,
}: Pick<FileRecord, "attributes" | "contentType">): string {
  const { metadata = {}, tags = {} } = attributes;
  const fields = Object.entries(metadata)
    .filter(([name]) => /^[\w.-]+$/.test(name)) // others cannot name an element
    .map(
      ([name, value]) => [canonicalHeaderName(`x-amz-meta-${name}`), Buffer.from(value, "latin1").toString()] as const,
    );
  const elements = [["content-type", contentType] as const, ...fields]
    .map(([name, value]) => `<${name}>${escapeXml(value)}</${name}>`)
    .join("");
  return `<UserMetadata>${elements}</UserMetadata><UserTags>${escapeXml(new URLSearchParams(tags).toString())}</UserTags>`;
}

/** The tags of an object that is read to be copied to another server: `mc mirror --preserve` asks for them with a directive of MinIO's. */
export function taggingHeader(headers: IncomingHttpHeaders, { tags }: FileAttributes = {}): OutgoingHttpHeaders {
  const isRequested = headers["x-amz-tagging-directive"] === "ACCESS" && tags !== undefined;
  return isRequested ? { "x-amz-tagging": new URLSearchParams(tags).toString() } : {};
}

/** `X-Amz-Meta-Mtime`, as Go writes the names of header fields. */
function canonicalHeaderName(name: string): string {
  return name.replace(/(?:^|-)[a-z]/g, (start) => start.toUpperCase());
}
