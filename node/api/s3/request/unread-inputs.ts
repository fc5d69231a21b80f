/**
 * Decides about the query parameters and checksums that an S3 operation does not read. One that would limit or protect
 * something is refused. All others are ignored, as at MinIO.
 */

import type { IncomingHttpHeaders } from "node:http";
import { S3Error } from "../../../s3-format/errors.ts";
import { isChecksumOfNothing } from "../../../s3-format/object/checksums.ts";
import type { S3Exchange } from "../exchange.ts";
import { type Inputs, linkedHeaders } from "../route-inputs.ts";
import { isCommonParameter, selectsOperation } from "./subresource.ts";

export interface DeclaredOperation {
  /** Such as `PUT /{bucket}/{key}?acl`. */
  readonly description: string;
  readonly subresource: string;
  readonly parameters: Inputs;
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

type Request = Pick<S3Exchange, "request" | "query" | "key">;

/** Where a listing starts. */
const position = /^(?:(?:key-|version-id-|upload-id-|part-number-)?marker|start-after|continuation-token)$/i;
/** What a request is about, and how much of it. */
const limit = /^(?:versionId|partNumber|prefix|suffix|delimiter|max-.+)$/;

/** @throws {S3Error} `InvalidArgument`, `InvalidRequest` */
export function refuseUnreadInputs(exchange: Request, operation: DeclaredOperation): void {
  const { request, query, key } = exchange;
  const { description, subresource, parameters } = operation;
  const isRead = request.method === "GET" || request.method === "HEAD";
  for (const [name, value] of query) {
    if (name === subresource || parameters.includes(name) || isCommonParameter(name)) continue;
    // Clients send all parameters of their listings, used or not. In a change, an empty one is an unset variable.
    if (value === "" && isRead) continue;
    if (name === "versionId" && value === "null" && key !== "") continue;
    const meant = parameters.find((each) => lettersOf(each) === lettersOf(name));
    const isMisspelt =
      meant !== undefined && (limit.test(meant) || position.test(meant) || linkedHeaders.includes(meant));
    if (!isMisspelt && !(isRead ? isLostPosition : limitsChange)(name, exchange, operation)) continue;
    const next = meant === undefined ? (advice[name] ?? "leave it out") : `write it as ${meant}`;
    const details = { ArgumentName: name, ArgumentValue: value };
    throw new S3Error("InvalidArgument", `${description} has no parameter ${name}: ${next}`, details);
  }
  const isCopy =
    request.method === "PUT" &&
    key !== "" &&
    /^(?:uploadId)?$/.test(subresource) &&
    "x-amz-copy-source" in request.headers;
  if (isCopy || (request.method === "POST" && subresource === "uploads")) refuseChecksum(request.headers, description);
}

/** `versionId`, `version-id` and `VERSION_ID` have the same. */
function lettersOf(name: string): string {
  return name.toLowerCase().replaceAll(/[-_]/g, "");
}

/** A listing that ignored its only position would return its first page for ever. */
function isLostPosition(name: string, { query }: Request, { parameters }: DeclaredOperation): boolean {
  if (!position.test(name)) return false;
  const own = parameters.filter((each) => position.test(each));
  return own.length > 0 && !own.some((each) => query.get(each));
}

/** Whether the change would hit more than the caller named: a part without an upload id would replace the whole object. */
function limitsChange(name: string, { request, key }: Request, { subresource }: DeclaredOperation): boolean {
  const letters = lettersOf(name);
  if (selectsOperation(name) || /version|^if|^(?:id|ruleid|uploadid|metadata|dryrun)$/.test(letters)) return true;
  if (key === "") return letters === "prefix";
  return letters === "partnumber" && (subresource === "" || request.method === "DELETE");
}

/** For a request that stores bytes from elsewhere, which are not compared with it. SDKs add that of the empty body. */
function refuseChecksum(headers: IncomingHttpHeaders, description: string): void {
  for (const name in headers) {
    const [, algorithm] = /^x-amz-checksum-(?!(?:algorithm|type|mode)$)(.*)/.exec(name) ?? [];
    if (algorithm !== undefined && !isChecksumOfNothing(algorithm, String(headers[name])))
      throw new S3Error("InvalidRequest", `${description} does not use ${name}: leave it out`);
  }
}
