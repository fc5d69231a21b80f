/**
 * Versioning helpers that the S3 object operations share: reading or editing the version that `?versionId` selects,
 * finding delete markers, and setting `x-amz-version-id`.
 */

import type { OutgoingHttpHeaders } from "node:http";
import { hasCode } from "../../../base/errors.ts";
import { type BlobId, newBlobId } from "../../../base/ids.ts";
import { type FileName, originalName } from "../../../catalog/model/names.ts";
import { prefixOf } from "../../../catalog/model/object-names.ts";
import type { Action } from "../../../catalog/model/rights.ts";
import type { FileAttributes, FileRecord } from "../../../catalog/model/types.ts";
import type { S3Entry } from "../../../catalog/versions/history-entries.ts";
import { parseVersionId, type VersionId, versionIdOf } from "../../../catalog/versions/s3-version-id.ts";
import { noSuchVersion, S3Error } from "../../../s3-format/errors.ts";
import { requireMaySee } from "../../../service/request/permissions.ts";
import type { Retrieval } from "../../../service/types.ts";
import type { VersionEdit } from "../../../service/versions/s3-edit.ts";
import { conditionHeaders } from "../../headers/conditions.ts";
import type { VersionFacts } from "../auth/admit-action.ts";
import { lookupNameOf, type S3Exchange, type S3Options } from "../exchange.ts";
import { editConditions } from "../request/conditions.ts";
import { idempotentContext, isSdkRetry } from "../request/idempotency.ts";

const versionIdHeader = "x-amz-version-id";

/** @throws {S3Error} `InvalidArgument` if the id is malformed */
export function requireVersionId(text: string): VersionId {
  const id = parseVersionId(text);
  if (id === undefined) throw new S3Error("InvalidArgument", "Invalid version id specified");
  return id;
}

/**
 * Returns the version id in the request, or undefined for the current object. The id `null` also means the current
 * object if versioning was never enabled.
 */
export function requestedVersionId(
  { service }: S3Options,
  { grant, bucket, key, query }: S3Exchange,
): string | undefined {
  const versionId = query.get("versionId");
  const isUnversioned =
    versionId === "null" && service.versions.s3.versioning(grant, prefixOf(bucket) + key) === undefined;
  return isUnversioned ? undefined : versionId;
}

/** The version that a request names, as policies see it. */
export function versionFacts(options: S3Options, exchange: S3Exchange): VersionFacts {
  const { request, grant, bucket, key } = exchange;
  const versionId = key === "" ? undefined : requestedVersionId(options, exchange);
  const isRead = request.method === "GET" || request.method === "HEAD";
  const id = isRead && versionId !== undefined ? parseVersionId(versionId) : undefined;
  return { versionId, isCurrent: id && options.service.versions.s3.isCurrent(grant, prefixOf(bucket) + key, id) };
}

/**
 * Returns the record of the requested object or version. See `requireLookup` for `purpose`.
 * @throws as `retrieveVersion` does
 */
export async function requestedRecord(options: S3Options, exchange: S3Exchange, purpose?: Action): Promise<FileRecord> {
  const versionId = requestedVersionId(options, exchange);
  const name = lookupNameOf(exchange);
  if (versionId === undefined) return await options.service.record(exchange.grant, name, purpose);
  return versionOf(await options.service.versions.s3.find(exchange.grant, name, requireVersionId(versionId), purpose));
}

function versionOf(found: S3Entry | undefined): FileRecord {
  if (found === undefined) throw noSuchVersion();
  if (found.type === "version") return found.record;
  throw notAllowedOnDeleteMarker();
}

/**
 * Changes attributes of the requested object or version, if the request's preconditions hold.
 * @throws as `retrieveVersion` does; {S3Error} `PreconditionFailed`; {DepositoError} `forbidden`
 */
export async function editRequestedVersion(
  options: S3Options,
  exchange: S3Exchange,
  attributes: FileAttributes,
  editOptions: Pick<VersionEdit, "bypassesGovernance"> = {},
): Promise<FileRecord> {
  const { request, grant } = exchange;
  const name = lookupNameOf(exchange);
  const versionId = requestedVersionId(options, exchange);
  const conditionsOf = (record: FileRecord) => editConditions(options, request.headers, record);
  const context = idempotentContext(exchange, { name, operation: "edit", fingerprint: attributes });
  const isConditional = conditionHeaders.some((field) => field in request.headers);
  if (isConditional && grant.covers(name)) requireMaySee(grant, name);
  if (versionId !== undefined) {
    const id = requireVersionId(versionId);
    if ((await options.service.versions.s3.find(grant, name, id, "put"))?.type === "marker")
      throw notAllowedOnDeleteMarker();
    const edit = { ...context, ...editOptions, name, id, attributes, expect: conditionsOf };
    const record = await options.service.versions.s3.edit(edit);
    if (record === undefined) throw noSuchVersion();
    return record;
  }

  return await options.service.edit({
    name,
    metadata: { attributes },
    hidesRecord: true,
    preconditions: isConditional
      ? conditionsOf(await options.service.record(grant, name, "put"))
      : { ifMatch: undefined, ifNoneMatch: undefined },
    ...context,
  });
}

function notAllowedOnDeleteMarker(): S3Error {
  return new S3Error("MethodNotAllowed", "The specified method is not allowed against this resource.");
}

/** Returns the `x-amz-version-id` header, or no header if versioning was never enabled. */
export function versionIdHeaders(
  { service }: S3Options,
  { grant }: Pick<S3Exchange, "grant">,
  record: FileRecord,
): OutgoingHttpHeaders {
  const isShown = service.versions.s3.versioning(grant, originalName(record.name) ?? record.name) !== undefined;
  return isShown ? { [versionIdHeader]: versionIdOf(record) } : {};
}

/**
 * Creates an object, choosing its version id in advance because the response may start before the object exists.
 * @throws any error from `create`; {S3Error} `ServiceUnavailable` if another attempt created the object and the
 * response has already started with the wrong id
 */
export async function createVersion(
  options: S3Options,
  exchange: S3Exchange,
  create: (blobId: BlobId) => Promise<FileRecord>,
): Promise<FileRecord> {
  const { response } = exchange;
  const blobId = newBlobId(options.random);
  announceVersion(options, exchange, blobId);
  try {
    const record = await create(blobId);
    setVersionIdHeader(options, exchange, record);
    return record;
  } catch (error) {
    if (!response.headersSent) response.removeHeader(versionIdHeader);
    throw error;
  }
}

/** Sets `x-amz-version-id` to the version that this blob will be, unless the response has started. */
export function announceVersion({ service }: S3Options, exchange: S3Exchange, blobId: BlobId): void {
  const { response, grant, bucket, key } = exchange;
  const setting = service.versions.s3.versioning(grant, prefixOf(bucket) + key);
  if (setting !== undefined && !response.headersSent)
    response.setHeader(versionIdHeader, setting === "enabled" ? blobId : "null");
}

/**
 * Sets `x-amz-version-id` to the version that was created.
 * @throws {S3Error} `ServiceUnavailable` if the response has already started with a different id
 */
export function setVersionIdHeader(options: S3Options, exchange: S3Exchange, record: FileRecord): void {
  const { response } = exchange;
  const { [versionIdHeader]: id } = versionIdHeaders(options, exchange, record);
  if (response.getHeader(versionIdHeader) === id) return;
  if (response.headersSent)
    throw new S3Error("ServiceUnavailable", "another attempt has created this object; retry the request");
  if (id === undefined) response.removeHeader(versionIdHeader);
  else response.setHeader(versionIdHeader, id);
}

export function deleteMarkerHeaders(id: string): Readonly<Record<string, string>> {
  return { "x-amz-delete-marker": "true", [versionIdHeader]: id };
}

/**
 * Retrieves the given version of an object, or the current object if `versionId` is undefined.
 * @throws {DepositoError} `file-not-found`; {S3Error} `NoSuchVersion`; `MethodNotAllowed` if the version is a delete
 * marker
 */
export function retrieveVersion(
  { service }: S3Options,
  { grant }: Pick<S3Exchange, "grant">,
  name: FileName,
  versionId: string | undefined,
): Promise<Retrieval> {
  if (versionId === undefined) return service.retrieve(grant, name);
  const { s3 } = service.versions;
  return s3.find(grant, name, requireVersionId(versionId)).then((found) => s3.retrieval(versionOf(found), grant));
}

/**
 * Returns the id of the object's current delete marker, if any. For a retried write, returns the newest marker even if
 * versions follow it, since an earlier attempt may have left it.
 */
export async function findDeleteMarker({ service }: S3Options, exchange: S3Exchange): Promise<string | undefined> {
  const { grant, bucket, key, request } = exchange;
  const { s3 } = service.versions;
  if (s3.versioning(grant, prefixOf(bucket) + key) === undefined) return undefined;
  const isRetry = !/^(?:GET|HEAD)$/.test(request.method) && isSdkRetry(exchange);
  return await ignoreNotFound(
    async () => await s3.marker(grant, lookupNameOf(exchange), isRetry ? "newest" : "latest"),
  );
}

/** Runs `action`, and returns undefined if it fails with `file-not-found`. */
export async function ignoreNotFound<T>(action: () => Promise<T>): Promise<T | undefined> {
  try {
    return await action();
  } catch (error) {
    if (hasCode(error, "file-not-found")) return undefined;
    throw error;
  }
}
