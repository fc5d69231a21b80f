import type { OutgoingHttpHeaders } from "node:http";
import { hasCode } from "../../base/errors.ts";
import { type BlobId, newBlobId } from "../../base/ids.ts";
import type { FileAttributes } from "../../catalog/attributes.ts";
import { type FileName, nameBefore } from "../../catalog/names.ts";
import type { FileRecord } from "../../catalog/types.ts";
import type { VersionEdit } from "../../depot/history/s3-edit.ts";
import { parseVersionId, type VersionId, versionIdOf } from "../../depot/history/version-id.ts";
import type { Retrieval } from "../../depot/types.ts";
import { conditionFields } from "../conditions.ts";
import { editConditions } from "./conditions.ts";
import { noSuchVersion, S3Error } from "./errors.ts";
import { prefixOf, type S3Exchange, type S3Options, soughtNameOf } from "./exchange.ts";
import { askedOnce, isLaterAttempt } from "./invocation.ts";

const idField = "x-amz-version-id";

/** @throws {S3Error} `InvalidArgument`: no version ever had such an id */
export function versionIn(text: string): VersionId {
  const id = parseVersionId(text);
  if (id === undefined) throw new S3Error("InvalidArgument", "Invalid version id specified");
  return id;
}

/** The version that a request names; undefined: the object as it is, also where it never had versions. */
export function askedVersion({ depot }: S3Options, { grant, bucket, key, query }: S3Exchange): string | undefined {
  const versionId = query.get("versionId");
  const isPlain = versionId === "null" && depot.versions.s3.setting(grant, prefixOf(bucket) + key) === undefined;
  return isPlain ? undefined : versionId;
}

/** What is known of the object, or of the version, that a request is about. @throws as `retrieveVersion` */
export async function recordAsked(options: S3Options, exchange: S3Exchange): Promise<FileRecord> {
  const versionId = askedVersion(options, exchange);
  return (await retrieveVersion(options, exchange, soughtNameOf(exchange), versionId)).record;
}

/**
 * Changes what is said of it, where the request's own conditions hold.
 * @throws as `retrieveVersion`; {S3Error} `PreconditionFailed`; {DepositoError} `forbidden`
 */
export async function changeAsked(
  options: S3Options,
  exchange: S3Exchange,
  attributes: FileAttributes,
  terms: Pick<VersionEdit, "mayShorten"> = {},
): Promise<FileRecord> {
  const { request, grant } = exchange;
  const name = soughtNameOf(exchange);
  const versionId = askedVersion(options, exchange);
  const conditionsOf = (record: FileRecord) => editConditions(request.headers, record, options.clock.wallMs());
  const once = askedOnce(exchange, { name, verb: "edit", said: attributes });
  if (versionId !== undefined) {
    const id = versionIn(versionId);
    if ((await options.depot.versions.s3.find(grant, name, id))?.type === "marker") throw notOfMarkers();
    const edit = { ...once, ...terms, name, id, attributes, expect: conditionsOf };
    const record = await options.depot.versions.s3.edit(edit);
    if (record === undefined) throw noSuchVersion();
    return record;
  }
  const isConditional = conditionFields.some((field) => field in request.headers);
  return await options.depot.edit({
    name,
    terms: { attributes },
    preconditions: isConditional
      ? conditionsOf(await options.depot.record(grant, name))
      : { ifMatch: undefined, ifNoneMatch: undefined },
    ...once,
  });
}

function notOfMarkers(): S3Error {
  return new S3Error("MethodNotAllowed", "The specified method is not allowed against this resource.");
}

/** Nothing where versions were never switched on. */
export function versionIdFields(
  { depot }: S3Options,
  { grant }: Pick<S3Exchange, "grant">,
  record: FileRecord,
): OutgoingHttpHeaders {
  const isShown = depot.versions.s3.setting(grant, nameBefore(record.name) ?? record.name) !== undefined;
  return isShown ? { [idField]: versionIdOf(record) } : {};
}

/**
 * Makes a new object whose answer may have to begin before it is there: the id of its version is chosen before.
 * @throws what `make` throws; {S3Error} `ServiceUnavailable`: another attempt has made it, and the answer has begun with the wrong id
 */
export async function makeVersion(
  options: S3Options,
  exchange: S3Exchange,
  make: (blobId: BlobId) => Promise<FileRecord>,
): Promise<FileRecord> {
  const { response, grant, bucket, key } = exchange;
  const blobId = newBlobId(options.chance);
  const setting = options.depot.versions.s3.setting(grant, prefixOf(bucket) + key);
  if (setting !== undefined) response.setHeader(idField, setting === "enabled" ? blobId : "null");
  try {
    const record = await make(blobId);
    tellVersion(options, exchange, record);
    return record;
  } catch (error) {
    if (!response.headersSent) response.removeHeader(idField);
    throw error;
  }
}

/** Says which version was made, in an answer that may have begun. @throws likewise */
export function tellVersion(options: S3Options, exchange: S3Exchange, record: FileRecord): void {
  const { response } = exchange;
  const { [idField]: id } = versionIdFields(options, exchange, record);
  if (response.getHeader(idField) === id) return;
  if (response.headersSent) throw new S3Error("ServiceUnavailable", "another attempt has made this object: ask again");
  if (id === undefined) response.removeHeader(idField);
  else response.setHeader(idField, id);
}

export function markerFields(id: string): Readonly<Record<string, string>> {
  return { "x-amz-delete-marker": "true", [idField]: id };
}

/**
 * The object, or the version of it that is asked for.
 * @throws {DepositoError} `file-not-found`; {S3Error} `NoSuchVersion`, `MethodNotAllowed`: it is a delete marker
 */
export async function retrieveVersion(
  { depot }: S3Options,
  { grant }: Pick<S3Exchange, "grant">,
  name: FileName,
  versionId: string | undefined,
): Promise<Retrieval> {
  if (versionId === undefined) return await depot.retrieve(grant, name);
  const { s3 } = depot.versions;
  const id = versionIn(versionId);
  const found = await s3.find(grant, name, id);
  if (found === undefined) throw noSuchVersion();
  if (found.type === "version") return s3.retrieval(found.record);
  throw notOfMarkers();
}

/** The delete marker that stands for an object now, or that a repeated request has left. Undefined: there is none. */
export async function markerOf({ depot }: S3Options, exchange: S3Exchange): Promise<string | undefined> {
  const { grant, bucket, key, request } = exchange;
  const { s3 } = depot.versions;
  if (s3.setting(grant, prefixOf(bucket) + key) === undefined) return undefined;
  const isRepeated = !/^(?:GET|HEAD)$/.test(request.method) && isLaterAttempt(exchange);
  return await unlessMissing(
    async () => await s3.marker(grant, soughtNameOf(exchange), isRepeated ? "newest" : "latest"),
  );
}

/** Undefined: there is no such file. */
export async function unlessMissing<T>(act: () => Promise<T>): Promise<T | undefined> {
  try {
    return await act();
  } catch (error) {
    if (hasCode(error, "file-not-found")) return undefined;
    throw error;
  }
}
