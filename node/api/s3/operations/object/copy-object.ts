/** The S3 operation CopyObject. Also exports `openSource`, which UploadPartCopy uses to open its source object. */

import type { IncomingHttpHeaders } from "node:http";
import { allFilesBucket } from "../../../../../client/base/bucket-names.ts";
import type { BlobId } from "../../../../base/ids.ts";
import { freeTransient } from "../../../../base/transient-buffers.ts";
import type { FileMetadata } from "../../../../catalog/model/file-metadata.ts";
import { type FileName, originalName } from "../../../../catalog/model/names.ts";
import { prefixOf } from "../../../../catalog/model/object-names.ts";
import { sizeOf } from "../../../../catalog/model/seal.ts";
import type { Checksum, FileAttributes, FileRecord } from "../../../../catalog/model/types.ts";
import { hideDigests } from "../../../../encryption/digests.ts";
import type { FileKey } from "../../../../encryption/file-key.ts";
import type { FileEncryption } from "../../../../encryption/types.ts";
import { S3Error } from "../../../../s3-format/errors.ts";
import {
  checksumElements,
  createChecksum,
  fullObjectChecksum,
  parseAlgorithm,
} from "../../../../s3-format/object/checksums.ts";
import { fileNameOf } from "../../../../s3-format/object/key.ts";
import type { XmlFields } from "../../../../s3-format/xml/writer.ts";
import type { DepositRequest } from "../../../../service/request/file-requests.ts";
import { checkCarriedTags } from "../../../../service/request/implied-actions.ts";
import { lackOf } from "../../../../service/request/missing-right.ts";
import { requireDeposit } from "../../../../service/request/permissions.ts";
import { checkTagChange } from "../../../../service/request/retagging.ts";
import type { Retrieval } from "../../../../service/types.ts";
import { percentDecode } from "../../../request-target.ts";
import { clearedAttributes, copiedAttributes, copyDepositFields, readSource } from "../../../transfer/copy-source.ts";
import { requireType } from "../../body/declared-checksum.ts";
import { lookupNameOf, requireBucket, type S3Exchange, type S3Options } from "../../exchange.ts";
import { parseObjectMetadata } from "../../object/attributes.ts";
import { keyToRead, reportEncryption, requestedEncryption } from "../../object/encryption.ts";
import { attributesOf, etagOf } from "../../object/info.ts";
import {
  createVersion,
  ignoreNotFound,
  requireVersionId,
  retrieveVersion,
  setVersionIdHeader,
  versionIdHeaders,
} from "../../object/versions.ts";
import { editConditions, failedReadCondition, preconditionFailed, writeConditions } from "../../request/conditions.ts";
import { idempotentContext } from "../../request/idempotency.ts";
import { resolveKey } from "../../request/resolve-key.ts";
import { sendXmlWithKeepAlive } from "../../response/send.ts";
import { lastModified } from "./list-objects.ts";

/**
 * CopyObject. Copying an object onto itself changes its metadata or replica count, which normally takes one log entry
 * and copies no data.
 */
export async function copyObject(options: S3Options, exchange: S3Exchange): Promise<void> {
  await sendXmlWithKeepAlive(exchange, "CopyObjectResult", copy(options, exchange));
}

async function copy(options: S3Options, exchange: S3Exchange): Promise<XmlFields> {
  const { headers } = exchange.request;
  const name = fileNameOf(exchange);
  const requested = requestedEncryption(options, exchange.request);
  const resultOf = (record: FileRecord) => describeCopy(options, exchange, record, requested?.key);
  const context = idempotentContext(exchange, { name, operation: "deposit" });
  // Check for a retry first: the source may have been changed or deleted since the first attempt.
  const previous = (await options.service.storedDeposit({ name, ...context }))?.record;
  if (previous !== undefined) {
    setVersionIdHeader(options, exchange, previous);
    return resultOf(previous);
  }
  await requireBucket(options, exchange);
  const source = await openSource(options, exchange);
  const isReplaced = isReplaceDirective(headers, "x-amz-metadata-directive");
  const isRetagged = isReplaceDirective(headers, "x-amz-tagging-directive");
  const { replicas, contentType, attributes } = parseObjectMetadata(headers, options.settings);
  const { tags = {}, isPublic = false, retention, isHeld, ...others } = attributes ?? {};
  if (isRetagged && (originalName(source.record.name) ?? source.record.name) === name)
    checkTagChange(exchange.grant, source.record, { tags });
  if (!isRetagged) checkCarriedTags(exchange.grant, source.record, name);
  // A source with a version id is restored as a new version and never edited in place, even if it is the current
  // version.
  const isSelfCopy = source.record.name === name && !hasSourceVersionId(headers);
  // An ACL is never copied, but an object that is copied onto itself with its metadata keeps its own. Beside a customer's
  // key, that ACL did not let everyone read, and without the key it would.
  const keepsAcl = isSelfCopy && !isReplaced && source.record.blob.seal?.kind !== "customer";
  const metadata: FileMetadata = {
    replicas,
    contentType: isReplaced ? contentType : undefined,
    attributes: {
      ...(isReplaced ? { ...clearedAttributes, ...others } : {}),
      ...(isRetagged ? { tags } : {}),
      ...(retention && { retention }),
      ...(isHeld && { isHeld }),
      ...(isPublic || !keepsAcl ? { isPublic } : {}),
    },
  };
  const encryption =
    requested ??
    options.service.buckets.defaultEncryption(exchange.grant, name) ??
    keptEncryption(options, name, source.record);
  const keepsBlob = isSealedAs(source.record, encryption);
  if (isSelfCopy && keepsBlob && requested === undefined) requireChange(headers, metadata);
  reportEncryption(options, exchange, encryption);
  // Computing a different checksum requires reading the data, so that case takes the full copy path.
  const isInPlace = isSelfCopy && keepsBlob && headers["x-amz-checksum-algorithm"] === undefined;
  if (isInPlace && !keepsOldVersion(options, exchange, source.record)) {
    const record = await changeInPlace(options, exchange, source.record, metadata);
    setVersionIdHeader(options, exchange, record);
    return resultOf(record);
  }
  return resultOf(
    await createVersion(options, exchange, (blobId) =>
      copyBytes(options, exchange, { source, metadata, blobId, encryption }),
    ),
  );
}

/** Tools copy an object onto itself to change its metadata or to restore a version. That must not decrypt it. */
function keptEncryption({ service }: S3Options, name: FileName, source: FileRecord): FileEncryption | undefined {
  const { seal } = source.blob;
  if (seal === undefined || seal.kind === "customer" || (originalName(source.name) ?? source.name) !== name)
    return undefined;
  return { kind: seal.kind, key: service.clusterKeys.require(seal.keyId) };
}

/** Whether the blob is already stored in this way. */
function isSealedAs({ blob: { seal } }: FileRecord, encryption: FileEncryption | undefined): boolean {
  return seal?.kind === encryption?.kind && seal?.keyId === encryption?.key.id;
}

/** Whether bucket versioning keeps the existing version when the copy replaces it. */
function keepsOldVersion({ service }: S3Options, { grant }: S3Exchange, { name, s3Version }: FileRecord): boolean {
  const setting = service.versions.s3.versioning(grant, name);
  return setting === "enabled" || (setting === "suspended" && s3Version === "own");
}

function describeCopy(
  options: S3Options,
  exchange: S3Exchange,
  record: FileRecord,
  key: FileKey | undefined,
): XmlFields {
  reportEncryption(options, exchange, record.blob.seal);
  return {
    LastModified: lastModified(record),
    ETag: `"${etagOf(options, record)}"`,
    ...checksumElements(attributesOf(options, record, key).checksum),
  };
}

function isReplaceDirective(headers: IncomingHttpHeaders, field: string): boolean {
  const directive = headers[field] ?? "COPY";
  if (directive !== "COPY" && directive !== "REPLACE")
    throw new S3Error("InvalidArgument", `${field} must be COPY or REPLACE`);
  return directive === "REPLACE";
}

interface Source extends Retrieval {
  /** As readers see them. */
  readonly attributes: FileAttributes;
}

/** Opens the object that `x-amz-copy-source` names with its key, and checks the `x-amz-copy-source-if-*` conditions. */
export async function openSource(options: S3Options, exchange: S3Exchange): Promise<Source> {
  const { headers } = exchange.request;
  const { versionId, ...source } = await resolveCopySource(options, exchange);
  const sourceExchange = { ...exchange, ...source };
  const wanted = prefixOf(source.bucket) + source.key;
  exchange.grant.access.describe({ copySource: { name: wanted } });
  requireDeposit(exchange.grant, fileNameOf(exchange));
  if (!exchange.grant.covers(wanted)) throw lackOf(exchange.grant, "get", wanted);
  await requireBucket(options, sourceExchange);
  const name = lookupNameOf(sourceExchange);
  // Both paths name the same file. A tool that moves an object deletes the source next, and would lose the only copy.
  if (sourceExchange.bucket !== exchange.bucket && name === fileNameOf(exchange))
    throw new S3Error(
      "InvalidRequest",
      `${sourceExchange.bucket}/${sourceExchange.key} and ${exchange.bucket}/${exchange.key} are the same object, because ${allFilesBucket} contains the objects of all buckets`,
    );
  const retrieval = await retrieveSource(options, exchange, name, versionId);
  const { record } = retrieval;
  const key = keyToRead(options, exchange.request, record, "source");
  const failed = failedReadCondition(options, sourceConditions(headers), record);
  // A copy has no cached response to fall back on, so an unchanged source is also a failed precondition.
  if (failed !== undefined) throw preconditionFailed(`x-amz-copy-source-${failed.name}`);
  return { ...retrieval.withKey(key), attributes: attributesOf(options, record, key) };
}

async function retrieveSource(
  options: S3Options,
  exchange: S3Exchange,
  name: FileName,
  versionId: string | undefined,
): Promise<Retrieval> {
  try {
    const retrieval = await retrieveVersion(options, exchange, name, versionId);
    const { "x-amz-version-id": id } = versionIdHeaders(options, exchange, retrieval.record);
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

/** @throws {S3Error} `InvalidRequest` if a copy onto the same object would change nothing */
function requireChange(headers: IncomingHttpHeaders, { attributes = {}, replicas }: FileMetadata): void {
  const hasStorageClass = headers["x-amz-storage-class"] !== undefined || replicas !== undefined;
  if (Object.keys(attributes).length === 0 && !hasStorageClass && headers["x-amz-checksum-algorithm"] === undefined)
    throw new S3Error(
      "InvalidRequest",
      "This copy request is illegal because it is trying to copy an object to itself without changing the object's metadata, storage class, website redirect location or encryption attributes.",
    );
}

async function changeInPlace(
  options: S3Options,
  exchange: S3Exchange,
  record: FileRecord,
  metadata: FileMetadata,
): Promise<FileRecord> {
  return options.service.edit({
    name: record.name,
    metadata,
    // Tools refresh an object's modification time by replacing its metadata with the same values.
    isNewVersion: metadata.contentType === undefined ? undefined : true,
    preconditions: editConditions(options, exchange.request.headers, record),
    ...idempotentContext(exchange, { name: record.name, operation: "edit" }),
  });
}

interface Copy {
  readonly source: Source;
  readonly metadata: FileMetadata;
  readonly blobId: BlobId;
  readonly encryption: FileEncryption | undefined;
}

async function copyBytes(options: S3Options, exchange: S3Exchange, copy: Copy): Promise<FileRecord> {
  const { source, metadata, blobId } = copy;
  const { headers } = exchange.request;
  const {
    attributes: sourceAttributes,
    record: { contentType },
  } = source;
  const name = fileNameOf(exchange);
  // The copy has no parts, so a composite checksum could not be verified. Compute a full-object checksum instead.
  const compositeAlgorithm =
    sourceAttributes.checksum?.of === "parts" ? sourceAttributes.checksum.algorithm : undefined;
  const wanted = headers["x-amz-checksum-algorithm"] ?? compositeAlgorithm;
  const checksum =
    wanted === undefined
      ? sourceAttributes.checksum
      : await checksumOf(exchange, source, parseAlgorithm(String(wanted)));
  requireType(headers, checksum?.of);
  const preconditions = await writeConditions(options, exchange);
  // Nothing is awaited from here to the deposit, which dates the ACL.
  const isPublic = metadata.attributes?.isPublic ?? options.service.publications.hasPublicAcl(source.record);
  const { record } = await options.service.deposit({
    name,
    ...bytesOf(exchange, copy, checksum),
    metadata: {
      ...metadata,
      contentType: metadata.contentType ?? contentType,
      attributes: {
        ...copiedAttributes(source.record),
        partSizes: undefined,
        partChecksums: undefined,
        s3Tag: undefined,
        checksum: undefined,
        ...metadata.attributes,
        isPublic,
      },
    },
    preconditions,
    version: {
      isNew: true,
      via: "copy",
      aclOf: metadata.attributes?.isPublic === undefined ? source.record.blob.blobId : undefined,
    },
    blobId,
    ...idempotentContext(exchange, { name, operation: "deposit" }),
  });
  return record;
}

/** Holders copy a blob that is already stored as the copy must be. Any other passes through this node. */
function bytesOf(
  { response }: S3Exchange,
  { source, encryption }: Copy,
  checksum: Checksum | undefined,
): ReturnType<typeof copyDepositFields> & Pick<DepositRequest, "encryption" | "computedAttributes"> {
  if (isSealedAs(source.record, encryption)) {
    const digests = { s3Tag: source.attributes.s3Tag, checksum };
    const computedAttributes = () => (encryption === undefined ? digests : hideDigests(encryption, digests));
    return { ...copyDepositFields(response, source), computedAttributes };
  }
  const { blob } = source.record;
  const declaredBytes = sizeOf(source.record);
  const md5 = createChecksum("md5");
  return {
    body: readSource(response, source, { start: 0, end: declaredBytes }, (chunk) => md5.update(chunk)),
    declaredBytes,
    declaredSha256: blob.seal === undefined ? blob.sha256 : undefined,
    encryption,
    computedAttributes: () => ({ s3Tag: md5.digest().toString("hex"), checksum }),
    expectsContinue: false,
    sendContinue: () => undefined,
  };
}

async function checksumOf(exchange: S3Exchange, source: Source, algorithm: Checksum["algorithm"]): Promise<Checksum> {
  const stored = source.attributes.checksum;
  if (stored?.algorithm === algorithm && stored.of === "bytes") return stored;
  const running = createChecksum(algorithm);
  const range = { start: 0, end: sizeOf(source.record) };
  const chunks = readSource(exchange.response, source, range, (chunk) => running.update(chunk));
  for await (const chunk of chunks) freeTransient([chunk]);
  return fullObjectChecksum(algorithm, running);
}

// Parses the `x-amz-copy-source` header, which names the source object of CopyObject and UploadPartCopy.

const versionIdSeparator = "?versionId=";

interface CopySource {
  readonly bucket: string;
  readonly key: string;
  readonly versionId: string | undefined;
}

/**
 * Returns the source object. Amazon reads `+` as a space and MinIO reads it as a plus. Clients rely on both, so the
 * interpretation that names an existing object wins.
 * @throws {S3Error} `InvalidArgument` if the header is malformed, or if both interpretations name an existing object
 */
async function resolveCopySource(options: S3Options, exchange: S3Exchange): Promise<CopySource> {
  const [path = "", versionId] = String(exchange.request.headers["x-amz-copy-source"]).split(versionIdSeparator);
  const sourceAt = (text: string): CopySource => {
    const source = parseSource(text, versionId);
    return { ...source, key: resolveKey(options, { ...source, grant: exchange.grant }) };
  };
  const withPlus = sourceAt(path);
  // A client that encodes spaces in another way means a literal plus by `+`.
  if (!path.includes("+") || / |%20/.test(path)) return withPlus;
  const withSpace = sourceAt(path.replaceAll("+", " "));
  if (/%2b/i.test(path)) return withSpace;
  if (!(await exists(options, exchange, withSpace))) return withPlus;
  if (!(await exists(options, exchange, withPlus))) return withSpace;
  // A wrong guess could lose data, because a move deletes its source after the copy.
  throw new S3Error(
    "InvalidArgument",
    `x-amz-copy-source may mean "${withSpace.key}" or "${withPlus.key}", and both exist. Send a space as %20 and a plus as %2B.`,
  );
}

function hasSourceVersionId(headers: IncomingHttpHeaders): boolean {
  return String(headers["x-amz-copy-source"]).includes(versionIdSeparator);
}

function parseSource(path: string, versionId: string | undefined): CopySource {
  const source = percentDecode(path, "invalid-header").replace(/^\//, "");
  const slash = source.indexOf("/");
  if (slash < 1 || slash === source.length - 1)
    throw new S3Error("InvalidArgument", "x-amz-copy-source must be /<bucket>/<key>, percent-encoded");
  return { bucket: source.slice(0, slash), key: source.slice(slash + 1), versionId };
}

async function exists({ service }: S3Options, { grant }: S3Exchange, source: CopySource): Promise<boolean> {
  const { versionId } = source;
  const record = await ignoreNotFound(async () =>
    versionId === undefined
      ? await service.record(grant, lookupNameOf(source))
      : await service.versions.s3.find(grant, lookupNameOf(source), requireVersionId(versionId)),
  );
  return record !== undefined;
}
