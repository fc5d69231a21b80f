/**
 * Rejects requests for S3 features that deposito does not support. Each `NotImplemented` error names the subresource or
 * header and, where possible, an alternative.
 */

import { S3Error } from "../../../s3-format/errors.ts";
import { eventHoldAdvice } from "../../../s3-format/object/lock.ts";

const unusedEncryption = "this operation has no such encryption option; leave it out";

/** The explanation for each unsupported subresource, by name. */
const reasons: Readonly<Record<string, string>> = {
  notification: "PUT an empty NotificationConfiguration to remove the subscriptions",
  select: "nodes do not query the contents of objects",
  replication: "a cluster replicates only among its own nodes; copy to another cluster with mc mirror or rclone sync",
};

export function unsupportedSubresource(description: string, name: string): S3Error {
  const reason = reasons[name];
  return new S3Error("NotImplemented", `${description} is not supported${reason === undefined ? "" : `: ${reason}`}`);
}

/**
 * Headers of write requests that ask for an unsupported feature. `defaultValue` leaves the feature off, and is
 * accepted.
 */
const unsupportedHeaders: readonly {
  readonly field: RegExp;
  readonly defaultValue?: string;
  readonly reason: string;
}[] = [
  { field: /^x-amz-server-side-encryption-bucket-key-enabled$/, defaultValue: "false", reason: unusedEncryption },
  {
    field: /^x-amz-server-side-encryption-context$/,
    // `{}` in Base64.
    defaultValue: "e30=",
    reason: "there is no key service that could check a context; leave it out",
  },
  { field: /^x-amz-(?:copy-source-)?server-side-encryption/, reason: unusedEncryption },
  {
    field: /^x-amz-website-redirect-location$/,
    reason: "configure redirects in a reverse proxy in front of the nodes",
  },
  {
    field: /^x-amz-copy-source-range$/,
    reason: "CopyObject copies the whole object; use UploadPartCopy to copy a range",
  },
  { field: /^x-amz-write-offset-bytes$/, reason: "objects cannot be appended to; upload the whole object" },
  {
    field: /^x-amz-meta-snowball-auto-extract$/,
    defaultValue: "false",
    reason: "archives are not unpacked; upload each object separately",
  },
  // Such a source's uploads cannot keep their ids here, so its deletions would only shrink the copy.
  {
    field: /^x-minio-source-replication-request$/,
    reason: "a bucket cannot be the target of MinIO's replication; copy it with mc mirror",
  },
  { field: /^x-minio-force-delete$/, reason: "use mc rm --recursive --force to delete the objects in a folder" },
  { field: /^x-amz-object-lock-event-hold$/, defaultValue: "off", reason: eventHoldAdvice },
  { field: /^x-amz-object-lock-event-hold-/, reason: eventHoldAdvice },
  {
    field: /^x-amz-bucket-namespace$/,
    defaultValue: "global",
    reason: "bucket names are always scoped to their client",
  },
  // These patterns match whole header families, so that a protection or condition that S3 adds later is also rejected.
  { field: /^x-amz-object-lock-(?!(?:mode|retain-until-date|legal-hold)$)/, reason: "use a retention or a legal hold" },
  {
    field: /^x-amz-bucket-(?!(?:object-lock-enabled|object-lock-token|region)$)/,
    reason: "buckets have no such setting",
  },
  { field: /^x-amz-if-/, reason: "this operation has no such condition" },
  {
    field: /^x-amz-copy-source-if-(?!(?:(?:none-)?match|(?:un)?modified-since)$)/,
    reason: "copies have no such condition",
  },
];

/**
 * Rejects a write that asks for an unsupported feature, so that the feature is never silently ignored. `supported`
 * lists the headers that this operation does support.
 */
export function refuseUnsupportedHeaders(
  headers: NodeJS.Dict<string | readonly string[]>,
  supported: readonly string[] = [],
): void {
  for (const name in headers) {
    if (!name.startsWith("x-") || supported.includes(name)) continue;
    const unsupported = unsupportedHeaders.find(({ field }) => field.test(name));
    if (unsupported !== undefined && String(headers[name]).toLowerCase() !== unsupported.defaultValue)
      throw new S3Error("NotImplemented", `${name} is not supported: ${unsupported.reason}`);
  }
}
