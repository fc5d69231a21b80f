import { DepositoError, hasCode } from "../../../base/errors.ts";
import { onlyAdds, requireDeposit } from "../../../depot/allowed.ts";
import { sendNothing, sendXml } from "../answer.ts";
import { objectTerms } from "../attributes.ts";
import { parseAlgorithm } from "../checksums.ts";
import { writeConditions } from "../conditions.ts";
import { S3Error } from "../errors.ts";
import { fileNameOf, requireBucket, type S3Exchange, type S3Options } from "../exchange.ts";
import { ownerOf, storageClassOf } from "../object-facts.ts";
import { encodingIn, type NameEncoding, numberIn } from "../page-query.ts";
import type { XmlFields } from "../xml.ts";
import {
  clientUploads,
  compareKeys,
  type ListedUpload,
  newUploadId,
  readUploads,
  removeUpload,
  requireUpload,
  type Upload,
  writeUpload,
} from "./unfinished.ts";

/** CreateMultipartUpload */
export async function beginUpload(options: S3Options, exchange: S3Exchange): Promise<void> {
  const { request, bucket, key } = exchange;
  const { headers } = request;
  await requireBucket(options, exchange);
  await refuseInVain(options, exchange);
  const uploads = clientUploads(options, exchange);
  const id = newUploadId(exchange.grant, options.chance);
  const checksum = checksumIn(headers);
  await writeUpload(uploads, id, {
    bucket,
    key,
    startedAt: options.clock.wallMs(),
    ...objectTerms(headers, options.settings),
    preconditions: await writeConditions(options, exchange),
    checksum,
  });
  const fields = { Bucket: bucket, Key: key, UploadId: id };
  const told =
    checksum === undefined
      ? {}
      : {
          "x-amz-checksum-algorithm": checksum.algorithm.toUpperCase(),
          "x-amz-checksum-type": checksum.of === "bytes" ? "FULL_OBJECT" : "COMPOSITE",
        };
  sendXml(exchange, "InitiateMultipartUploadResult", fields, told);
}

/** What the completed object would be refused with for its name is told before the bytes are sent. */
async function refuseInVain({ depot }: S3Options, exchange: S3Exchange): Promise<void> {
  const { grant } = exchange;
  const name = fileNameOf(exchange);
  requireDeposit(grant, name);
  if (grant.may("write")) return;
  const isFree = await depot.record(grant, name).then(
    () => false,
    (error: unknown) => hasCode(error, "file-not-found"),
  );
  if (!isFree) throw new DepositoError("precondition-failed", onlyAdds);
}

function checksumIn(headers: S3Exchange["request"]["headers"]): Upload["checksum"] {
  const field = headers["x-amz-checksum-algorithm"];
  const type = headers["x-amz-checksum-type"];
  if (field === undefined) {
    if (type !== undefined) throw new S3Error("InvalidRequest", "x-amz-checksum-type needs x-amz-checksum-algorithm");
    return undefined;
  }
  if (type !== undefined && type !== "FULL_OBJECT" && type !== "COMPOSITE")
    throw new S3Error("InvalidRequest", "x-amz-checksum-type must be FULL_OBJECT or COMPOSITE");
  const algorithm = parseAlgorithm(String(field));
  const isCrc64 = algorithm === "crc64nvme";
  const of = type === undefined ? (isCrc64 ? "bytes" : "parts") : type === "FULL_OBJECT" ? "bytes" : "parts";
  if ((isCrc64 && of === "parts") || (of === "bytes" && !algorithm.startsWith("crc")))
    throw new S3Error(
      "InvalidRequest",
      `The ${String(type)} checksum type cannot be used with the ${algorithm} checksum algorithm.`,
    );
  return { algorithm, of };
}

/** AbortMultipartUpload */
export async function abortUpload(options: S3Options, exchange: S3Exchange): Promise<void> {
  const id = exchange.query.get("uploadId") ?? "";
  const uploads = clientUploads(options, exchange);
  await requireUpload(uploads, exchange, id);
  await removeUpload(uploads, id);
  sendNothing(exchange, 204);
}

const uploadsOfPage = 1000;

/** ListMultipartUploads */
export async function listUploads(options: S3Options, exchange: S3Exchange): Promise<void> {
  const { query, bucket } = exchange;
  await requireBucket(options, exchange);
  const prefix = query.get("prefix") ?? "";
  const delimiter = query.get("delimiter") || undefined;
  const keyMarker = query.get("key-marker") ?? "";
  const idMarker = query.get("upload-id-marker") ?? "";
  const { encode, encodingType } = encodingIn(query);
  const maxUploads = Math.min(numberIn(query, "max-uploads", uploadsOfPage), uploadsOfPage);
  const lines = linesOf(await readUploads(clientUploads(options, exchange), bucket), prefix, delimiter);
  const from = startOf(lines, keyMarker, idMarker);
  const page = lines.slice(from, from + maxUploads);
  const last = lines.length > from + page.length ? page.at(-1) : undefined;
  sendXml(exchange, "ListMultipartUploadsResult", {
    Bucket: bucket,
    KeyMarker: encode(keyMarker),
    UploadIdMarker: idMarker,
    NextKeyMarker: last && encode(last.text),
    NextUploadIdMarker: last?.upload?.uploadId,
    Prefix: encode(prefix),
    Delimiter: delimiter && encode(delimiter),
    EncodingType: encodingType,
    MaxUploads: maxUploads,
    IsTruncated: last !== undefined,
    Upload: page.flatMap(({ upload }) => upload ?? []).map((upload) => describe(options, exchange, upload, encode)),
    CommonPrefixes: page.filter(({ upload }) => upload === undefined).map(({ text }) => ({ Prefix: encode(text) })),
  });
}

/** An upload, or a group of uploads by what their keys have in common. */
interface Line {
  readonly text: string;
  readonly upload: ListedUpload | undefined;
}

function linesOf(uploads: readonly ListedUpload[], prefix: string, delimiter: string | undefined): readonly Line[] {
  const lines: Line[] = [];
  for (const upload of uploads) {
    const { key } = upload;
    if (!key.startsWith(prefix)) continue;
    const at = delimiter === undefined ? -1 : key.indexOf(delimiter, prefix.length);
    const group = delimiter === undefined || at === -1 ? undefined : key.slice(0, at + delimiter.length);
    if (group === undefined) lines.push({ text: key, upload });
    else if (lines.at(-1)?.text !== group) lines.push({ text: group, upload: undefined });
  }
  return lines;
}

/** Behind what the markers name. Where that upload has ended since, the others of its key may not have been told yet. */
function startOf(lines: readonly Line[], key: string, id: string): number {
  const named = lines.findIndex(({ text, upload }) => text === key && upload?.uploadId === id);
  if (named !== -1) return named + 1;
  const isBehind = ({ text, upload }: Line) => (id !== "" && upload?.key === key) || compareKeys(text, key) > 0;
  const next = lines.findIndex(isBehind);
  return next === -1 ? lines.length : next;
}

function describe(
  { defaultReplicas }: S3Options,
  { grant }: S3Exchange,
  { key, uploadId, startedAt, replicas }: ListedUpload,
  encode: NameEncoding["encode"],
): XmlFields {
  return {
    Key: encode(key),
    UploadId: uploadId,
    Initiator: ownerOf(grant),
    Owner: ownerOf(grant),
    StorageClass: storageClassOf({ replicas }, defaultReplicas),
    Initiated: new Date(startedAt).toISOString(),
  };
}
