/**
 * The S3 operations DeleteObject and DeleteObjects (up to 1,000 keys per request). Both support conditional deletes and
 * the permanent deletion of a version by its id.
 */

import type { IncomingHttpHeaders } from "node:http";
import { hasCode } from "../../../../base/errors.ts";
import type { FileName } from "../../../../catalog/model/names.ts";
import { prefixOf } from "../../../../catalog/model/object-names.ts";
import { contentTag } from "../../../../catalog/model/preconditions.ts";
import { modifiedAtOf } from "../../../../catalog/model/record-updates.ts";
import { sizeOf } from "../../../../catalog/model/seal.ts";
import type { FileRecord } from "../../../../catalog/model/types.ts";
import { markerIdOf, parseVersionId, type VersionId } from "../../../../catalog/versions/s3-version-id.ts";
import { noSuchVersion, S3Error, toS3Error } from "../../../../s3-format/errors.ts";
import { documentShape, flag, group, list, type Parsed, text } from "../../../../s3-format/xml/shape.ts";
import { escapeXml, type XmlFields } from "../../../../s3-format/xml/writer.ts";
import type { FileChange } from "../../../../service/batch/types.ts";
import { refusalOf, requireMaySee } from "../../../../service/request/permissions.ts";
import type { RemoveResult } from "../../../../service/types.ts";
import { uniqueIdOf } from "../../../../service/versions/s3-find.ts";
import { conditionHeaders, floorToSecondMs } from "../../../headers/conditions.ts";
import { requireAnyDelete } from "../../auth/rights.ts";
import { lookupNameOf, requestContextOf, requireBucket, type S3Exchange, type S3Options } from "../../exchange.ts";
import { bypassesGovernance } from "../../object/lock.ts";
import {
  deleteMarkerHeaders,
  findDeleteMarker,
  ignoreNotFound,
  requestedVersionId,
  requireVersionId,
} from "../../object/versions.ts";
import { editConditions, preconditionFailed, writeConditions } from "../../request/conditions.ts";
import { headerValue } from "../../request/header-value.ts";
import { idempotentBatchContext, idempotentContext, isSdkRetry } from "../../request/idempotency.ts";
import { readDocument } from "../../request/read-document.ts";
import { resolveKey } from "../../request/resolve-key.ts";
import { sendEmpty, sendXmlWithKeepAlive } from "../../response/send.ts";

const maxKeys = 1000;
/** Upper bound for one entry of the response, without its key and version id: the XML tags and the error text. */
const maxErrorEntryBytes = 512;

/** Several times the longest valid value. Conditions are written to the log, so their total size must stay small. */
const shortText = text(256);
const objectShape = group({
  Key: text(),
  VersionId: shortText,
  ETag: shortText,
  Size: shortText,
  LastModifiedTime: shortText,
});
const deleteDocument = documentShape("Delete", { Object: list(objectShape, maxKeys), Quiet: flag });
type ObjectElement = Parsed<typeof objectShape>;

/** S3's size and modification time conditions, which apply in addition to `If-Match`. Undefined matches any value. */
interface DeleteConditions {
  readonly sizeBytes: string | undefined;
  readonly modifiedAt: string | undefined;
}

/** DeleteObject. Succeeds even if the object does not exist. */
export async function deleteObject(options: S3Options, exchange: S3Exchange): Promise<void> {
  const { headers } = exchange.request;
  requireOwnFolder(exchange);
  const expected = {
    sizeBytes: headerValue(headers["x-amz-if-match-size"]),
    modifiedAt: headerValue(headers["x-amz-if-match-last-modified-time"]),
  };
  const versionId = requestedVersionId(options, exchange);
  if (versionId !== undefined) return await deleteVersion(options, exchange, versionId, expected);
  // Undefined if the object does not exist and no earlier attempt of this request deleted it.
  const removed = await ignoreNotFound(async () => {
    const { name, preconditions, needsNoFile } = await prepareRemoval(options, exchange, headers, expected);
    const fingerprint = [headers["if-match"], expected];
    const context = idempotentContext(exchange, { name, operation: "remove", fingerprint });
    return await options.service.remove(name, { ...preconditions, ...context, needsNoFile });
  });
  // Check the bucket only afterwards: it can disappear with its last object, and a retry must still succeed.
  if (removed === undefined) await requireBucket(options, exchange);
  const marker = await resultingMarkerId(options, exchange, removed);
  sendEmpty(exchange, 204, marker === undefined ? {} : deleteMarkerHeaders(marker));
}

/** The service takes a name outside the key's folders for a missing file, whose deletion S3 reports as a success. */
function requireOwnFolder({ grant, bucket, key }: S3Exchange): void {
  const name = prefixOf(bucket) + key;
  if (!grant.covers(name)) throw refusalOf(grant, "delete", name, `delete only in ${grant.folders.join(", ")}`);
}

async function resultingMarkerId(
  options: S3Options,
  exchange: S3Exchange,
  removed: RemoveResult | undefined,
): Promise<string | undefined> {
  return removed?.marker === undefined ? await findDeleteMarker(options, exchange) : markerIdOf(removed.marker);
}

/** Permanently deletes a version or a delete marker. */
async function deleteVersion(
  options: S3Options,
  exchange: S3Exchange,
  versionId: string,
  expected: DeleteConditions,
): Promise<void> {
  const { s3 } = options.service.versions;
  const id = requireVersionId(versionId);
  await requireBucket(options, exchange);
  const isMarker = await ignoreNotFound(async () => {
    const name = lookupNameOf(exchange);
    const target = await resolveVersion(options, exchange, id, exchange.request.headers, expected);
    const { idempotency, ...context } = idempotentContext(exchange, { name, operation: "remove" });
    const removals = [{ name, id: target.id, idempotency }];
    const [refusal] = (await s3.remove({ ...context, removals, mayShorten: bypassesGovernance(exchange) })).values();
    if (refusal !== undefined) throw refusal;
    return target.isMarker;
  });
  sendEmpty(exchange, 204, isMarker === true ? deleteMarkerHeaders(versionId) : { "x-amz-version-id": versionId });
}

/**
 * Looks up the version to delete and checks the request's conditions. They can be checked before the deletion is
 * proposed, because only a version's metadata can change. The returned id is pinned to this version, so it cannot match
 * a later one.
 * @throws {S3Error} `PreconditionFailed`
 */
async function resolveVersion(
  options: S3Options,
  exchange: S3Exchange,
  id: VersionId,
  conditions: IncomingHttpHeaders,
  expected: DeleteConditions,
): Promise<{ readonly id: VersionId; readonly isMarker: boolean }> {
  const name = lookupNameOf(exchange);
  const entry = await options.service.versions.s3.find(exchange.grant, name, id, "delete");
  const given = [...conditionHeaders.map((field) => conditions[field]), expected.sizeBytes, expected.modifiedAt];
  if (given.some((condition) => condition !== undefined)) requireMaySee(exchange.grant, name);
  if (entry?.type === "version") {
    editConditions(options, conditions, entry.record);
    checkDeleteConditions(entry.record, expected);
  }
  const seen = entry === undefined ? "none" : uniqueIdOf(entry);
  return { id: id.type === "null" ? { ...id, seen } : id, isMarker: (entry ?? id).type === "marker" };
}

/** @throws {DepositoError} `file-not-found`; {S3Error} `PreconditionFailed` */
async function prepareRemoval(
  options: S3Options,
  exchange: S3Exchange,
  conditions: IncomingHttpHeaders,
  { sizeBytes, modifiedAt }: DeleteConditions,
): Promise<Extract<FileChange, { type: "remove" }>> {
  const name = lookupNameOf(exchange);
  const preconditions = await writeConditions(options, exchange, conditions);
  let { ifMatch } = preconditions;
  const isConditional = ifMatch?.type === "tags" || sizeBytes !== undefined || modifiedAt !== undefined;
  // No condition can match a delete marker. A retry is exempt, because its first attempt may have created the marker.
  if (isConditional && !isSdkRetry(exchange) && (await findDeleteMarker(options, exchange)) !== undefined)
    throw preconditionFailed("If-Match");
  if (sizeBytes !== undefined || modifiedAt !== undefined) {
    const record = await options.service.record(exchange.grant, name, "list");
    checkDeleteConditions(record, { sizeBytes, modifiedAt });
    // Log commands support only tag conditions. Require the tag of the content that was just checked, in case the
    // object is replaced before the command is applied.
    if (ifMatch?.type !== "tags") ifMatch = { type: "tags", tags: [contentTag(record)] };
  }
  const needsNoFile = options.service.versions.s3.versioning(exchange.grant, name) === undefined ? undefined : true;
  return { type: "remove", name, preconditions: { ...preconditions, ifMatch }, needsNoFile };
}

/** @throws {S3Error} `PreconditionFailed` */
function checkDeleteConditions(record: FileRecord, { sizeBytes, modifiedAt }: DeleteConditions): void {
  const sizeDiffers = Number(sizeBytes ?? sizeOf(record)) !== sizeOf(record);
  const changedMs = floorToSecondMs(modifiedAtOf(record));
  const timeDiffers = modifiedAt !== undefined && floorToSecondMs(Date.parse(modifiedAt)) !== changedMs;
  if (sizeDiffers || timeDiffers) throw preconditionFailed(sizeDiffers ? "Size" : "LastModifiedTime");
}

/** DeleteObjects. Deletes up to 1,000 keys of a bucket, and reports an error for each key that could not be deleted. */
export async function deleteObjects(options: S3Options, exchange: S3Exchange): Promise<void> {
  const document = await readDocument(options, exchange, deleteDocument, requireAnyDelete);
  const { Object: objects = [], Quiet: isQuiet = false } = document;
  if (objects.length === 0) throw new S3Error("MalformedXML", `the request must list 1 to ${maxKeys} objects`);
  const echoed = objects.map(({ Key = "", VersionId = "" }) => Key + VersionId);
  const echoedBytes = echoed.reduce((sum, echo) => sum + escapeXml(echo).length * 3, 0);
  const maxResponseBytes = echoedBytes + objects.length * maxErrorEntryBytes;
  await sendXmlWithKeepAlive(
    exchange,
    "DeleteResult",
    deleteEach(options, exchange, objects, isQuiet),
    maxResponseBytes,
  );
}

async function deleteEach(
  options: S3Options,
  exchange: S3Exchange,
  objects: readonly ObjectElement[],
  isQuiet: boolean,
): Promise<XmlFields> {
  const prepared: PreparedDeletion[] = [];
  for (const object of objects) prepared.push(await prepareDeletion(options, exchange, object));
  const deletions = prepared.map(({ deletion }) => deletion);
  const fingerprint = objects.map((object) => [object.Key, object.ETag, conditionsOf(object)]);
  const results = await executeDeletions(options, exchange, deletions, fingerprint);
  // SDKs retry a 503, but not the errors inside a 200.
  const [first] = results;
  if (first instanceof Error && results.every((result) => hasCode(result, "not-enough-nodes"))) throw first;
  const errors: XmlFields[] = [];
  const deleted: XmlFields[] = [];
  let anyExisted = false;
  for (const [index, { key: Key, deletion }] of prepared.entries()) {
    await exchange.grant.pacer?.next();
    const VersionId = objects[index]?.VersionId || undefined;
    const name = prefixOf(exchange.bucket) + Key;
    const result = results[index];
    const error = result instanceof Error ? result : undefined;
    anyExisted ||= error === undefined;
    if (error === undefined || hasCode(error, "file-not-found")) {
      const removed = result instanceof Error ? undefined : result;
      const marker =
        deletion.type === "version"
          ? deletion.isMarker && VersionId
          : await resultingMarkerId(options, { ...exchange, key: Key }, removed);
      deleted.push({ Key, VersionId, ...(marker && { DeleteMarker: true, DeleteMarkerVersionId: marker }) });
      continue;
    }
    const s3Error = toS3Error(error);
    if (s3Error === undefined) throw error;
    errors.push({ Key, VersionId, Code: s3Error.code, Message: s3Error.message });
    const { locals } = exchange.response;
    locals.failure ??= { code: s3Error.code, message: s3Error.message, error, name };
    locals.audit?.logUnchanged(name, s3Error.code, s3Error.status >= 500 ? "failed" : "refused");
  }
  if (!anyExisted) await requireBucket(options, exchange);
  return { Deleted: isQuiet ? [] : deleted, Error: errors };
}

/** The planned deletion of one object of a DeleteObjects request, or the reason why it is refused. */
type Deletion =
  | Extract<FileChange, { type: "remove" }>
  | { readonly type: "version"; readonly name: FileName; readonly id: VersionId; readonly isMarker: boolean }
  | { readonly type: "refused"; readonly refusal: Error };

interface PreparedDeletion {
  /** The key of the object that the request's key names. */
  readonly key: string;
  readonly deletion: Deletion;
}

async function prepareDeletion(
  options: S3Options,
  exchange: S3Exchange,
  object: ObjectElement,
): Promise<PreparedDeletion> {
  await exchange.grant.pacer?.next();
  let key = object.Key ?? "";
  try {
    key = resolveKey(options, { ...exchange, key });
    return { key, deletion: await planDeletion(options, { ...exchange, key }, object) };
  } catch (error) {
    if (!(error instanceof Error) || toS3Error(error) === undefined) throw error;
    return { key, deletion: { type: "refused", refusal: error } };
  }
}

async function planDeletion(options: S3Options, exchange: S3Exchange, object: ObjectElement): Promise<Deletion> {
  const query = new Map(object.VersionId ? [["versionId", object.VersionId]] : []);
  const conditions = { "if-match": object.ETag };
  requireOwnFolder(exchange);
  const versionId = requestedVersionId(options, { ...exchange, query });
  if (versionId === undefined) return await prepareRemoval(options, exchange, conditions, conditionsOf(object));
  const id = parseVersionId(versionId);
  if (id === undefined) throw noSuchVersion();
  const target = await resolveVersion(options, exchange, id, conditions, conditionsOf(object));
  return { type: "version", name: lookupNameOf(exchange), ...target };
}

/** Returns the result or the refusal of each deletion, in the order of `deletions`. */
async function executeDeletions(
  { service }: S3Options,
  exchange: S3Exchange,
  deletions: readonly Deletion[],
  fingerprint: unknown,
): Promise<readonly (Error | RemoveResult | undefined)[]> {
  const removals = deletions.filter((deletion) => deletion.type === "remove");
  const removed = (await service.changeBatch(idempotentBatchContext(exchange, fingerprint), removals)).values();
  const { s3 } = service.versions;
  const batchIdempotency = idempotentBatchContext(exchange, [fingerprint, "versions"]).idempotency;
  const byId = deletions.flatMap((deletion) => {
    if (deletion.type !== "version") return [];
    // While versioning is suspended, the id `null` may refer to a newer version by the time the request is retried.
    const needsIdempotency =
      deletion.id.type === "null" && s3.versioning(exchange.grant, deletion.name) === "suspended";
    return {
      ...deletion,
      idempotency: needsIdempotency
        ? batchIdempotency?.forFile({ name: deletion.name, operation: "remove" })
        : undefined,
    };
  });
  const refusals = await s3.remove({
    ...requestContextOf(exchange),
    removals: byId,
    mayShorten: bypassesGovernance(exchange),
  });
  const refused = byId.map((removal) => refusals.get(removal)).values();
  return deletions.map((deletion) => {
    if (deletion.type === "refused") return deletion.refusal;
    if (deletion.type === "version") return refused.next().value;
    const result = removed.next().value;
    if (result === undefined || "refusal" in result) return result?.refusal;
    return result.value.type === "removed" ? result.value : undefined;
  });
}

function conditionsOf(object: ObjectElement): DeleteConditions {
  return {
    sizeBytes: object.Size,
    modifiedAt: object.LastModifiedTime,
  };
}
