import type { IncomingHttpHeaders } from "node:http";
import { hasCode } from "../../../base/errors.ts";
import { modifiedAtOf } from "../../../catalog/file-changes.ts";
import type { FileName } from "../../../catalog/names.ts";
import { fileTag } from "../../../catalog/preconditions.ts";
import type { FileRecord } from "../../../catalog/types.ts";
import type { FileChange } from "../../../depot/many/types.ts";
import { parseVersionId, type VersionId } from "../../../depot/s3-versions/version-id.ts";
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
  const wasThere = await remove(options, exchange, headers, expected);
  // A bucket may end with its last object, whose deletion may be asked for again.
  if (!wasThere) await requireBucket(options, exchange);
  const marker = await markerOf(options, exchange);
  sendNothing(exchange, 204, marker === undefined ? {} : markerFields(marker));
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
  const refusal = await unlessMissing(async () => {
    const name = soughtNameOf(exchange);
    const meant = await requireVersion(options, exchange, id, exchange.request.headers, expected);
    const asked = { ...askedOnce(exchange, { name, verb: "remove" }), mayShorten: mayShorten(exchange) };
    return (await s3.remove({ ...asked, name, ids: [meant] })).get(meant);
  });
  if (refusal !== undefined) throw refusal;
  sendNothing(exchange, 204, id.type === "marker" ? markerFields(versionId) : { "x-amz-version-id": versionId });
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
): Promise<VersionId> {
  const version = await depot.versions.s3.find(exchange.grant, soughtNameOf(exchange), id);
  if (version !== undefined) {
    editConditions(conditions, version, clock.wallMs());
    requireExpected(version, expected);
  }
  return id.type === "null" ? { ...id, seen: version?.blob.blobId ?? "none" } : id;
}

/** False: there was nothing, and no earlier attempt of this request has removed it. */
async function remove(
  options: S3Options,
  exchange: S3Exchange,
  conditions: IncomingHttpHeaders,
  expected: Expected,
): Promise<boolean> {
  try {
    const { name, preconditions, needsNoFile } = await removalOf(options, exchange, conditions, expected);
    const asked = askedOnce(exchange, { name, verb: "remove", said: [conditions["if-match"], expected] });
    await options.depot.remove(name, { ...preconditions, ...asked, needsNoFile });
    return true;
  } catch (error) {
    if (!hasCode(error, "file-not-found")) throw error;
    return false;
  }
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
  const needsNoFile = options.depot.versions.s3.setting(exchange.grant, name) === "suspended" ? true : undefined;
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
  const refusals = await carryOut(options, exchange, wishes, said);
  const errors: XmlFields[] = [];
  const deleted: XmlFields[] = [];
  let wasAnyThere = false;
  for (const [at, object] of objects.entries()) {
    const Key = object.Key ?? "";
    const VersionId = object.VersionId || undefined;
    const name = prefixOf(exchange.bucket) + Key;
    const error = refusals[at];
    wasAnyThere ||= error === undefined;
    if (error === undefined || hasCode(error, "file-not-found")) {
      deleted.push({ Key, VersionId, ...(await markerIn(options, { ...exchange, key: Key }, wishes[at], VersionId)) });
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
  | { readonly type: "version"; readonly name: FileName; readonly id: VersionId }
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
    return { type: "version", name: soughtNameOf(exchange), id: meant };
  } catch (error) {
    if (!(error instanceof Error) || toS3Error(error) === undefined) throw error;
    return { type: "refused", refusal: error };
  }
}

/** Returns what was refused, in the order of the wishes. */
async function carryOut(
  { depot }: S3Options,
  exchange: S3Exchange,
  wishes: readonly Wish[],
  said: unknown,
): Promise<readonly (Error | undefined)[]> {
  const removals = wishes.filter((wish) => wish.type === "remove");
  const removed = (await depot.changeMany(manyAskedOnce(exchange, said), removals)).values();
  const ids = new Map<FileName, VersionId[]>();
  for (const wish of wishes) if (wish.type === "version") ids.set(wish.name, [...(ids.get(wish.name) ?? []), wish.id]);
  const { s3 } = depot.versions;
  const asked = { ...askedBy(exchange), mayShorten: mayShorten(exchange) };
  const once = manyAskedOnce(exchange, [said, "versions"]).commands;
  const ended = await s3.removeMany(
    [...ids].map(([name, its]) => {
      // Another object may be `null` when the request is repeated.
      const mayFollow = its.some(({ type }) => type === "null") && s3.setting(exchange.grant, name) === "suspended";
      return { ...asked, name, ids: its, commands: mayFollow ? once?.ofFile({ name, verb: "remove" }) : undefined };
    }),
  );
  return wishes.map((wish) => {
    if (wish.type === "refused") return wish.refusal;
    if (wish.type === "version") return ended.get(wish.id);
    const result = removed.next().value;
    return result !== undefined && "refusal" in result ? result.refusal : undefined;
  });
}

/** What is said of a delete marker that was taken away, or stands for the object now. */
async function markerIn(
  options: S3Options,
  exchange: S3Exchange,
  wish: Wish | undefined,
  versionId: string | undefined,
): Promise<XmlFields> {
  const isMarker = wish?.type === "version" && wish.id.type === "marker";
  const marker = wish?.type === "version" ? (isMarker ? versionId : undefined) : await markerOf(options, exchange);
  return marker === undefined ? {} : { DeleteMarker: true, DeleteMarkerVersionId: marker };
}

function expectedIn(object: ObjectElement): Expected {
  return {
    sizeBytes: object.Size,
    modifiedAt: object.LastModifiedTime,
  };
}
