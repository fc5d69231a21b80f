/** Refuses the query parameters and checksum headers that an S3 operation would ignore. */

import type { IncomingHttpHeaders } from "node:http";
import { S3Error } from "../../../s3-format/errors.ts";
import { isChecksumOfNothing } from "../../../s3-format/object/checksums.ts";
import type { S3Exchange } from "../exchange.ts";
import type { Inputs } from "../route-inputs.ts";
import { isCommonParameter } from "./subresource.ts";

export interface DeclaredOperation extends Inputs {
  /** Such as `PUT /{bucket}/{key}?acl`. */
  readonly description: string;
  readonly subresource: string;
}

const advice: Readonly<Record<string, string>> = {
  partNumber: "a part needs the uploadId that CreateMultipartUpload returned",
  marker: "only ListObjects without list-type has it",
  "start-after": "it needs list-type=2",
  "continuation-token": "it needs list-type=2",
};

/** SDKs send an option that is set to an empty string. These then ask for nothing. */
const optionalHeaders =
  /^x-amz-(?:acl|grant-.*|(?:sdk-)?checksum-algorithm|checksum-(?:type|mode)|website-redirect-location|(?:copy-source-)?server-side-encryption.*)$/;

/** Removes the headers that count as absent when they are empty. */
export function dropEmptyHeaders(headers: IncomingHttpHeaders): void {
  for (const name in headers) if (headers[name] === "" && optionalHeaders.test(name)) delete headers[name];
}

/** @throws {S3Error} `InvalidArgument`, `InvalidRequest` */
export function refuseUnreadInputs(
  { request: { method, headers }, query, key }: Pick<S3Exchange, "request" | "query" | "key">,
  operation: DeclaredOperation,
): void {
  const { description, subresource, parameters = [] } = operation;
  for (const [name, value] of query) {
    if (name === subresource || parameters.includes(name) || isCommonParameter(name)) continue;
    // Clients send all parameters of their listings, used or not. In a change, an empty one is an unset variable.
    if (value === "" && (method === "GET" || method === "HEAD")) continue;
    if (name === "versionId" && value === "null" && key !== "") continue;
    const next = (Object.hasOwn(advice, name) && advice[name]) || "leave it out, or begin its name with x-";
    const details = { ArgumentName: name, ArgumentValue: value };
    throw new S3Error("InvalidArgument", `${description} has no parameter ${name}: ${next}`, details);
  }
  const checksums = ("x-amz-copy-source" in headers && operation.checksumsOfCopy) || operation.checksums;
  for (const name in headers) {
    if (!name.startsWith(checksumPrefix)) continue;
    const suffix = name.slice(checksumPrefix.length);
    const kind = suffix === "algorithm" || suffix === "type" || suffix === "mode" ? suffix : "value";
    if (checksums?.includes(kind) === true || isChecksumOfNothing(suffix, String(headers[name]))) continue;
    throw new S3Error("InvalidRequest", `${description} does not use ${name}: leave it out`);
  }
}

const checksumPrefix = "x-amz-checksum-";
