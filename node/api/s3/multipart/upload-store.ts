import { encodeSecret } from "../../../base/encode-secret.ts";
import { hasCode } from "../../../base/errors.ts";
import type { RandomSource } from "../../../base/random-source.ts";
import type { CompletedUpload, Preconditions } from "../../../catalog/commands/command-types.ts";
import type { FileMetadata } from "../../../catalog/model/file-metadata.ts";
import {
  partName,
  partsFolder,
  targetNameAttributes,
  uploadName,
  uploadsFolder,
} from "../../../catalog/model/multipart-names.ts";
import type { FileName } from "../../../catalog/model/names.ts";
import type { FileRecord } from "../../../catalog/model/types.ts";
import type { DepositRequest } from "../../../service/request/file-requests.ts";
import type { Grant } from "../../../service/request/grant.ts";
import type { Service } from "../../../service/service.ts";
import type { RequestContext } from "../../../service/types.ts";
import type { ChecksumAlgorithm } from "../body/checksums.ts";
import { S3Error } from "../errors.ts";
import { fileNameOf, prefixOf, requestContextOf, type S3Exchange, type S3Options } from "../exchange.ts";

/**
 * An upload in parts is made of files that no list shows, so it is at every node, as safe as any file, and seen by the next request:
 *
 *   s3/uploads/<upload>        what was said when it began
 *   s3/parts/<upload>/<part>   the bytes of a part
 *
 * When it is completed or aborted, both go: the parts first, so that one whose end was interrupted is still listed, and can be ended again.
 */
export interface Upload extends FileMetadata {
  readonly bucket: string;
  readonly key: string;
  readonly startedAt: number;
  /** Some programs say them when they begin, and not when they complete it. Left out by older nodes. */
  readonly preconditions?: Partial<Preconditions>;
  readonly checksum: { readonly algorithm: ChecksumAlgorithm; readonly of: "bytes" | "parts" } | undefined;
}

export interface ListedUpload extends Pick<Upload, "key" | "startedAt" | "replicas"> {
  readonly uploadId: string;
}

const idLength = 22;
const uploadIdPattern = /^[A-Za-z0-9_-]{22}$/;
/** So many may be unfinished of a client: they are listed in one piece. */
const maxUploads = 10_000;
export const maxParts = 10_000;
const pageSize = 1000;

/** Whose uploads, in which depot. */
export interface ClientUploads {
  readonly service: Service;
  readonly context: Pick<RequestContext, "isAborted" | "onAbort" | "hasUnreadBytes" | "grant">;
}

export function clientUploads({ service }: S3Options, exchange: S3Exchange): ClientUploads {
  return { service, context: requestContextOf(exchange) };
}

/** One that cannot be guessed. Those of a limited key begin with its tag, so that it reaches no other. */
export function newUploadId({ tag }: Grant, random: Pick<RandomSource, "secret">): string {
  return (tag + encodeSecret(Buffer.from(random.secret(16)))).slice(0, idLength);
}

/** @throws {S3Error} `SlowDown`: too many are unfinished */
export async function writeUpload(uploads: ClientUploads, id: string, upload: Upload): Promise<void> {
  if ((await listUploadRecords(uploads)).length >= maxUploads)
    throw new S3Error("SlowDown", `${maxUploads} uploads are unfinished: complete or abort some of them`);
  const bytes = Buffer.from(JSON.stringify(upload));
  await depositHidden(uploads, uploadName(id), {
    body: [bytes],
    declaredBytes: bytes.length,
    // A count that cannot be is refused before the bytes are sent.
    metadata: {
      replicas: replicasWhileUnfinished(uploads, upload),
      attributes: targetNameAttributes(fullNameOf(upload)),
    },
  });
}

/** That of the object, so that each of its holders has the parts. One replica would be too few to go on with when its node dies. */
function replicasWhileUnfinished({ service, context }: ClientUploads, upload: Upload): Upload["replicas"] {
  const replicas =
    upload.replicas ?? service.rules.replicasOf({ clientId: context.grant.clientId, name: fileNameOf(upload) });
  return replicas === 1 ? undefined : replicas;
}

/** @throws {S3Error} `NoSuchUpload` */
async function readUpload({ service, context }: ClientUploads, id: string): Promise<Upload> {
  if (!uploadIdPattern.test(id)) throw noSuchUpload(id);
  try {
    const retrieval = await service.retrieve(context.grant, uploadName(id));
    const range = { start: 0, end: retrieval.record.blob.sizeBytes };
    const cached = retrieval.readCached(range);
    const chunks = cached === undefined ? [] : [cached];
    if (cached === undefined)
      for await (const chunk of retrieval.read(range, new AbortController().signal)) chunks.push(Buffer.from(chunk));
    return JSON.parse(Buffer.concat(chunks).toString("utf8")) as Upload;
  } catch (error) {
    if (hasCode(error, "file-not-found")) throw noSuchUpload(id);
    throw error;
  }
}

/** The unfinished upload of this very object. @throws {S3Error} `NoSuchUpload` */
export async function requireUpload(uploads: ClientUploads, exchange: S3Exchange, id: string): Promise<Upload> {
  const upload = await readUpload(uploads, id);
  if (fullNameOf(upload) === fullNameOf(exchange)) return upload;
  throw noSuchUpload(id);
}

/** The whole name of an object: the same one has another key in the bucket that has all files. */
function fullNameOf({ bucket, key }: Pick<S3Exchange, "bucket" | "key">): string {
  return prefixOf(bucket) + key;
}

export function noSuchUpload(id: string): S3Error {
  const message =
    "The specified upload does not exist. The upload ID may be invalid, or the upload may have been aborted or completed.";
  return new S3Error("NoSuchUpload", message, { UploadId: id });
}

/** Those that are neither completed nor aborted, in the order of their keys and then of their age. */
export async function readUploads(uploads: ClientUploads, bucket: string): Promise<readonly ListedUpload[]> {
  const found: ListedUpload[] = [];
  const prefix = prefixOf(bucket);
  for (const { name } of await listUploadRecords(uploads)) {
    const id = name.slice(uploadsFolder.length);
    try {
      const upload = await readUpload(uploads, id);
      const fullName = fullNameOf(upload);
      const { startedAt, replicas } = upload;
      if (fullName.startsWith(prefix))
        found.push({ key: fullName.slice(prefix.length), startedAt, replicas, uploadId: id });
    } catch (error) {
      if (!(error instanceof S3Error)) throw error; // ended meanwhile
    }
  }
  return found.sort((one, other) => compareKeys(one.key, other.key) || one.startedAt - other.startedAt);
}

/** In the order of all lists: that of their UTF-8 bytes. */
export function compareKeys(one: string, other: string): number {
  return Buffer.compare(Buffer.from(one), Buffer.from(other));
}

export function partNumberOf({ name }: Pick<FileRecord, "name">): number {
  return Number(name.slice(name.lastIndexOf("/") + 1));
}

/** In their order. */
export function listParts(uploads: ClientUploads, id: string): Promise<readonly FileRecord[]> {
  return listHidden(uploads, `${partsFolder}${id}/`);
}

/** As the deposits of the whole object and of each part name it, for the log to see that it has not ended. */
export function completedUpload(id: string, parts: readonly FileRecord[]): CompletedUpload {
  const partsBytes = parts.reduce((sum, { blob }) => sum + blob.sizeBytes, 0);
  return { name: uploadName(id), partsBytes };
}

/** @throws {S3Error} `NoSuchUpload`: it ended while the part was on its way */
export async function writePart(
  uploads: ClientUploads,
  target: { readonly id: string; readonly part: number; readonly upload: Upload },
  request: Pick<DepositRequest, "body" | "declaredBytes" | "computedAttributes" | "requestBody"> &
    Partial<Pick<DepositRequest, "declaredSha256" | "copySource">>,
): Promise<FileRecord> {
  try {
    // The log refuses a part of an upload that has ended, which nothing would remove any more.
    const completes = completedUpload(target.id, []);
    const metadata = { replicas: replicasWhileUnfinished(uploads, target.upload) };
    return await depositHidden(uploads, partName(target.id, target.part), { ...request, metadata, completes });
  } catch (error) {
    if (hasCode(error, "file-not-found")) throw noSuchUpload(target.id);
    throw error;
  }
}

/** Takes away what an upload is made of, or what is left of it. */
export async function removeUpload(uploads: ClientUploads, id: string): Promise<void> {
  const removeParts = async () =>
    removeAll(
      uploads,
      (await listParts(uploads, id)).map(({ name }) => name),
    );
  await removeParts();
  await removeAll(uploads, [uploadName(id)]);
  await removeParts(); // those that came meanwhile
}

/** Also for a client that has left: what is half taken away is of no use. */
async function removeAll({ service, context }: ClientUploads, names: readonly FileName[]): Promise<void> {
  const removeOptions = { ifMatch: undefined, ifNoneMatch: undefined, grant: context.grant };
  const pending = names.values();
  const worker = async () => {
    for (const name of pending) {
      try {
        await service.remove(name, removeOptions);
      } catch (error) {
        if (!hasCode(error, "file-not-found")) throw error;
      }
    }
  };
  await Promise.all(Array.from({ length: Math.min(32, names.length) }, worker));
}

function listUploadRecords(uploads: ClientUploads): Promise<readonly FileRecord[]> {
  return listHidden(uploads, uploadsFolder + uploads.context.grant.tag);
}

async function listHidden({ service, context }: ClientUploads, prefix: string): Promise<readonly FileRecord[]> {
  const records: FileRecord[] = [];
  for (let after: string | undefined, isLast = false; !isLast; ) {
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
        "metadata" | "computedAttributes" | "declaredSha256" | "copySource" | "requestBody" | "completes"
      >
    > & {
      readonly body: AsyncIterable<Uint8Array> | readonly Uint8Array[];
    },
): Promise<FileRecord> {
  const { record } = await service.deposit({
    requestBody: () => undefined,
    declaredSha256: undefined,
    metadata: {},
    ...request,
    name,
    body: Symbol.asyncIterator in request.body ? request.body : toAsyncIterable(request.body),
    preconditions: { ifMatch: undefined, ifNoneMatch: undefined },
    expectsContinue: false,
    isNewVersion: true,
    ...context,
  });
  return record;
}

async function* toAsyncIterable(body: readonly Uint8Array[]): AsyncGenerator<Uint8Array> {
  yield* body;
}
