import type { IncomingHttpHeaders } from "node:http";
import type { BlobId } from "../../../base/ids.ts";
import { passed } from "../../../base/passing-bytes.ts";
import type { Checksum } from "../../../catalog/attributes.ts";
import { modifiedAtOf } from "../../../catalog/file-changes.ts";
import type { FileTerms } from "../../../catalog/file-terms.ts";
import type { FileName } from "../../../catalog/names.ts";
import type { FileRecord } from "../../../catalog/types.ts";
import type { Retrieval } from "../../../depot/types.ts";
import { copiedAttributes, nothingSaid, readSource, wholeCopy } from "../../whole-copy.ts";
import { sendXmlInTime } from "../answer.ts";
import { objectTerms } from "../attributes.ts";
import { checksumElements, checksumOfBytes, parseAlgorithm, startChecksum } from "../checksums.ts";
import { checkRead, editConditions, preconditionFailed, writeConditions } from "../conditions.ts";
import { copySourceOf, namesVersion } from "../copy-source.ts";
import { S3Error } from "../errors.ts";
import { fileNameOf, requireBucket, type S3Exchange, type S3Options, soughtNameOf, wholeDepot } from "../exchange.ts";
import { askedOnce } from "../invocation.ts";
import { tagOf } from "../object-facts.ts";
import { makeVersion, retrieveVersion, tellVersion, versionIdFields } from "../object-version.ts";
import type { XmlFields } from "../xml.ts";
import { lastModified } from "./list-objects.ts";

/** CopyObject. Onto itself it changes what is said of the object, or its count: one entry of the log, and no bytes. */
export async function copyObject(options: S3Options, exchange: S3Exchange): Promise<void> {
  await sendXmlInTime(exchange, "CopyObjectResult", copy(options, exchange));
}

async function copy(options: S3Options, exchange: S3Exchange): Promise<XmlFields> {
  const { headers } = exchange.request;
  const name = fileNameOf(exchange);
  const asked = askedOnce(exchange, { name, verb: "deposit" });
  // Its source may have changed since, or be gone.
  const former = (await options.depot.formerDeposit({ name, ...asked }))?.record;
  if (former !== undefined) {
    tellVersion(options, exchange, former);
    return resultOf(former);
  }
  await requireBucket(options, exchange);
  const source = await openSource(options, exchange);
  const isReplaced = directiveOf(headers, "x-amz-metadata-directive");
  const isRetagged = directiveOf(headers, "x-amz-tagging-directive");
  const { replicas, contentType, attributes } = objectTerms(headers, options.settings);
  const { tags = {}, isPublic = false, retention, isHeld, ...others } = attributes ?? {};
  // A source that is named by its id is restored, and never edited: also the current version.
  const isItself = source.record.name === name && !namesVersion(headers);
  const terms: FileTerms = {
    replicas,
    contentType: isReplaced ? contentType : undefined,
    attributes: {
      ...(isReplaced ? { ...nothingSaid, ...others } : {}),
      ...(isRetagged ? { tags } : {}),
      ...(retention && { retention }),
      ...(isHeld && { isHeld }),
      // An ACL is never copied.
      ...(isReplaced || isPublic || !isItself ? { isPublic } : {}),
    },
  };
  if (isItself) requireChange(headers, terms);
  // For a checksum of another kind the bytes are read.
  const isInPlace = isItself && headers["x-amz-checksum-algorithm"] === undefined;
  if (isInPlace && !staysVersion(options, exchange, source.record)) {
    const record = await changeInPlace(options, exchange, source.record, terms);
    tellVersion(options, exchange, record);
    return resultOf(record);
  }
  return resultOf(
    await makeVersion(options, exchange, (blobId) => copyBytes(options, exchange, { source, terms, blobId })),
  );
}

/** Whether the object is kept beside what the copy makes of it. */
function staysVersion({ depot }: S3Options, { grant }: S3Exchange, { name, s3Version }: FileRecord): boolean {
  const setting = depot.versions.s3.setting(grant, name);
  return setting === "enabled" || (setting === "suspended" && s3Version === "own");
}

function resultOf(record: FileRecord): XmlFields {
  return {
    LastModified: lastModified(record),
    ETag: `"${tagOf(record)}"`,
    ...checksumElements(record.attributes?.checksum),
  };
}

function directiveOf(headers: IncomingHttpHeaders, field: string): boolean {
  const directive = headers[field] ?? "COPY";
  if (directive !== "COPY" && directive !== "REPLACE")
    throw new S3Error("InvalidArgument", `${field} must be COPY or REPLACE`);
  return directive === "REPLACE";
}

/** The object that `x-amz-copy-source` names, where its own conditions hold. */
export async function openSource(options: S3Options, exchange: S3Exchange): Promise<Retrieval> {
  const { headers } = exchange.request;
  const { versionId, ...source } = await copySourceOf(options, exchange);
  const at = { ...exchange, ...source };
  await requireBucket(options, at);
  const name = soughtNameOf(at);
  // A program that moves an object deletes the source next, and would delete its copy.
  if (at.bucket !== exchange.bucket && name === fileNameOf(exchange))
    throw new S3Error(
      "InvalidRequest",
      `${at.bucket}/${at.key} and ${exchange.bucket}/${exchange.key} are one object: ${wholeDepot} shows the objects of all buckets`,
    );
  const retrieval = await retrieveSource(options, exchange, name, versionId);
  const { record } = retrieval;
  try {
    checkRead(sourceConditions(headers), record, modifiedAtOf(record), options.clock.wallMs());
  } catch (error) {
    if (!(error instanceof S3Error)) throw error;
    // A copy has no reader that could go on with what it has, so `NotModified` is a failed condition too.
    const unchanged = "x-amz-copy-source-if-none-match" in headers ? "If-None-Match" : "If-Modified-Since";
    throw preconditionFailed(`x-amz-copy-source-${error.details["Condition"] ?? unchanged}`);
  }
  return retrieval;
}

async function retrieveSource(
  options: S3Options,
  exchange: S3Exchange,
  name: FileName,
  versionId: string | undefined,
): Promise<Retrieval> {
  try {
    const retrieval = await retrieveVersion(options, exchange, name, versionId);
    const { "x-amz-version-id": id } = versionIdFields(options, exchange, retrieval.record);
    if (id !== undefined) exchange.response.setHeader("x-amz-copy-source-version-id", id);
    return retrieval;
  } catch (error) {
    if (!(error instanceof S3Error && error.code === "MethodNotAllowed")) throw error;
    const message = "The source of a copy request may not specifically refer to a delete marker by version id.";
    throw new S3Error("InvalidRequest", message);
  }
}

function sourceConditions(headers: IncomingHttpHeaders): IncomingHttpHeaders {
  const names = ["if-match", "if-none-match", "if-modified-since", "if-unmodified-since"];
  return Object.fromEntries(names.map((name) => [name, headers[`x-amz-copy-source-${name}`]]));
}

/** @throws {S3Error} `InvalidRequest` */
function requireChange(headers: IncomingHttpHeaders, { attributes = {}, replicas }: FileTerms): void {
  const saysClass = headers["x-amz-storage-class"] !== undefined || replicas !== undefined;
  if (Object.keys(attributes).length === 0 && !saysClass && headers["x-amz-checksum-algorithm"] === undefined)
    throw new S3Error(
      "InvalidRequest",
      "This copy request is illegal because it is trying to copy an object to itself without changing the object's metadata, storage class, website redirect location or encryption attributes.",
    );
}

async function changeInPlace(
  options: S3Options,
  exchange: S3Exchange,
  record: FileRecord,
  terms: FileTerms,
): Promise<FileRecord> {
  return options.depot.edit({
    name: record.name,
    terms,
    // Programs renew the time of an object by what is said of it already.
    isNewVersion: terms.contentType === undefined ? undefined : true,
    preconditions: editConditions(exchange.request.headers, record, options.clock.wallMs()),
    ...askedOnce(exchange, { name: record.name, verb: "edit" }),
  });
}

async function copyBytes(
  options: S3Options,
  exchange: S3Exchange,
  { source, terms, blobId }: { readonly source: Retrieval; readonly terms: FileTerms; readonly blobId: BlobId },
): Promise<FileRecord> {
  const { headers } = exchange.request;
  const { attributes: former, contentType } = source.record;
  const name = fileNameOf(exchange);
  // The parts do not come with the copy, and nothing could be held against a checksum of theirs.
  const ofParts = former?.checksum?.of === "parts" ? former.checksum.algorithm : undefined;
  const wanted = headers["x-amz-checksum-algorithm"] ?? ofParts;
  const checksum =
    wanted === undefined ? undefined : await checksumOf(exchange, source, parseAlgorithm(String(wanted)));
  const { record } = await options.depot.deposit({
    name,
    ...wholeCopy(exchange.response, source),
    terms: {
      ...terms,
      contentType: terms.contentType ?? contentType,
      attributes: {
        ...copiedAttributes(source.record),
        partSizes: undefined,
        partChecksums: undefined,
        ...(checksum && { checksum }),
        ...terms.attributes,
      },
    },
    preconditions: await writeConditions(options, exchange),
    isNewVersion: true,
    blobId,
    ...askedOnce(exchange, { name, verb: "deposit" }),
  });
  return record;
}

async function checksumOf(
  exchange: S3Exchange,
  source: Retrieval,
  algorithm: Checksum["algorithm"],
): Promise<Checksum> {
  const { blob, attributes } = source.record;
  const known = attributes?.checksum;
  if (known?.algorithm === algorithm && known.of === "bytes") return known;
  const running = startChecksum(algorithm);
  const all = { start: 0, end: blob.sizeBytes };
  const pieces = readSource(exchange.response, source, all, (piece) => running.update(piece));
  for await (const piece of pieces) passed([piece]);
  return checksumOfBytes(algorithm, running);
}
