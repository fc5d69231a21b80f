import { hasCode } from "../../base/errors.ts";
import type { RandomSource } from "../../base/random-source.ts";
import type { S3Settings } from "../../base/settings.ts";
import { type FileName, parseFileName } from "../../catalog/model/names.ts";
import type { Grant } from "../../service/request/grant.ts";
import { fileNotFound } from "../../service/request/read-record.ts";
import type { RequestContext } from "../../service/types.ts";
import type { RequestQueue } from "../admission/request-queue.ts";
import type { Exchange } from "../exchange.ts";
import type { HttpMetrics } from "../observability/http-metrics.ts";
import type { ApiOptions } from "../options.ts";
import { connectionStateOf } from "../request-context.ts";
import type { SigningKey } from "./auth/signature-v4.ts";
import { S3Error } from "./errors.ts";

/** What the operations work with. */
export interface S3Options extends ApiOptions {
  readonly random: RandomSource;
  readonly httpMetrics: HttpMetrics;
  /** For objects that come without a class of their own. */
  readonly defaultReplicas: number;
  readonly settings: S3Settings;
}

/** One signed request. */
export interface S3Exchange extends Exchange {
  readonly grant: Grant;
  readonly query: ReadonlyMap<string, string>;
  /** Empty where the service itself is asked. */
  readonly bucket: string;
  /** Empty where the bucket itself is asked. */
  readonly key: string;
  /** Undefined where nothing of the body can be signed. */
  readonly signing: SigningKey | undefined;
  /** What the signature says of the body. */
  readonly payload: string;
  /** Where it waits for the memory that a long document or answer takes. */
  readonly largeRequests: RequestQueue;
}

export type Operation = (options: S3Options, exchange: S3Exchange) => Promise<void>;

/** The bucket that has every file of a client, by its whole name. */
export const allFilesBucket = "all-files";

/** How a request asks for a change: a client that has left gets none, nor one that signed with a secret that was replaced meanwhile. */
export function requestContextOf({
  grant,
  response,
}: Pick<S3Exchange, "grant" | "response">): Pick<RequestContext, "isAborted" | "onAbort" | "hasUnreadBytes" | "grant"> {
  return { ...connectionStateOf(response), grant };
}

/** @throws {S3Error} `AccessDenied`: the request wants the bucket of another client */
export function requireOwner({ headers }: S3Exchange["request"], { clientId }: Grant): void {
  for (const field of ["x-amz-expected-bucket-owner", "x-amz-source-expected-bucket-owner"])
    if ((headers[field] ?? clientId) !== clientId)
      throw new S3Error("AccessDenied", `the bucket is not of the client whom ${field} names`);
}

/** What the names of a bucket's files begin with. */
export function prefixOf(bucket: string): string {
  return bucket === allFilesBucket ? "" : `${bucket}/`;
}

const maxKeyBytes = 1024;

/** @throws {S3Error} `KeyTooLongError`, `InvalidArgument`; {DepositoError} `invalid-name` */
export function fileNameOf({ bucket, key }: { readonly bucket: string; readonly key: string }): FileName {
  if (key === "") throw new S3Error("InvalidArgument", "a key has at least one character");
  if (Buffer.byteLength(key) > maxKeyBytes) throw new S3Error("KeyTooLongError", "Your key is too long");
  return parseFileName(prefixOf(bucket) + key);
}

/** The same of an object that is looked for. @throws {DepositoError} `file-not-found`: no object can have such a name */
export function lookupNameOf(object: Parameters<typeof fileNameOf>[0]): FileName {
  try {
    return fileNameOf(object);
  } catch (error) {
    if (object.key === "") throw error;
    throw fileNotFound();
  }
}

/** What to answer where a write was refused: S3 tells an `If-Match` of another object from one of none. */
export async function refineIfMatchError(
  { service }: S3Options,
  exchange: S3Exchange,
  error: unknown,
): Promise<unknown> {
  if (!hasCode(error, "precondition-failed") || exchange.request.headers["if-match"] === undefined) return error;
  return await service.record(exchange.grant, fileNameOf(exchange)).then(
    () => error,
    (missing: unknown) => (hasCode(missing, "file-not-found") ? missing : error),
  );
}

type BucketRef = Pick<S3Exchange, "grant" | "bucket">;

/** A file of each bucket that was looked for lately: while it is there, so is the bucket. Which file that is may be out of date. */
const sampleFileCache = new Map<string, FileName>();
const maxCachedBuckets = 1000;

/** A bucket exists while it has a row or a file. */
export async function bucketExists({ service }: S3Options, { grant, bucket }: BucketRef): Promise<boolean> {
  if (bucket === allFilesBucket) return true;
  // What a key is made for is there, also while it is empty.
  if (grant.folder.startsWith(prefixOf(bucket))) return true;
  const prefix = prefixOf(bucket);
  if (service.buckets.isConfigured(grant, prefix)) return true;
  const cacheKey = `${grant.clientId} ${bucket}`;
  const cached = sampleFileCache.get(cacheKey);
  if (cached !== undefined && (await service.record(grant, cached).catch(() => undefined)) !== undefined) return true;
  const { records } = await service.list({ grant, prefix, delimiter: undefined, after: undefined, limit: 1 });
  const [first] = records;
  if (sampleFileCache.size >= maxCachedBuckets) sampleFileCache.clear();
  if (first === undefined) sampleFileCache.delete(cacheKey);
  else sampleFileCache.set(cacheKey, first.name);
  return first !== undefined;
}

/** @throws {S3Error} `NoSuchBucket` */
export async function requireBucket(options: S3Options, ref: BucketRef): Promise<void> {
  if (await bucketExists(options, ref)) return;
  throw new S3Error("NoSuchBucket", "The specified bucket does not exist", { BucketName: ref.bucket });
}
