/**
 * The S3 operation CompleteMultipartUpload. Checks the listed parts and the checksum headers, and derives the ETag and
 * the checksum of the object. `service/multipart/complete.ts` stores it.
 *
 * `InvalidPart` and `BadDigest` are thrown as service errors, after which the service looks for a rival completion.
 */

import { createHash } from "node:crypto";
import type { IncomingHttpHeaders } from "node:http";
import { maxFileParts } from "../../../catalog/model/limits.ts";
import { firstBlobId, sizeOf } from "../../../catalog/model/seal.ts";
import type { Checksum, FileAttributes, FileRecord } from "../../../catalog/model/types.ts";
import type { FileEncryption } from "../../../encryption/types.ts";
import { S3Error } from "../../../s3-format/errors.ts";
import {
  checksumElement,
  checksumElements,
  checksumHeader,
  createChecksum,
  fullObjectChecksum,
  joinPartChecksums,
} from "../../../s3-format/object/checksums.ts";
import { fileNameOf } from "../../../s3-format/object/key.ts";
import { documentShape, group, list, type Parsed, text } from "../../../s3-format/xml/shape.ts";
import type { XmlFields } from "../../../s3-format/xml/writer.ts";
import { type CompletionPlan, completeAndRemove } from "../../../service/multipart/complete.ts";
import { NoSuchUploadError } from "../../../service/multipart/no-such-upload.ts";
import { type ClientUploads, partNumberOf, type Upload } from "../../../service/multipart/upload-store.ts";
import { requireAddObject } from "../auth/rights.ts";
import { declaredAlgorithm, declaredType, requireType } from "../body/declared-checksum.ts";
import { badDigest } from "../body/object-body.ts";
import { refineIfMatchError, type S3Exchange, type S3Options } from "../exchange.ts";
import { reportEncryption, requestedEncryption } from "../object/encryption.ts";
import { attributesOf, etagOf, objectUrl } from "../object/info.ts";
import { announceVersion, createVersion, ignoreNotFound } from "../object/versions.ts";
import { writeConditions } from "../request/conditions.ts";
import { readDocument } from "../request/read-document.ts";
import { sendXmlWithKeepAlive } from "../response/send.ts";
import { combinedCrc } from "./combined-crc.ts";
import { clientUploads, encryptionOfUpload, requireProtections, requireUploadKey } from "./requested-upload.ts";

const minPartBytes = 5 * 1024 * 1024;

/** The element names of all S3 checksums. A checksum that was not stored for the part is rejected as a mismatch. */
const checksumNames = [
  "CRC32",
  "CRC32C",
  "CRC64NVME",
  "SHA1",
  "SHA256",
  "SHA512",
  "MD5",
  "XXHASH64",
  "XXHASH3",
  "XXHASH128",
].map((algorithm) => `Checksum${algorithm}`);
const shortText = text(256);
const partShape = group<Readonly<Record<string, typeof shortText>>>({
  PartNumber: shortText,
  ETag: shortText,
  ...Object.fromEntries(checksumNames.map((name) => [name, shortText])),
  // Tools copy these elements from ListParts. They are ignored, since the ETag already identifies the part's data.
  Size: shortText,
  LastModified: shortText,
  ChecksumType: shortText,
});
const completeDocument = documentShape("CompleteMultipartUpload", { Part: list(partShape, maxFileParts) });
type PartElement = Parsed<typeof partShape>;

/** A stored part, with its ETag and attributes as readers see them. */
interface Part extends Pick<FileRecord, "name" | "blob"> {
  readonly record: FileRecord;
  readonly tag: string;
  readonly attributes: FileAttributes;
}

/** CompleteMultipartUpload. Idempotent: a retry with the same parts gets the same response. */
export async function completeUpload(options: S3Options, exchange: S3Exchange): Promise<void> {
  const { Part = [] } = await readDocument(options, exchange, completeDocument, requireAddObject);
  await sendXmlWithKeepAlive(exchange, "CompleteMultipartUploadResult", complete(options, exchange, Part));
}

async function complete(
  options: S3Options,
  exchange: S3Exchange,
  requestedParts: readonly PartElement[],
): Promise<XmlFields> {
  const id = exchange.query.get("uploadId") ?? "";
  const uploads = clientUploads(options, exchange);
  if (requestedParts.length === 0) throw new S3Error("MalformedXML", "the request must list at least one part");
  const requested = requestedEncryption(options, exchange.request);
  const name = fileNameOf(exchange);
  const checksumOf = (record: FileRecord) => attributesOf(options, record, requested?.key).checksum;
  const startMs = options.clock.monotonicMs();
  const object = await createVersion(options, exchange, (blobId) =>
    completeAndRemove(uploads, {
      name,
      id,
      blobId,
      onAttempt: (expected) => announceVersion(options, exchange, expected),
      plan: (upload, storedParts) =>
        planObject(options, exchange, { uploads, upload, storedParts, requestedParts, requested }),
      async confirm({ record, isRetry }) {
        // The upload was completed with a different list of parts, so this request is not a retry.
        if (etagOf(options, record) !== multipartEtag(requestedParts.map(etagOfElement)))
          throw new NoSuchUploadError(id);
        if (!isRetry) return options.latencies.recordDeposit(options.clock.monotonicMs() - startMs);
        const checksum = checksumOf(record);
        encryptionOfUpload(uploads, { encryption: record.blob.seal }, requested);
        await requireSameVersion(options, exchange, record, checksum);
      },
    }),
  ).catch(async (error: unknown) => {
    throw await refineIfMatchError(options, exchange, error);
  });
  reportEncryption(options, exchange, object.blob.seal);
  return resultOf(exchange, etagOf(options, object), checksumOf(object));
}

function describePart(options: S3Options, record: FileRecord, encryption: FileEncryption | undefined): Part {
  const { name, blob } = record;
  return {
    record,
    name,
    blob,
    tag: etagOf(options, record),
    attributes: attributesOf(options, record, encryption?.key),
  };
}

/**
 * Applies the checksum that the completion declares to an upload that has none. By default it covers the full object.
 * @throws as `requireDeclaredKind` does
 */
function withDeclaredChecksum(upload: Upload, headers: IncomingHttpHeaders): Upload {
  const algorithm = objectAlgorithm(headers);
  const { checksum = algorithm && { algorithm, of: declaredType(headers) ?? "bytes" } } = upload;
  requireDeclaredKind(headers, checksum);
  return { ...upload, checksum };
}

/** The SDK's own header and the trailer are about the request's document. */
function objectAlgorithm(headers: IncomingHttpHeaders): Checksum["algorithm"] | undefined {
  return declaredAlgorithm({ ...headers, "x-amz-sdk-checksum-algorithm": undefined, "x-amz-trailer": undefined });
}

/** @throws {S3Error} `InvalidRequest` if the request declares another algorithm; as `requireType` does */
function requireDeclaredKind(headers: IncomingHttpHeaders, checksum: Upload["checksum"]): void {
  const declared = objectAlgorithm(headers);
  if (declared !== undefined && declared !== checksum?.algorithm)
    throw new S3Error(
      "InvalidRequest",
      `the upload uses ${checksum?.algorithm ?? "no"} checksums, but this request specifies ${declared}`,
    );
  requireType(headers, checksum?.of);
}

function requireDeclaredSize(headers: IncomingHttpHeaders, sizeBytes: number): void {
  const declared = headers["x-amz-mp-object-size"];
  if (declared !== undefined && Number(declared) !== sizeBytes)
    throw new S3Error(
      "InvalidRequest",
      `x-amz-mp-object-size is ${String(declared)}, but the parts total ${sizeBytes} bytes`,
    );
}

function requireDeclaredChecksum(headers: IncomingHttpHeaders, checksum: Checksum | undefined): void {
  if (checksum === undefined) return;
  const field = checksumHeader(checksum.algorithm);
  const declared = headers[field];
  // Some clients omit the `-<part count>` suffix of a composite checksum.
  if (declared !== undefined && declared !== checksum.value && declared !== checksum.value.replace(/-\d+$/, ""))
    throw badDigest(field).toServiceError();
}

/** Checks a retry's headers. A stored response has neither the lock nor the ACL, so they are read from the version. */
async function requireSameVersion(
  { service }: S3Options,
  exchange: S3Exchange,
  { name, blob }: FileRecord,
  checksum: Checksum | undefined,
): Promise<void> {
  const { grant, request } = exchange;
  requireDeclaredSize(request.headers, sizeOf({ blob }));
  requireDeclaredKind(request.headers, checksum);
  requireDeclaredChecksum(request.headers, checksum);
  const current = await ignoreNotFound(() => service.record(grant, name, "add"));
  const found =
    current !== undefined && firstBlobId(current) === blob.blobId
      ? { record: current }
      : await service.versions.s3.find(grant, name, { type: "version", blobId: blob.blobId }, "add");
  // A version that is gone has no lock.
  requireProtections(found !== undefined && "record" in found ? found.record : {}, request.headers);
}

interface Completion {
  readonly uploads: ClientUploads;
  readonly upload: Upload;
  readonly storedParts: readonly FileRecord[];
  readonly requestedParts: readonly PartElement[];
  readonly requested: FileEncryption | undefined;
}

/** Programs see which of two refusals comes first, so the order of the checks must not change. */
async function planObject(options: S3Options, exchange: S3Exchange, completion: Completion): Promise<CompletionPlan> {
  const { uploads, storedParts, requestedParts, requested } = completion;
  const { headers } = exchange.request;
  requireProtections(completion.upload, headers);
  const upload = withDeclaredChecksum(completion.upload, headers);
  const encryption = encryptionOfUpload(uploads, upload, requested);
  // As at Amazon, only checksums need the customer's key here.
  if (upload.checksum !== undefined || requestedParts.some((part) => checksumNames.some((each) => part[each])))
    requireUploadKey(upload, encryption);
  reportEncryption(options, exchange, upload.encryption);
  const parts = resolveParts(
    requestedParts,
    storedParts.map((part) => describePart(options, part, encryption)),
  );
  const sizeBytes = parts.reduce((sum, part) => sum + sizeOf(part), 0);
  requireDeclaredSize(headers, sizeBytes);
  const derived = checksumFromParts(upload, parts);
  const full = upload.checksum && derived === undefined ? createChecksum(upload.checksum.algorithm) : undefined;
  const checksum = () => (upload.checksum && full ? fullObjectChecksum(upload.checksum.algorithm, full) : derived);
  const verifyChecksum = () => requireDeclaredChecksum(headers, checksum());
  if (full === undefined) verifyChecksum();
  return {
    parts: parts.map(({ record }) => record),
    inspector: full && { update: (chunk) => full.update(chunk), end: verifyChecksum },
    encryption,
    preconditions: await writeConditions(options, exchange),
    attributes: () => computedAttributes(upload, parts, checksum()),
  };
}

function computedAttributes(upload: Upload, parts: readonly Part[], checksum: Checksum | undefined): FileAttributes {
  const { algorithm } = upload.checksum ?? {};
  const partChecksums = parts.map(({ attributes }) => attributes.checksum);
  return {
    s3Tag: multipartEtag(parts.map(({ tag }) => tag)),
    checksum,
    partSizes: parts.map(sizeOf),
    partChecksums: partChecksums.every(
      (partChecksum) => partChecksum !== undefined && partChecksum.algorithm === algorithm,
    )
      ? joinPartChecksums(partChecksums)
      : undefined,
  };
}

function multipartEtag(tags: readonly string[]): string {
  const md5 = createHash("md5");
  for (const tag of tags) md5.update(Buffer.from(tag, "hex"));
  return `${md5.digest("hex")}-${tags.length}`;
}

/**
 * Derives the object's checksum from those of its parts. Returns undefined if the upload has no checksum, or if it can
 * only be computed from the data.
 */
function checksumFromParts({ checksum }: Upload, parts: readonly Part[]): Checksum | undefined {
  if (checksum === undefined) return undefined;
  const { algorithm, of } = checksum;
  if (of === "bytes") return combinedCrc(algorithm, parts);
  const running = createChecksum(algorithm);
  for (const part of parts) {
    const stored = part.attributes.checksum;
    if (stored?.algorithm !== algorithm)
      throw new S3Error("InvalidRequest", `a COMPOSITE checksum needs the ${algorithm} of part ${partNumberOf(part)}`);
    running.update(Buffer.from(stored.value, "base64"));
  }
  return { algorithm, of, value: `${running.digest().toString("base64")}-${parts.length}` };
}

/**
 * Validates the requested parts and returns their stored records.
 * @throws {S3Error} `InvalidPart`, `InvalidPartOrder`, `BadDigest`, `EntityTooSmall`
 */
function resolveParts(requestedParts: readonly PartElement[], parts: readonly Part[]): readonly Part[] {
  const byNumber = new Map(parts.map((part) => [partNumberOf(part), part]));
  const numbers = requestedParts.map((element) => Number(element["PartNumber"]));
  // Check the order first, because the size check below exempts the last part.
  if (numbers.some((number, index) => number <= (numbers[index - 1] ?? 0)))
    throw new S3Error(
      "InvalidPartOrder",
      "The list of parts was not in ascending order. Parts must be ordered by part number.",
    );
  return requestedParts.map((element, index) => {
    const number = numbers[index] ?? 0;
    const tag = etagOfElement(element);
    const part = byNumber.get(number);
    if (part === undefined || part.tag !== tag)
      throw new S3Error(
        "InvalidPart",
        "One or more of the specified parts could not be found. The part may not have been uploaded, or the specified entity tag may not match the part's entity tag.",
        { PartNumber: String(number), ETag: tag },
      ).toServiceError();
    verifyPartChecksums(element, part);
    if (index < requestedParts.length - 1 && sizeOf(part) < minPartBytes)
      throw new S3Error("EntityTooSmall", "Your proposed upload is smaller than the minimum allowed size", {
        PartNumber: String(number),
        MinSizeAllowed: String(minPartBytes),
        ProposedSize: String(sizeOf(part)),
      });
    return part;
  });
}

function etagOfElement(part: PartElement): string {
  return (part["ETag"] ?? "").replaceAll('"', "");
}

/**
 * @throws {S3Error} `BadDigest` if the request lists a checksum for the part that differs from the stored one, or none
 * is stored
 */
function verifyPartChecksums(part: PartElement, { attributes }: Part): void {
  const stored = attributes.checksum;
  for (const name of checksumNames)
    if (part[name] && (name !== (stored && checksumElement(stored.algorithm)) || part[name] !== stored?.value))
      throw badDigest(name).toServiceError();
}

function resultOf(
  { bucket, key, request, target }: S3Exchange,
  tag: string,
  checksum: Checksum | undefined,
): XmlFields {
  return {
    Location: objectUrl(request, target.path),
    Bucket: bucket,
    Key: key,
    ETag: `"${tag}"`,
    ...checksumElements(checksum),
  };
}
