import type { IncomingHttpHeaders } from "node:http";
import { hasCode } from "../../../base/errors.ts";
import { modifiedAtOf } from "../../../catalog/file-changes.ts";
import type { FileName } from "../../../catalog/names.ts";
import { fileTag } from "../../../catalog/preconditions.ts";
import type { FileRecord } from "../../../catalog/types.ts";
import { uniqueIdOf } from "../../../depot/history/s3-find.ts";
import { markerIdOf, parseVersionId, type VersionId } from "../../../depot/history/version-id.ts";
import type { FileChange } from "../../../depot/many/types.ts";
import type { Removed } from "../../../depot/types.ts";
import { wholeSecondMs } from "../../conditions.ts";
import { sendNothing, sendXmlInTime } from "../answer.ts";
import { editConditions, preconditionFailed, writeConditions } from "../conditions.ts";
import { noSuchVersion, S3Error, toS3Error } from "../errors.ts";
import { askedBy, prefixOf, requireBucket, type S3Exchange, type S3Options, soughtNameOf } from "../exchange.ts";
import { fieldText } from "../field-text.ts";
import { askedOnce, isLaterAttempt, manyAskedOnce } from "../invocation.ts";
import { mayShorten } from "../object-lock.ts";
import { askedVersion, markerFields, markerOf, unlessMissing, versionIn } from "../object-version.ts";
import { readDocument } from "../read-document.ts";
import { mayChangeSomething } from "../rights.ts";
import { escapeXml, type XmlFields } from "../xml.ts";
import { documentShape, flag, group, list, type Parsed, text } from "../xml-shape.ts";

const maxKeys = 1000;
/** The elements around the key and the id of the version, and why it could not be deleted. */
const mostBytesOfError = 512;

/** Several times the longest real value. Conditions go into the log, so those of all objects together must stay small. */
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

/** What must be so of an object for its deletion, besides the usual conditions; undefined: anything. */
interface Expected {
  readonly sizeBytes: string | undefined;
  readonly modifiedAt: string | undefined;
}

/** DeleteObject. What is not there is deleted already. */
export async function deleteObject(options: S3Options, exchange: S3Exchange): Promise<void> {
  const { headers } = exchange.request;
  const expected = {
    sizeBytes: fieldText(headers["x-amz-if-match-size"]),
    modifiedAt: fieldText(headers["x-amz-if-match-last-modified-time"]),
  };
  const versionId = askedVersion(options, exchange);
  if (versionId !== undefined) return await deleteVersion(options, exchange, versionId, expected);
  const removed = await remove(options, exchange, headers, expected);
  // A bucket may end with its last object, whose deletion may be asked for again.
  if (removed === undefined) await requireBucket(options, exchange);
  const marker = await markerLeftBy(options, exchange, removed);
  sendNothing(exchange, 204, marker === undefined ? {} : markerFields(marker));
}

async function markerLeftBy(
  options: S3Options,
  exchange: S3Exchange,
  removed: Removed | undefined,
): Promise<string | undefined> {
  return removed?.marker === undefined ? await markerOf(options, exchange) : markerIdOf(removed.marker);
}

/** Ends a version for good, or takes a delete marker away. */
async function deleteVersion(
  options: S3Options,
  exchange: S3Exchange,
  versionId: string,
  expected: Expected,
): Promise<void> {
  const { s3 } = options.depot.versions;
  const id = versionIn(versionId);
  await requireBucket(options, exchange);
  const isMarker = await unlessMissing(async () => {
    const name = soughtNameOf(exchange);
    const meant = await requireVersion(options, exchange, id, exchange.request.headers, expected);
    const { commands, ...asked } = askedOnce(exchange, { name, verb: "remove" });
    const removals = [{ name, id: meant.id, commands }];
    const [refusal] = (await s3.remove({ ...asked, removals, mayShorten: mayShorten(exchange) })).values();
    if (refusal !== undefined) throw refusal;
    return meant.isMarker;
  });
  sendNothing(exchange, 204, isMarker === true ? markerFields(versionId) : { "x-amz-version-id": versionId });
}

/**
 * What a version is does not change, but for what is said of it: so its conditions can be looked at before. Returns an id that names no
 * other one later. @throws {S3Error} `PreconditionFailed`
 */
async function requireVersion(
  { depot, clock }: S3Options,
  exchange: S3Exchange,
  id: VersionId,
  conditions: IncomingHttpHeaders,
  expected: Expected,
): Promise<{ readonly id: VersionId; readonly isMarker: boolean }> {
  const entry = await depot.versions.s3.find(exchange.grant, soughtNameOf(exchange), id);
  if (entry?.type === "version") {
    editConditions(conditions, entry.record, clock.wallMs());
    requireExpected(entry.record, expected);
  }
  const seen = entry === undefined ? "none" : uniqueIdOf(entry);
  return { id: id.type === "null" ? { ...id, seen } : id, isMarker: (entry ?? id).type === "marker" };
}

/** Undefined: there was nothing, and no earlier attempt of this request has removed it. */
async function remove(
  options: S3Options,
  exchange: S3Exchange,
  conditions: IncomingHttpHeaders,
  expected: Expected,
): Promise<Removed | undefined> {
  return await unlessMissing(async () => {
    const { name, preconditions, needsNoFile } = await removalOf(options, exchange, conditions, expected);
    const asked = askedOnce(exchange, { name, verb: "remove", said: [conditions["if-match"], expected] });
    return await options.depot.remove(name, { ...preconditions, ...asked, needsNoFile });
  });
}

/** @throws {DepositoError} `file-not-found`; {S3Error} `PreconditionFailed` */
async function removalOf(
  options: S3Options,
  exchange: S3Exchange,
  conditions: IncomingHttpHeaders,
  { sizeBytes, modifiedAt }: Expected,
): Promise<Extract<FileChange, { type: "remove" }>> {
  const name = soughtNameOf(exchange);
  const preconditions = await writeConditions(options, exchange, conditions);
  let { ifMatch } = preconditions;
  const isOfOne = ifMatch?.type === "tags" || sizeBytes !== undefined || modifiedAt !== undefined;
  // A first attempt has left no delete marker itself; and nothing that is said of an object holds of one.
  if (isOfOne && !isLaterAttempt(exchange) && (await markerOf(options, exchange)) !== undefined)
    throw preconditionFailed("If-Match");
  if (sizeBytes !== undefined || modifiedAt !== undefined) {
    const record = await options.depot.record(exchange.grant, name);
    requireExpected(record, { sizeBytes, modifiedAt });
    // The log knows tags only: what was looked at here must still stand there.
    if (ifMatch?.type !== "tags") ifMatch = { type: "tags", tags: [fileTag(record.blob.sha256)] };
  }
  const needsNoFile = options.depot.versions.s3.setting(exchange.grant, name) === undefined ? undefined : true;
  return { type: "remove", name, preconditions: { ...preconditions, ifMatch }, needsNoFile };
}

/** @throws {S3Error} `PreconditionFailed` */
function requireExpected(record: FileRecord, { sizeBytes, modifiedAt }: Expected): void {
  const isOther = Number(sizeBytes ?? record.blob.sizeBytes) !== record.blob.sizeBytes;
  const changedMs = wholeSecondMs(modifiedAtOf(record));
  const isNewer = modifiedAt !== undefined && wholeSecondMs(Date.parse(modifiedAt)) !== changedMs;
  if (isOther || isNewer) throw preconditionFailed(isOther ? "Size" : "LastModifiedTime");
}

/** DeleteObjects: up to 1,000 keys of a bucket, of which the answer says each that could not be deleted. */
export async function deleteObjects(options: S3Options, exchange: S3Exchange): Promise<void> {
  const document = await readDocument(options, exchange, deleteDocument, mayChangeSomething);
  const { Object: objects = [], Quiet: isQuiet = false } = document;
  if (objects.length === 0) throw new S3Error("MalformedXML", `a request deletes 1 to ${maxKeys} objects`);
  const repeated = objects.map(({ Key = "", VersionId = "" }) => Key + VersionId);
  const repeatedBytes = repeated.reduce((sum, each) => sum + escapeXml(each).length * 3, 0);
  const longestBytes = repeatedBytes + objects.length * mostBytesOfError;
  await sendXmlInTime(exchange, "DeleteResult", deleteEach(options, exchange, objects, isQuiet), longestBytes);
}

async function deleteEach(
  options: S3Options,
  exchange: S3Exchange,
  objects: readonly ObjectElement[],
  isQuiet: boolean,
): Promise<XmlFields> {
  const wishes: Wish[] = [];
  for (const object of objects) wishes.push(await wishIn(options, { ...exchange, key: object.Key ?? "" }, object));
  const said = objects.map((object) => [object.Key, object.ETag, expectedIn(object)]);
  const results = await carryOut(options, exchange, wishes, said);
  const errors: XmlFields[] = [];
  const deleted: XmlFields[] = [];
  let wasAnyThere = false;
  for (const [at, object] of objects.entries()) {
    const Key = object.Key ?? "";
    const VersionId = object.VersionId || undefined;
    const name = prefixOf(exchange.bucket) + Key;
    const result = results[at];
    const error = result instanceof Error ? result : undefined;
    wasAnyThere ||= error === undefined;
    if (error === undefined || hasCode(error, "file-not-found")) {
      const wish = wishes[at];
      const removed = result instanceof Error ? undefined : result;
      const marker =
        wish?.type === "version"
          ? wish.isMarker && VersionId
          : await markerLeftBy(options, { ...exchange, key: Key }, removed);
      deleted.push({ Key, VersionId, ...(marker && { DeleteMarker: true, DeleteMarkerVersionId: marker }) });
      continue;
    }
    const known = toS3Error(error);
    if (known === undefined) throw error;
    errors.push({ Key, VersionId, Code: known.code, Message: known.message });
    exchange.response.locals.audit?.notChanged(name, known.status >= 500 ? "failed" : "refused");
  }
  if (!wasAnyThere) await requireBucket(options, exchange);
  return { Deleted: isQuiet ? [] : deleted, Error: errors };
}

/** What a request asks for one of its objects, or why it does not happen. */
type Wish =
  | Extract<FileChange, { type: "remove" }>
  | { readonly type: "version"; readonly name: FileName; readonly id: VersionId; readonly isMarker: boolean }
  | { readonly type: "refused"; readonly refusal: Error };

async function wishIn(options: S3Options, exchange: S3Exchange, object: ObjectElement): Promise<Wish> {
  const query = new Map(object.VersionId ? [["versionId", object.VersionId]] : []);
  const conditions = { "if-match": object.ETag };
  try {
    const versionId = askedVersion(options, { ...exchange, query });
    if (versionId === undefined) return await removalOf(options, exchange, conditions, expectedIn(object));
    const id = parseVersionId(versionId);
    if (id === undefined) throw noSuchVersion();
    const meant = await requireVersion(options, exchange, id, conditions, expectedIn(object));
    return { type: "version", name: soughtNameOf(exchange), ...meant };
  } catch (error) {
    if (!(error instanceof Error) || toS3Error(error) === undefined) throw error;
    return { type: "refused", refusal: error };
  }
}

/** Returns what came of each, or why it was refused, in the order of the wishes. */
async function carryOut(
  { depot }: S3Options,
  exchange: S3Exchange,
  wishes: readonly Wish[],
  said: unknown,
): Promise<readonly (Error | Removed | undefined)[]> {
  const removals = wishes.filter((wish) => wish.type === "remove");
  const removed = (await depot.changeMany(manyAskedOnce(exchange, said), removals)).values();
  const { s3 } = depot.versions;
  const once = manyAskedOnce(exchange, [said, "versions"]).commands;
  const byId = wishes.flatMap((wish) => {
    if (wish.type !== "version") return [];
    // Another object may be `null` when the request is repeated.
    const mayFollow = wish.id.type === "null" && s3.setting(exchange.grant, wish.name) === "suspended";
    return { ...wish, commands: mayFollow ? once?.ofFile({ name: wish.name, verb: "remove" }) : undefined };
  });
  const refusals = await s3.remove({ ...askedBy(exchange), removals: byId, mayShorten: mayShorten(exchange) });
  const refused = byId.map((removal) => refusals.get(removal)).values();
  return wishes.map((wish) => {
    if (wish.type === "refused") return wish.refusal;
    if (wish.type === "version") return refused.next().value;
    const result = removed.next().value;
    if (result === undefined || "refusal" in result) return result?.refusal;
    return result.answer.type === "removed" ? result.answer : undefined;
  });
}

function expectedIn(object: ObjectElement): Expected {
  return {
    sizeBytes: object.Size,
    modifiedAt: object.LastModifiedTime,
  };
}
