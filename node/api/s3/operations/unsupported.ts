import { S3Error } from "../errors.ts";
import { eventHoldAdvice } from "../object/lock.ts";

const noEncryptionReason =
  "nodes do not encrypt objects: leave this out, and encrypt the disks, or the files before they are sent";

/** Why a subresource is not there, by its name. */
const reasons: Readonly<Record<string, string>> = {
  encryption: noEncryptionReason,
  notification: "nodes do not announce what becomes of objects",
  events: "nodes do not announce what becomes of objects: look again for what has changed",
  select: "nodes do not search in objects",
  replication: "the nodes of a cluster keep the replicas; copy to another cluster with mc mirror or rclone sync",
};

/** What is said where a subresource is refused. */
export function unsupportedSubresource(description: string, name: string): S3Error {
  const reason = reasons[name];
  return new S3Error("NotImplemented", `${description} is not there${reason === undefined ? "" : `: ${reason}`}`);
}

/** Wishes of a change by their header fields; `defaultValue` is the value that wishes for nothing. */
const unsupportedHeaders: readonly {
  readonly field: RegExp;
  readonly defaultValue?: string;
  readonly reason: string;
}[] = [
  { field: /^x-amz-server-side-encryption-bucket-key-enabled$/, defaultValue: "false", reason: noEncryptionReason },
  { field: /^x-amz-(?:copy-source-)?server-side-encryption/, reason: noEncryptionReason },
  { field: /^x-amz-website-redirect-location$/, reason: "let the proxy in front of the nodes redirect" },
  { field: /^x-amz-copy-source-range$/, reason: "a copy has the whole object; UploadPartCopy copies a part of one" },
  { field: /^x-amz-write-offset-bytes$/, reason: "nothing is appended to an object: upload all of it" },
  {
    field: /^x-amz-meta-snowball-auto-extract$/,
    defaultValue: "false",
    reason: "archives are not unpacked: upload each object",
  },
  { field: /^x-minio-force-delete$/, reason: "mc rm --recursive --force deletes the objects of a folder" },
  { field: /^x-amz-object-lock-event-hold$/, defaultValue: "off", reason: eventHoldAdvice },
  { field: /^x-amz-object-lock-event-hold-/, reason: eventHoldAdvice },
  {
    field: /^x-amz-bucket-namespace$/,
    defaultValue: "global",
    reason: "each client has its own names for buckets in any case",
  },
  // Whole families, so that a protection or condition that S3 adds later is refused too.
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

/** A change that wants what is not there must not succeed without it. `supported`: the headers that this operation does support. */
export function refuseUnsupportedHeaders(
  headers: NodeJS.Dict<string | readonly string[]>,
  supported: readonly string[] = [],
): void {
  for (const [name, value] of Object.entries(headers)) {
    if (!name.startsWith("x-") || supported.includes(name)) continue;
    const unsupported = unsupportedHeaders.find(({ field }) => field.test(name));
    if (unsupported !== undefined && String(value).toLowerCase() !== unsupported.defaultValue)
      throw new S3Error("NotImplemented", `${name} is not there: ${unsupported.reason}`);
  }
}
