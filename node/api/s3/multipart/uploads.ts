/**
 * The S3 operations CreateMultipartUpload, AbortMultipartUpload and ListMultipartUploads. `parts.ts` and `complete.ts`
 * implement the other multipart operations.
 */

import { hasCode } from "../../../base/errors.ts";
import { refusalError } from "../../../catalog/commands/refusal-error.ts";
import type { FileMetadata } from "../../../catalog/model/file-metadata.ts";
import { allFilesBucket, prefixOf } from "../../../catalog/model/object-names.ts";
import { refuseReplacing } from "../../../catalog/model/preconditions.ts";
import { S3Error } from "../../../s3-format/errors.ts";
import { checksumType, parseAlgorithm } from "../../../s3-format/object/checksums.ts";
import { fileNameOf } from "../../../s3-format/object/key.ts";
import type { XmlFields } from "../../../s3-format/xml/writer.ts";
import type { UploadEntry } from "../../../service/multipart/list-uploads.ts";
import {
  abortAndRemove,
  findUpload,
  newUploadId,
  pageOfUploads,
  type Upload,
  type UploadSummary,
  writeUpload,
} from "../../../service/multipart/upload-store.ts";
import { requireCountFloor } from "../../../service/request/count-floor.ts";
import { requireAttributes, requireDeposit, requireOpen } from "../../../service/request/permissions.ts";
import { requireWholeFolders } from "../../../service/request/scan-scope.ts";
import { admitAction } from "../auth/admit-action.ts";
import { requireNoHiddenFolder } from "../auth/whole-listing.ts";
import { declaredType } from "../body/declared-checksum.ts";
import { requireBucket, type S3Exchange, type S3Options } from "../exchange.ts";
import { parseObjectMetadata } from "../object/attributes.ts";
import { reportEncryption, requestedEncryption } from "../object/encryption.ts";
import { ownerOf, storageClassOf } from "../object/info.ts";
import { writeConditions } from "../request/conditions.ts";
import { parseEncodingType, parseNumberParam } from "../request/pagination.ts";
import { resolveKey } from "../request/resolve-key.ts";
import { sendEmpty, sendXml } from "../response/send.ts";
import { listUploadsActions } from "../route-actions.ts";
import { clientUploads } from "./requested-upload.ts";

export async function createUpload(options: S3Options, exchange: S3Exchange): Promise<void> {
  const { request, bucket, key } = exchange;
  const { headers } = request;
  await requireBucket(options, exchange);
  const metadata = parseObjectMetadata(headers, options.settings);
  await precheckDeposit(options, exchange, metadata);
  const uploads = clientUploads(options, exchange);
  const checksum = parseChecksumHeaders(headers);
  const { buckets, multipart } = options.service;
  const encryption =
    requestedEncryption(options, request) ?? buckets.defaultEncryption(exchange.grant, fileNameOf(exchange));
  const id = await writeUpload(uploads, newUploadId(exchange.grant, options.random), {
    bucket,
    key,
    startedAt: options.clock.wallMs(),
    ...metadata,
    preconditions: multipart.conditionsToStore(
      exchange.grant,
      fileNameOf(exchange),
      await writeConditions(options, exchange),
    ),
    checksum,
    encryption: encryption && { kind: encryption.kind, keyId: encryption.key.id },
  });
  reportEncryption(options, exchange, encryption);
  const fields = { Bucket: bucket, Key: key, UploadId: id };
  const checksumHeaders =
    checksum === undefined
      ? {}
      : {
          "x-amz-checksum-algorithm": checksum.algorithm.toUpperCase(),
          "x-amz-checksum-type": checksumType(checksum.of),
        };
  sendXml(exchange, "InitiateMultipartUploadResult", fields, checksumHeaders);
}

/** Fails before any part is sent if the key may not write this name or count, or is add-only and the object exists. */
async function precheckDeposit(
  { service }: S3Options,
  exchange: S3Exchange,
  { replicas, attributes }: FileMetadata,
): Promise<void> {
  const { grant } = exchange;
  const name = fileNameOf(exchange);
  requireDeposit(grant, name);
  requireAttributes(grant, "add", name, attributes);
  requireCountFloor(replicas, { grant, name, rules: service.rules.of({ clientId: grant.clientId, name }) });
  if (grant.may("put", name)) return;
  const isFree = await service.record(grant, name, "add").then(
    () => false,
    (error: unknown) => hasCode(error, "file-not-found"),
  );
  if (!isFree) throw refusalError(refuseReplacing());
}

function parseChecksumHeaders(headers: S3Exchange["request"]["headers"]): Upload["checksum"] {
  const field = headers["x-amz-checksum-algorithm"];
  if (field === undefined) {
    if (declaredType(headers) !== undefined)
      throw new S3Error("InvalidRequest", "x-amz-checksum-type needs x-amz-checksum-algorithm");
    return undefined;
  }
  const algorithm = parseAlgorithm(String(field));
  const isCrc64 = algorithm === "crc64nvme";
  const of = declaredType(headers) ?? (isCrc64 ? "bytes" : "parts");
  if ((isCrc64 && of === "parts") || (of === "bytes" && !algorithm.startsWith("crc")))
    throw new S3Error(
      "InvalidRequest",
      `The ${checksumType(of)} checksum type cannot be used with the ${algorithm} checksum algorithm.`,
    );
  return { algorithm, of };
}

export async function abortUpload(options: S3Options, exchange: S3Exchange): Promise<void> {
  exchange.grant.includeOthersUploads(prefixOf(exchange.bucket) + exchange.key);
  await abortAndRemove(clientUploads(options, exchange), exchange, exchange.query.get("uploadId") ?? "");
  sendEmpty(exchange, 204);
}

const maxUploadsPerPage = 1000;

export async function listUploads(options: S3Options, exchange: S3Exchange): Promise<void> {
  const { query, bucket } = exchange;
  await requireBucket(options, exchange);
  const prefix = query.get("prefix") ?? "";
  const delimiter = query.get("delimiter") || undefined;
  const keyMarker = query.get("key-marker") ?? "";
  const idMarker = query.get("upload-id-marker") ?? "";
  const { encode, encodingType } = parseEncodingType(query);
  const maxUploads = Math.min(parseNumberParam(query, "max-uploads", maxUploadsPerPage), maxUploadsPerPage);
  const uploads = clientUploads(options, exchange);
  const folder = prefixOf(bucket);
  const resolved = resolvePrefix(options, exchange, prefix);
  if (bucket === allFilesBucket) requireWholeFolders(exchange.grant, "add", resolved);
  requireOpen(exchange.grant, "list", folder + resolved);
  requireNoHiddenFolder(exchange, { prefix: resolved, delimiter });
  exchange.grant.includeOthersUploads(folder, { isPrefix: true });
  const slashes = prefix.slice(0, prefix.length - resolved.length);
  const keyOf = ({ target }: UploadEntry) => encode(slashes + target.slice(folder.length));
  const afterKey = keyMarker.startsWith(slashes) ? keyMarker.slice(slashes.length) : keyMarker;
  const after = keyMarker === "" ? undefined : { target: folder + afterKey, id: idMarker || undefined };
  const page = await pageOfUploads(uploads, { prefix: folder + resolved, delimiter, after, limit: maxUploads });
  const last = page.isTruncated ? page.entries.at(-1) : undefined;
  const described: XmlFields[] = [];
  for (const { id, target } of page.entries) {
    const upload = id === undefined ? undefined : await findUpload(uploads, { id, target });
    if (upload) described.push({ Key: keyOf({ target }), UploadId: id, ...describeUpload(options, exchange, upload) });
  }
  sendXml(exchange, "ListMultipartUploadsResult", {
    Bucket: bucket,
    KeyMarker: encode(keyMarker),
    UploadIdMarker: idMarker,
    NextKeyMarker: last && keyOf(last),
    NextUploadIdMarker: last?.id,
    Prefix: encode(prefix),
    Delimiter: delimiter && encode(delimiter),
    EncodingType: encodingType,
    MaxUploads: maxUploads,
    IsTruncated: last !== undefined,
    Upload: described,
    CommonPrefixes: page.entries.filter(({ id }) => id === undefined).map((group) => ({ Prefix: keyOf(group) })),
  });
}

/**
 * To MinIO, this listing's prefix is a key. Its SDKs resume or abort the upload whose listed key is the one they gave.
 * @throws {DepositoError} `forbidden` if a policy refuses the prefix that is reached
 */
function resolvePrefix(options: S3Options, exchange: S3Exchange, prefix: string): string {
  const resolved = /[^/]/.test(prefix) ? resolveKey(options, { ...exchange, key: prefix }) : prefix;
  if (resolved === prefix) return prefix;
  const query = new Map(exchange.query).set("prefix", resolved);
  admitAction({ ...exchange, query }, listUploadsActions, exchange.request.headers);
  return resolved;
}

function describeUpload(
  { defaultReplicas }: S3Options,
  { grant }: S3Exchange,
  { startedAt, replicas }: UploadSummary,
): XmlFields {
  return {
    ...(grant.anonymous === undefined && { Initiator: ownerOf(grant), Owner: ownerOf(grant) }),
    StorageClass: storageClassOf({ replicas }, defaultReplicas),
    Initiated: new Date(startedAt).toISOString(),
  };
}
