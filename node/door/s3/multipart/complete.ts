import { createHash } from "node:crypto";
import type { IncomingHttpHeaders } from "node:http";
import { hasCode } from "../../../base/errors.ts";
import type { BlobId } from "../../../base/ids.ts";
import { passingCopy } from "../../../base/passing-bytes.ts";
import type { Checksum, FileAttributes } from "../../../catalog/attributes.ts";
import { termsOf } from "../../../catalog/file-terms.ts";
import { maxFileParts } from "../../../catalog/limits.ts";
import type { CompletedUpload, FileRecord } from "../../../catalog/types.ts";
import { RequestCommands } from "../../../depot/request-commands.ts";
import { sendXmlInTime } from "../answer.ts";
import {
  checksumElement,
  checksumElements,
  checksumField,
  checksumOfBytes,
  joinPartChecksums,
  type RunningChecksum,
  startChecksum,
} from "../checksums.ts";
import { writeConditions } from "../conditions.ts";
import { type S3Code, S3Error, toS3Error } from "../errors.ts";
import { fileNameOf, refusalOf, type S3Exchange, type S3Options } from "../exchange.ts";
import { addressOf } from "../object-address.ts";
import { badDigest, statedAlgorithm } from "../object-body.ts";
import { tagOf } from "../object-facts.ts";
import { makeVersion, tellVersion } from "../object-version.ts";
import { readDocument } from "../read-document.ts";
import { mayAddObject } from "../rights.ts";
import type { XmlFields } from "../xml.ts";
import { documentShape, group, list, type Parsed, text } from "../xml-shape.ts";
import { combinedCrc } from "./combined-crc.ts";
import {
  type ClientUploads,
  clientUploads,
  completedUpload,
  listParts,
  noSuchUpload,
  numberOfPart,
  removeUpload,
  requireUpload,
  type Upload,
} from "./unfinished.ts";

const minPartBytes = 5 * 1024 * 1024;
/** A smaller object is written again, which costs less than the folder and the syncs of a linked blob. */
const minLinkedBytes = 1024 * 1024;

/** All that S3 has. One that was not kept for a part is refused as a wrong one. */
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
  // Programs pass these on from ListParts. The ETag already identifies the bytes that they describe.
  Size: shortText,
  LastModified: shortText,
  ChecksumType: shortText,
});
const completeDocument = documentShape("CompleteMultipartUpload", { Part: list(partShape, maxFileParts) });
type PartElement = Parsed<typeof partShape>;

/** What a completion fails with where parts are missing. */
const withoutParts: readonly S3Code[] = ["NoSuchUpload", "InvalidPart", "NoSuchKey"];

/**
 * CompleteMultipartUpload: the parts become one object, in one deposit like any other. A repeated request is answered the same, as long as the
 * object is the one that these parts have made.
 */
export async function completeUpload(options: S3Options, exchange: S3Exchange): Promise<void> {
  const { Part = [] } = await readDocument(options, exchange, completeDocument, mayAddObject);
  await sendXmlInTime(exchange, "CompleteMultipartUploadResult", complete(options, exchange, Part));
}

async function complete(options: S3Options, exchange: S3Exchange, named: readonly PartElement[]): Promise<XmlFields> {
  const id = exchange.query.get("uploadId") ?? "";
  const uploads = clientUploads(options, exchange);
  if (named.length === 0) throw new S3Error("MalformedXML", "at least one part must be named");
  const name = fileNameOf(exchange);
  const { grant } = exchange;
  const request = { grant, name, verb: "deposit", retriesRefusals: true } as const;
  const commands = new RequestCommands({ ...request, key: `upload ${id}`, meansSameBytes: true });
  const former = (await options.depot.formerDeposit({ ...request, commands }))?.record;
  if (former !== undefined) {
    // Of other parts no object was made.
    if (tagOf(former) !== tagOfParts(named.map(tagIn))) throw noSuchUpload(id);
    await removeUpload(uploads, id); // what was not taken away then
    tellVersion(options, exchange, former);
    return resultOf(exchange, former);
  }
  let record: FileRecord;
  try {
    const upload = withStatedChecksum(await requireUpload(uploads, exchange, id), exchange.request.headers);
    const all = await listParts(uploads, id);
    const completes = completedUpload(id, all);
    const parts = chooseParts(named, all);
    const completion = { uploads, upload, parts, completes, commands };
    record = await makeVersion(options, exchange, (blobId) => makeObject(options, exchange, completion, blobId));
  } catch (error) {
    const { code } = toS3Error(error) ?? {};
    if (code === undefined || !withoutParts.includes(code)) throw await refusalOf(options, exchange, error);
    // Another request may have completed it, and taken away the parts.
    const made = await objectMadeOf(options, exchange, named);
    if (made === undefined) throw code === "NoSuchKey" ? noSuchUpload(id) : error;
    tellVersion(options, exchange, made);
    if (code === "NoSuchUpload") return resultOf(exchange, made);
    record = made;
  }
  await removeUpload(uploads, id);
  return resultOf(exchange, record);
}

/** One that only the completion names is made of all bytes. @throws {S3Error} `InvalidRequest`: it is not the one of the upload */
function withStatedChecksum(upload: Upload, headers: IncomingHttpHeaders): Upload {
  const algorithm = statedAlgorithm(headers);
  if (algorithm === undefined || algorithm === upload.checksum?.algorithm) return upload;
  if (upload.checksum === undefined) return { ...upload, checksum: { algorithm, of: "bytes" } };
  const { algorithm: own } = upload.checksum;
  throw new S3Error("InvalidRequest", `the upload has ${own} checksums, and its completion names ${algorithm}`);
}

async function objectMadeOf(
  { depot }: S3Options,
  exchange: S3Exchange,
  named: readonly PartElement[],
): Promise<FileRecord | undefined> {
  try {
    const record = await depot.record(exchange.grant, fileNameOf(exchange));
    return tagOf(record) === tagOfParts(named.map(tagIn)) ? record : undefined;
  } catch (error) {
    if (hasCode(error, "file-not-found")) return undefined;
    throw error;
  }
}

interface Completion {
  readonly uploads: ClientUploads;
  readonly upload: Upload;
  readonly parts: readonly FileRecord[];
  readonly completes: CompletedUpload;
  readonly commands: RequestCommands;
}

async function makeObject(
  options: S3Options,
  exchange: S3Exchange,
  completion: Completion,
  blobId: BlobId,
): Promise<FileRecord> {
  const { uploads, upload, parts, completes, commands } = completion;
  const sizeBytes = parts.reduce((sum, { blob }) => sum + blob.sizeBytes, 0);
  const awaited = exchange.request.headers["x-amz-mp-object-size"];
  if (awaited !== undefined && Number(awaited) !== sizeBytes)
    throw new S3Error(
      "InvalidRequest",
      `x-amz-mp-object-size is ${String(awaited)}, and the parts have ${sizeBytes} bytes`,
    );
  const derived = checksumFromParts(upload, parts);
  const full = upload.checksum && derived === undefined ? startChecksum(upload.checksum.algorithm) : undefined;
  const checksum = () => (upload.checksum && full ? checksumOfBytes(upload.checksum.algorithm, full) : derived);
  const expectWhole = () => {
    const { algorithm, value } = checksum() ?? {};
    const field = algorithm && checksumField(algorithm);
    const said = field && exchange.request.headers[field];
    // Of a checksum of checksums some leave out how many there are.
    if (said !== undefined && said !== value && said !== value?.replace(/-\d+$/, "")) throw badDigest(field ?? "");
  };
  if (full === undefined) expectWhole();
  const { ifMatch, ifNoneMatch } = await writeConditions(options, exchange);
  const { preconditions: begun } = upload;
  const beganMs = options.clock.monotonicMs();
  const { record } = await options.depot.deposit({
    name: fileNameOf(exchange),
    body: joined(completion, full, expectWhole),
    // A checksum that the parts do not yield needs the bytes to pass this node.
    parts: full === undefined && sizeBytes >= minLinkedBytes ? parts : undefined,
    declaredBytes: sizeBytes,
    declaredSha256: undefined,
    terms: termsOf(upload),
    found: () => foundIn(upload, parts, checksum()),
    preconditions: { ifMatch: ifMatch ?? begun?.ifMatch, ifNoneMatch: ifNoneMatch ?? begun?.ifNoneMatch },
    isNewVersion: true,
    blobId,
    completes,
    bodyAwaited: false,
    ...uploads.asked,
    commands,
    // A client that leaves does not take the object back: it asks again and wants to find it.
    hasLeft: undefined,
    whenLeft: undefined,
    wantBody: () => undefined,
  });
  options.tally.deposited(options.clock.monotonicMs() - beganMs);
  return record;
}

async function* joined(
  { uploads, parts }: Completion,
  checksum: RunningChecksum | undefined,
  expectWhole: () => void,
): AsyncGenerator<Uint8Array> {
  const { depot, asked } = uploads;
  const signal = new AbortController().signal;
  for (const part of parts) {
    const retrieval = await depot.retrieve(asked.grant, part.name);
    const { record } = retrieval;
    // The same bytes may have come again: a late attempt that its client has given up.
    if (record.blob.sha256 !== part.blob.sha256)
      throw new S3Error("InvalidPart", `part ${numberOfPart(part)} was replaced meanwhile`).toDepot();
    for await (const piece of retrieval.read({ start: 0, end: record.blob.sizeBytes }, signal)) {
      checksum?.update(piece);
      yield passingCopy(piece);
    }
  }
  try {
    expectWhole();
  } catch (error) {
    throw error instanceof S3Error ? error.toDepot() : error;
  }
}

function foundIn(upload: Upload, parts: readonly FileRecord[], checksum: Checksum | undefined): FileAttributes {
  const { algorithm } = upload.checksum ?? {};
  const ofParts = parts.map(({ attributes }) => attributes?.checksum);
  return {
    s3Tag: tagOfParts(parts.map(tagOf)),
    checksum,
    partSizes: parts.map(({ blob }) => blob.sizeBytes),
    partChecksums: ofParts.every((each) => each !== undefined && each.algorithm === algorithm)
      ? joinPartChecksums(ofParts)
      : undefined,
  };
}

function tagOfParts(tags: readonly string[]): string {
  const md5 = createHash("md5");
  for (const tag of tags) md5.update(Buffer.from(tag, "hex"));
  return `${md5.digest("hex")}-${tags.length}`;
}

/** Undefined where the upload has none, or it can only be computed from the bytes. */
function checksumFromParts({ checksum }: Upload, parts: readonly FileRecord[]): Checksum | undefined {
  if (checksum === undefined) return undefined;
  const { algorithm, of } = checksum;
  if (of === "bytes") return combinedCrc(algorithm, parts);
  const running = startChecksum(algorithm);
  for (const part of parts) running.update(Buffer.from(part.attributes?.checksum?.value ?? "", "base64"));
  return { algorithm, of, value: `${running.digest().toString("base64")}-${parts.length}` };
}

/** The parts that the request names, as they are here. @throws {S3Error} `InvalidPart`, `InvalidPartOrder`, `BadDigest`, `EntityTooSmall` */
function chooseParts(named: readonly PartElement[], parts: readonly FileRecord[]): readonly FileRecord[] {
  const known = new Map(parts.map((part) => [numberOfPart(part), part]));
  const numbers = named.map((element) => Number(element["PartNumber"]));
  // First, since the last part alone may be small.
  if (numbers.some((number, at) => number <= (numbers[at - 1] ?? 0)))
    throw new S3Error(
      "InvalidPartOrder",
      "The list of parts was not in ascending order. Parts must be ordered by part number.",
    );
  return named.map((element, at) => {
    const number = numbers[at] ?? 0;
    const tag = tagIn(element);
    const part = known.get(number);
    if (part === undefined || tagOf(part) !== tag)
      throw new S3Error(
        "InvalidPart",
        "One or more of the specified parts could not be found. The part may not have been uploaded, or the specified entity tag may not match the part's entity tag.",
        { PartNumber: String(number), ETag: tag },
      );
    refuseOtherChecksums(element, part);
    if (at < named.length - 1 && part.blob.sizeBytes < minPartBytes)
      throw new S3Error("EntityTooSmall", "Your proposed upload is smaller than the minimum allowed size", {
        PartNumber: String(number),
        MinSizeAllowed: String(minPartBytes),
        ProposedSize: String(part.blob.sizeBytes),
      });
    return part;
  });
}

function tagIn(part: PartElement): string {
  return (part["ETag"] ?? "").replaceAll('"', "");
}

/** @throws {S3Error} `BadDigest`: a checksum that the request says of a part is not the one that was kept, or none was */
function refuseOtherChecksums(part: PartElement, { attributes }: FileRecord): void {
  const kept = attributes?.checksum;
  for (const name of checksumNames)
    if (part[name] && (name !== (kept && checksumElement(kept.algorithm)) || part[name] !== kept?.value))
      throw badDigest(name);
}

function resultOf({ bucket, key, request, target }: S3Exchange, record: FileRecord): XmlFields {
  return {
    Location: addressOf(request, target.path),
    Bucket: bucket,
    Key: key,
    ETag: `"${tagOf(record)}"`,
    ...checksumElements(record.attributes?.checksum),
  };
}
