/** Turns an event into the JSON record that MinIO sends to webhooks and listeners. Receivers were written for that form. */

import { isUtf8 } from "node:buffer";
import type { FileEvent } from "../../catalog/events/event.ts";
import { storedHeaders } from "../../catalog/model/attributes.ts";
import { sizeOf } from "../../catalog/model/seal.ts";
import type { FileRecord } from "../../catalog/model/types.ts";
import { shownS3Tag } from "../../encryption/digests.ts";
import type { ClusterKeys } from "../../encryption/types.ts";

/** MinIO keeps `Expires` apart from a file's metadata, so its records lack that header. */
const shownHeaders = (Object.keys(storedHeaders) as (keyof typeof storedHeaders)[]).filter(
  (name) => name !== "expires",
);

export interface RecordOptions {
  /** Webhooks get the key encoded like a query's value, and listeners get it as it is. */
  readonly encodeKey: boolean;
  readonly region: string | undefined;
  readonly deploymentId: string;
  readonly clusterKeys: ClusterKeys;
}

/** `sequence` is in microseconds. Fields that are undefined are left out of the JSON. */
export function minioRecord(event: FileEvent, sequence: number, options: RecordOptions) {
  const { file, record, versionId, principal: principalId = "", request } = event;
  const { encodeKey, region = "", deploymentId, clusterKeys } = options;
  const slash = file.indexOf("/");
  const [bucket, key] = [file.slice(0, Math.max(slash, 0)), file.slice(slash + 1)];
  const host = request?.address ?? "";
  return {
    eventVersion: "2.0",
    eventSource: "minio:s3",
    awsRegion: region,
    eventTime: new Date(event.at).toISOString(),
    eventName: `s3:${event.name}`,
    userIdentity: { principalId },
    requestParameters: { principalId, region, sourceIPAddress: host },
    responseElements: { "x-amz-request-id": request?.id ?? "", "x-minio-deployment-id": deploymentId },
    s3: {
      s3SchemaVersion: "1.0",
      configurationId: "Config",
      bucket: { name: bucket, ownerIdentity: { principalId }, arn: `arn:aws:s3:::${bucket}` },
      object: {
        key: encodeKey ? queryEncoded(key) : key,
        size: (record && sizeOf(record)) || undefined,
        eTag: record && shownS3Tag(clusterKeys, record),
        contentType: record?.contentType,
        userMetadata: record && userMetadataOf(record),
        versionId,
        sequencer: (BigInt(sequence) * 1000n).toString(16).toUpperCase().padStart(16, "0"),
      },
    },
    source: { host, port: "", userAgent: request?.userAgent ?? "" },
  };
}

/** The body of a POST to a webhook. */
export function webhookBody(event: FileEvent, sequence: number, options: Omit<RecordOptions, "encodeKey">): string {
  const record = minioRecord(event, sequence, { ...options, encodeKey: true });
  return JSON.stringify({ EventName: record.eventName, Key: event.file, Records: [record] });
}

function userMetadataOf({ contentType, attributes = {} }: FileRecord): Readonly<Record<string, string | undefined>> {
  const { retention, isHeld } = attributes;
  const fields: Record<string, string | undefined> = {
    "content-type": contentType,
    ...Object.fromEntries(shownHeaders.map((name) => [storedHeaders[name].toLowerCase(), attributes[name]])),
    "x-amz-object-lock-mode": retention?.mode.toUpperCase(),
    "x-amz-object-lock-retain-until-date": retention && new Date(retention.until).toISOString(),
    "x-amz-object-lock-legal-hold": isHeld ? "ON" : undefined,
  };
  for (const [name, value] of Object.entries(attributes.metadata ?? {}))
    fields[`X-Amz-Meta-${name.replace(/(?<=^|-)[a-z]/g, (letter) => letter.toUpperCase())}`] = value;
  for (const [name, value] of Object.entries(fields)) if (value !== undefined) fields[name] = headerText(value);
  return fields;
}

/** Headers are stored with one character for each byte. */
function headerText(value: string): string {
  if (!/[\x80-\xff]/.test(value)) return value;
  const bytes = Buffer.from(value, "latin1");
  return isUtf8(bytes) ? bytes.toString() : value;
}

function queryEncoded(text: string): string {
  return encodeURIComponent(text).replace(/%20|[!'()*]/g, (found) =>
    found === "%20" ? "+" : `%${found.charCodeAt(0).toString(16).toUpperCase()}`,
  );
}
