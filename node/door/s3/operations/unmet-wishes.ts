import { S3Error } from "../errors.ts";
import { insteadOfEventHolds } from "../object-lock.ts";

const areNotEncrypted =
  "nodes do not encrypt objects: leave this out, and encrypt the disks, or the files before they are sent";

/** Why a subresource is not there, by its name. */
const reasons: Readonly<Record<string, string>> = {
  encryption: areNotEncrypted,
  notification: "nodes do not announce what becomes of objects",
  events: "nodes do not announce what becomes of objects: look again for what has changed",
  select: "nodes do not search in objects",
  replication: "the nodes of a cluster keep the replicas; copy to another cluster with mc mirror or rclone sync",
};

/** What is said where a subresource is refused. */
export function refusalOfSubresource(wanted: string, name: string): S3Error {
  const reason = reasons[name];
  return new S3Error("NotImplemented", `${wanted} is not there${reason === undefined ? "" : `: ${reason}`}`);
}

/** Wishes of a change by their header fields; `idle` is the value that wishes for nothing. */
const wishes: readonly { readonly field: RegExp; readonly idle?: string; readonly why: string }[] = [
  { field: /^x-amz-server-side-encryption-bucket-key-enabled$/, idle: "false", why: areNotEncrypted },
  { field: /^x-amz-(?:copy-source-)?server-side-encryption/, why: areNotEncrypted },
  { field: /^x-amz-website-redirect-location$/, why: "let the proxy in front of the nodes redirect" },
  { field: /^x-amz-copy-source-range$/, why: "a copy has the whole object; UploadPartCopy copies a part of one" },
  { field: /^x-amz-write-offset-bytes$/, why: "nothing is appended to an object: upload all of it" },
  { field: /^x-amz-meta-snowball-auto-extract$/, idle: "false", why: "archives are not unpacked: upload each object" },
  { field: /^x-minio-force-delete$/, why: "mc rm --recursive --force deletes the objects of a folder" },
  { field: /^x-amz-object-lock-event-hold$/, idle: "off", why: insteadOfEventHolds },
  { field: /^x-amz-object-lock-event-hold-/, why: insteadOfEventHolds },
  { field: /^x-amz-bucket-namespace$/, idle: "global", why: "each client has its own names for buckets in any case" },
  // Whole families, so that a protection or condition that S3 adds later is refused too.
  { field: /^x-amz-object-lock-(?!(?:mode|retain-until-date|legal-hold)$)/, why: "use a retention or a legal hold" },
  { field: /^x-amz-bucket-(?!(?:object-lock-enabled|object-lock-token|region)$)/, why: "buckets have no such setting" },
  { field: /^x-amz-if-/, why: "this operation has no such condition" },
  {
    field: /^x-amz-copy-source-if-(?!(?:(?:none-)?match|(?:un)?modified-since)$)/,
    why: "copies have no such condition",
  },
];

/** A change that wants what is not there must not succeed without it. `honoured`: the headers that this operation does support. */
export function refuseUnmet(headers: NodeJS.Dict<string | readonly string[]>, honoured: readonly string[] = []): void {
  for (const [name, value] of Object.entries(headers)) {
    if (!name.startsWith("x-") || honoured.includes(name)) continue;
    const wish = wishes.find(({ field }) => field.test(name));
    if (wish !== undefined && String(value).toLowerCase() !== wish.idle)
      throw new S3Error("NotImplemented", `${name} is not there: ${wish.why}`);
  }
}
