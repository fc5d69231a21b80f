/**
 * What every S3 operation receives (`S3Options` and `S3Exchange`), and the helpers that operations share: mapping a
 * bucket and key to a file name, and checking that a bucket exists.
 */

import { allFilesBucket } from "../../../client/base/bucket-names.ts";
import { hasCode } from "../../base/errors.ts";
import type { RandomSource } from "../../base/random-source.ts";
import type { S3Settings } from "../../base/settings.ts";
import type { FileName } from "../../catalog/model/names.ts";
import { prefixOf } from "../../catalog/model/object-names.ts";
import { S3Error } from "../../s3-format/errors.ts";
import { fileNameOf } from "../../s3-format/object/key.ts";
import type { Grant } from "../../service/request/grant.ts";
import { fileNotFound } from "../../service/request/read-record.ts";
import type { RequestContext } from "../../service/types.ts";
import type { RequestQueue } from "../admission/request-queue.ts";
import type { Exchange } from "../exchange.ts";
import type { HttpMetrics } from "../observability/http-metrics.ts";
import type { ApiOptions } from "../options.ts";
import { connectionStateOf } from "../request-context.ts";
import type { EventStreams } from "../transfer/event-streams.ts";
import type { SigningKey } from "./auth/signature-v4.ts";

/** The dependencies and settings of the S3 operations. */
export interface S3Options extends ApiOptions {
  readonly random: RandomSource;
  readonly httpMetrics: HttpMetrics;
  /** The replica count of objects that are uploaded without a storage class. */
  readonly defaultReplicas: number;
  readonly settings: S3Settings;
  /** See `NodeOptions`. */
  readonly isLent?: boolean | undefined;
}

/** An authenticated S3 request and its response. */
export interface S3Exchange extends Exchange {
  readonly grant: Grant;
  readonly query: ReadonlyMap<string, string>;
  /** Empty if the request names no bucket, as in ListBuckets. */
  readonly bucket: string;
  /** Empty if the request addresses the bucket itself. */
  readonly key: string;
  /** The key that verifies signed body chunks. Undefined unless the request has a version 4 signature. */
  readonly signing: SigningKey | undefined;
  /** The payload hash from the signature: the SHA-256 of the body, `UNSIGNED-PAYLOAD` or `STREAMING-…`. */
  readonly payload: string;
  /** The queue in which a request waits for the memory that a large document or response needs. */
  readonly largeRequests: RequestQueue;
  /** Only a signed request may open one. */
  readonly streams?: EventStreams;
}

export type Operation = (options: S3Options, exchange: S3Exchange) => Promise<void>;

/**
 * Builds the context for a write. The write is cancelled if the client disconnects, or if the secret that signed the
 * request is replaced in the meantime.
 */
export function requestContextOf({
  grant,
  response,
}: Pick<S3Exchange, "grant" | "response">): Pick<RequestContext, "isAborted" | "onAbort" | "hasUnreadBytes" | "grant"> {
  return { ...connectionStateOf(response), grant };
}

/** Checks the expected-bucket-owner headers. @throws {S3Error} `AccessDenied` if one of them names another client */
export function requireOwner({ headers }: S3Exchange["request"], { clientId }: Grant): void {
  for (const field of ["x-amz-expected-bucket-owner", "x-amz-source-expected-bucket-owner"])
    if ((headers[field] ?? clientId) !== clientId)
      throw new S3Error("AccessDenied", `the bucket does not belong to the client named in ${field}`);
}

/**
 * Like `fileNameOf`, for looking up an existing object.
 * @throws {DepositoError} `file-not-found` if the name is invalid, since no object can have it
 */
export function lookupNameOf(object: Parameters<typeof fileNameOf>[0]): FileName {
  try {
    return fileNameOf(object);
  } catch (error) {
    if (object.key === "") throw error;
    throw fileNotFound();
  }
}

/**
 * Returns the error to report for a rejected write. When `If-Match` fails, S3 distinguishes a different ETag
 * (`PreconditionFailed`) from a missing object (`NoSuchKey`).
 */
export async function refineIfMatchError(
  { service }: S3Options,
  exchange: S3Exchange,
  error: unknown,
): Promise<unknown> {
  if (!hasCode(error, "precondition-failed") || exchange.request.headers["if-match"] === undefined) return error;
  return await service.record(exchange.grant, fileNameOf(exchange), "add").then(
    () => error,
    (missing: unknown) => (hasCode(missing, "file-not-found") ? missing : error),
  );
}

type BucketRef = Pick<S3Exchange, "grant" | "bucket">;

/**
 * One file name for each recently checked bucket. If that file still exists, so does the bucket, which saves a listing.
 * Entries may be stale.
 */
const sampleFileCache = new Map<string, FileName>();
const maxCachedBuckets = 1000;

/** A bucket exists as long as it has a folder row or a file. */
export function bucketExists(options: Pick<S3Options, "service">, { grant, bucket }: BucketRef): Promise<boolean> {
  const prefix = prefixOf(bucket);
  // A bucket that an access key is restricted to always exists, even if it is empty.
  if (bucket === allFilesBucket || grant.folders.some((folder) => folder.startsWith(prefix)))
    return Promise.resolve(true);
  // Any action in the bucket shows that it exists.
  if (grant.access.reach("any", prefix) === "none") return Promise.resolve(false);
  return isBucketStored(options, { grant: grant.ofClient(), bucket });
}

/** Whether the bucket has a folder row or a file that the grant may list. */
export async function isBucketStored(
  { service }: Pick<S3Options, "service">,
  { grant, bucket }: BucketRef,
): Promise<boolean> {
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
  if (!(await bucketExists(options, ref))) throw noSuchBucket(ref);
}

/**
 * For a response that says what a bucket holds, or that it exists. Only for a key that may upload into a part of the
 * bucket does a missing one count as empty: that key cannot create it in any other way.
 * @throws {S3Error} `NoSuchBucket`
 */
export async function requireStoredBucket(options: S3Options, { grant, bucket }: BucketRef): Promise<void> {
  const prefix = prefixOf(bucket);
  if (bucket === allFilesBucket || grant.anonymous !== undefined) return;
  if (!grant.covers(prefix) && grant.access.reach("add", prefix, { isPrefix: true }) !== "none") return;
  if (!(await isBucketStored(options, { grant: grant.ofClient(), bucket }))) throw noSuchBucket({ bucket });
}

function noSuchBucket({ bucket }: Pick<BucketRef, "bucket">): S3Error {
  return new S3Error("NoSuchBucket", "The specified bucket does not exist", { BucketName: bucket });
}
