/**
 * Stores unfinished S3 multipart uploads as hidden files. They are replicated like any other file, so they are equally
 * durable and any node can serve the next request. The upload's file holds the `Upload` as JSON, and each part has a file
 * of its own (`catalog/model/multipart-names.ts`).
 *
 * Completing or aborting an upload first records that outcome in the upload's file, which only one request can do, and
 * then deletes both. The parts are deleted first, so that an upload whose cleanup was
 * interrupted is still listed and the cleanup can be repeated.
 */

import { encodeSecret } from "../../base/encode-secret.ts";
import { hasCode } from "../../base/errors.ts";
import type { RandomSource } from "../../base/random-source.ts";
import type { CompletedUpload, Preconditions } from "../../catalog/commands/command-types.ts";
import type { FileMetadata } from "../../catalog/model/file-metadata.ts";
import {
  isUploadId,
  partName,
  partsFolderOf,
  plainIdLength,
  sortedUploadId,
  targetNameAttributes,
  type UploadRef,
  uploadName,
  uploadOutcomeOf,
  uploadStartOf,
  uploadTargetName,
  withUploadOutcome,
} from "../../catalog/model/multipart-names.ts";
import { type FileName, parseFileName } from "../../catalog/model/names.ts";
import { type ObjectName, prefixOf } from "../../catalog/model/object-names.ts";
import { recordTag } from "../../catalog/model/preconditions.ts";
import { sizeOf } from "../../catalog/model/seal.ts";
import type { Checksum, FileRecord, Seal } from "../../catalog/model/types.ts";
import type { DepositRequest } from "../request/file-requests.ts";
import type { Grant } from "../request/grant.ts";
import { requireDeposit } from "../request/permissions.ts";
import type { RequestContext, Retrieval } from "../types.ts";
import type { UploadEntry, UploadListRequest, UploadPage } from "./list-uploads.ts";
import { NoSuchUploadError } from "./no-such-upload.ts";
import type { UploadService } from "./upload-service.ts";

/**
 * An unfinished upload: the target object's name and metadata. It is stored as JSON, so its keys must not be renamed.
 */
export interface Upload extends FileMetadata, ObjectName {
  /** When the upload was created, in milliseconds since the Unix epoch. */
  readonly startedAt: number;
  /**
   * The conditions sent with CreateMultipartUpload; some tools do not repeat them on completion. Absent in uploads that
   * older nodes created.
   */
  readonly preconditions?: Partial<Preconditions>;
  /** The object's checksum. `of` is `bytes` for S3's type FULL_OBJECT and `parts` for COMPOSITE. */
  readonly checksum: { readonly algorithm: Checksum["algorithm"]; readonly of: "bytes" | "parts" } | undefined;
  /** How the parts are encrypted, and so the object. */
  readonly encryption?: Pick<Seal, "kind" | "keyId"> | undefined;
}

/** An upload with the record of its file. */
type StoredUpload = Upload & { readonly record: FileRecord };

/** What it takes to list or abort an upload. */
export interface UploadSummary extends Pick<StoredUpload, "record" | "startedAt" | "replicas"> {
  /** Undefined if the file is lost, and an earlier release did not name the target in the record. */
  readonly target: string | undefined;
}

export const maxParts = 10_000;
const pageSize = 1000;
/** One log entry removes this many parts. */
const removalsPerBatch = 256;

/** The service and the request context through which one client's uploads are accessed. */
export interface ClientUploads {
  readonly service: UploadService;
  readonly context: Pick<RequestContext, "isAborted" | "onAbort" | "hasUnreadBytes" | "grant">;
}

/**
 * Returns an unguessable upload id. For a restricted key, the id has the key's tag, which confines the key to its
 * own uploads.
 */
export function newUploadId({ tag }: Grant, random: Pick<RandomSource, "secret">): string {
  return (tag + encodeSecret(Buffer.from(random.secret(16)))).slice(0, plainIdLength);
}

/** The name of the file of the requested object's upload `id`. */
export function uploadFileOf(object: ObjectName, id: string): FileName {
  return uploadName({ id, target: fullNameOf(object) });
}

/** Stores a new upload, and returns its id. */
export async function writeUpload(uploads: ClientUploads, plainId: string, upload: Upload): Promise<string> {
  const id = sortedUploadId(plainId, upload.startedAt);
  const bytes = Buffer.from(JSON.stringify(upload));
  await depositHidden(uploads, uploadFileOf(upload, id), {
    body: [bytes],
    declaredBytes: bytes.length,
    // Using the object's replica count here rejects an impossible count before any part is sent.
    metadata: {
      replicas: replicasWhileUnfinished(uploads, upload),
      attributes: targetNameAttributes(fullNameOf(upload)),
    },
  });
  return id;
}

/**
 * Returns the replica count for the upload and its parts. It equals the object's count, so that each of the object's
 * holders has the parts. A count of 1 falls back to the default, because the upload could not continue if that one node
 * failed.
 */
function replicasWhileUnfinished({ service, context }: ClientUploads, upload: Upload): Upload["replicas"] {
  const file = { clientId: context.grant.clientId, name: parseFileName(fullNameOf(upload)) };
  const replicas = upload.replicas ?? service.rules.replicasOf(file);
  if (replicas === 1) return undefined;
  // Parts never go to a remote, so they lack the replica that the object will have there.
  const { total, onNodes } = service.rules.maxReplicasOf(file);
  return replicas === total ? onNodes : replicas;
}

/** Returns undefined if there is no such upload. */
async function findUploadFile({ service, context }: ClientUploads, ref: UploadRef): Promise<Retrieval | undefined> {
  if (!isUploadId(ref.id)) return undefined;
  try {
    return await service.retrieve(context.grant, uploadName(ref));
  } catch (error) {
    if (hasCode(error, "file-not-found")) return undefined;
    throw error;
  }
}

/** Returns undefined if the bytes are lost. @throws {DepositoError} `not-enough-nodes` */
async function readUpload(file: Retrieval): Promise<StoredUpload | undefined> {
  try {
    const range = { start: 0, end: file.record.blob.sizeBytes };
    const cached = file.readCached(range);
    const chunks = cached === undefined ? [] : [cached];
    if (cached === undefined)
      for await (const chunk of file.read(range, new AbortController().signal)) chunks.push(Buffer.from(chunk));
    return { ...(JSON.parse(Buffer.concat(chunks).toString("utf8")) as Upload), record: file.record };
  } catch (error) {
    if (hasCode(error, "file-lost")) return undefined;
    throw error;
  }
}

/**
 * Returns the upload, unless it was aborted or has another target.
 * @throws {NoSuchUploadError} also if the upload's file is lost, so that the program starts a new upload
 * @throws {DepositoError} `forbidden` if the key has lost its right since it started the upload
 */
export async function readUploadToWrite(uploads: ClientUploads, ref: UploadRef): Promise<Upload> {
  const file = await findUploadFile(uploads, ref);
  const upload = file && (await readUpload(file));
  if (upload === undefined || fullNameOf(upload) !== ref.target || uploadOutcomeOf(upload.record) === "aborted")
    throw new NoSuchUploadError(ref.id);
  requireDeposit(uploads.context.grant, parseFileName(ref.target));
  return upload;
}

/** If the upload's target is unknown, its id alone identifies it. @throws {NoSuchUploadError} */
async function recordToAbort(uploads: ClientUploads, object: ObjectName, id: string): Promise<FileRecord> {
  const target = fullNameOf(object);
  const upload = await findUpload(uploads, { id, target });
  if (upload !== undefined && (upload.target ?? target) === target) return upload.record;
  throw new NoSuchUploadError(id);
}

/** Aborts the upload and deletes it. @throws {NoSuchUploadError} also if it has been completed */
export async function abortAndRemove(uploads: ClientUploads, object: ObjectName, id: string): Promise<void> {
  const { service, context } = uploads;
  let record = await recordToAbort(uploads, object, id);
  while (uploadOutcomeOf(record) === undefined)
    try {
      record = await service.edit({
        grant: context.grant,
        name: record.name,
        metadata: { attributes: withUploadOutcome(record, "aborted") },
        preconditions: { ifMatch: { type: "tags", tags: [recordTag(record.version)] }, ifNoneMatch: undefined },
      });
    } catch (error) {
      if (!hasCode(error, "precondition-failed") && !hasCode(error, "file-not-found")) throw error;
      record = await recordToAbort(uploads, object, id);
    }
  await removeUpload(uploads, record.name);
  if (uploadOutcomeOf(record) === "completed") throw new NoSuchUploadError(id);
}

/**
 * Returns the object's full file name. Keys cannot be compared, because the same object has a different key in the
 * all-files bucket.
 */
function fullNameOf({ bucket, key }: ObjectName): string {
  return prefixOf(bucket) + key;
}

/** Returns a page of the uploads that the key may see. Targets and prefixes are full file names. */
export function pageOfUploads(
  uploads: ClientUploads,
  request: Pick<UploadListRequest, "prefix" | "delimiter" | "after" | "limit">,
): Promise<UploadPage> {
  const readTarget = async (id: string) => (await findUpload(uploads, { id, target: "" }))?.target;
  const { grant, isAborted } = uploads.context;
  return uploads.service.multipart.list({ ...request, grant, readTarget, ...(isAborted && { isAborted }) });
}

/**
 * Returns undefined if the upload has been removed. If its file cannot be read, the record describes it. For example, a
 * restored catalog has uploads that ended after the backup, and whose bytes were deleted then.
 */
export async function findUpload(uploads: ClientUploads, ref: UploadRef): Promise<UploadSummary | undefined> {
  const file = await findUploadFile(uploads, ref);
  if (file === undefined) return undefined;
  const { record } = file;
  const target = uploadTargetName(record) || undefined;
  try {
    const upload = await readUpload(file);
    if (upload !== undefined) return { ...upload, target: fullNameOf(upload) };
  } catch (error) {
    // An upload that may come back must not be missing from a listing, or be aborted with the right to another object.
    if (!hasCode(error, "not-enough-nodes") || target === undefined) throw error;
  }
  return { record, target, startedAt: uploadStartOf(record) };
}

/** Deletes the key's uploads to a bucket. */
export async function removeUploadsTo(uploads: ClientUploads, bucket: string): Promise<void> {
  const request = { prefix: prefixOf(bucket), delimiter: undefined, limit: pageSize };
  let after: UploadEntry | undefined;
  do {
    const { entries, isTruncated } = await pageOfUploads(uploads, { ...request, after });
    for (const { id = "", target } of entries) await removeUpload(uploads, uploadName({ id, target }));
    after = isTruncated ? entries.at(-1) : undefined;
  } while (after !== undefined);
}

export function partNumberOf({ name }: Pick<FileRecord, "name">): number {
  return Number(name.slice(name.lastIndexOf("/") + 1));
}

/** Returns the upload's parts, sorted by part number. */
export function listParts(uploads: ClientUploads, upload: FileName): Promise<readonly FileRecord[]> {
  return listHidden(uploads, partsFolderOf(upload));
}

/**
 * Returns the reference to the upload that accompanies the deposit of each part and of the final object. The catalog
 * uses it to verify that the upload still exists.
 */
export function completedUpload(name: FileName, parts: readonly FileRecord[]): CompletedUpload {
  const partsBytes = parts.reduce((sum, part) => sum + sizeOf(part), 0);
  return { name, partsBytes };
}

/** @throws {NoSuchUploadError} if the upload was completed or aborted while the part was in flight */
export async function writePart(
  uploads: ClientUploads,
  target: { readonly id: string; readonly part: number; readonly upload: Upload },
  request: Pick<DepositRequest, "body" | "declaredBytes" | "computedAttributes" | "sendContinue"> &
    Partial<Pick<DepositRequest, "declaredSha256" | "reusable" | "encryption">>,
): Promise<FileRecord> {
  try {
    // With `completes`, the catalog refuses the part if the upload is gone. Nothing would ever remove such a part.
    const file = uploadFileOf(target.upload, target.id);
    const completes = completedUpload(file, []);
    const metadata = { replicas: replicasWhileUnfinished(uploads, target.upload) };
    const { multipart } = uploads.service;
    const part = await multipart.keepActive(uploads.context.grant, file, () =>
      depositHidden(uploads, partName(file, target.part), { ...request, metadata, completes }),
    );
    await multipart.announcePart(part, target.part);
    return part;
  } catch (error) {
    if (hasCode(error, "file-not-found")) throw new NoSuchUploadError(target.id);
    throw error;
  }
}

/** Deletes the upload and its parts, or whatever remains of them. */
export async function removeUpload(uploads: ClientUploads, upload: FileName): Promise<void> {
  const removeParts = async () =>
    removeAll(
      uploads,
      (await listParts(uploads, upload)).map(({ name }) => name),
    );
  await removeParts();
  await removeAll(uploads, [upload]);
  await removeParts(); // parts that arrived in the meantime
}

/** Deletes the files. Continues if the client disconnects, because a half-deleted upload is useless. */
async function removeAll({ service, context }: ClientUploads, names: readonly FileName[]): Promise<void> {
  const preconditions = { ifMatch: undefined, ifNoneMatch: undefined };
  const removals = names.map((name) => ({ type: "remove", name, preconditions }) as const);
  for (let at = 0; at < removals.length; at += removalsPerBatch)
    for (const result of await service.changeBatch({ grant: context.grant }, removals.slice(at, at + removalsPerBatch)))
      if ("refusal" in result && result.refusal.code !== "file-not-found") throw result.refusal;
}

async function listHidden({ service, context }: ClientUploads, prefix: string): Promise<readonly FileRecord[]> {
  const records: FileRecord[] = [];
  for (let after: string | undefined, isLast = false; !isLast;) {
    const request = { grant: context.grant, prefix, delimiter: undefined, after, limit: pageSize };
    const page = await service.list({ ...request, withHidden: true });
    records.push(...page.records);
    after = page.next;
    isLast = after === undefined;
  }
  return records;
}

async function depositHidden(
  { service, context }: ClientUploads,
  name: FileName,
  request: Pick<DepositRequest, "declaredBytes"> &
    Partial<
      Pick<
        DepositRequest,
        "metadata" | "computedAttributes" | "declaredSha256" | "reusable" | "sendContinue" | "completes" | "encryption"
      >
    > & {
      readonly body: AsyncIterable<Uint8Array> | readonly Uint8Array[];
    },
): Promise<FileRecord> {
  const { record } = await service.deposit({
    sendContinue: () => undefined,
    declaredSha256: undefined,
    metadata: {},
    ...request,
    name,
    body: Symbol.asyncIterator in request.body ? request.body : toAsyncIterable(request.body),
    preconditions: { ifMatch: undefined, ifNoneMatch: undefined },
    expectsContinue: false,
    version: { isNew: true },
    ...context,
  });
  return record;
}

async function* toAsyncIterable(body: readonly Uint8Array[]): AsyncGenerator<Uint8Array> {
  yield* body;
}
