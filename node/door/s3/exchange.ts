import type { Chance } from "../../base/chance.ts";
import { hasCode } from "../../base/errors.ts";
import type { S3Settings } from "../../base/settings.ts";
import { type FileName, parseFileName } from "../../catalog/names.ts";
import type { Grant } from "../../depot/grant.ts";
import { fileNotFound } from "../../depot/record.ts";
import type { Asked } from "../../depot/types.ts";
import { clientOf } from "../asked.ts";
import type { ApiOptions } from "../context.ts";
import type { Exchange } from "../exchange.ts";
import type { HttpMetrics } from "../http-metrics.ts";
import type { WaitingLine } from "../waiting-line.ts";
import { S3Error } from "./errors.ts";
import type { SigningKey } from "./signature.ts";

/** What the operations work with. */
export interface S3Options extends ApiOptions {
  readonly chance: Chance;
  readonly requests: HttpMetrics;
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
  readonly long: WaitingLine;
}

export type Operation = (options: S3Options, exchange: S3Exchange) => Promise<void>;

/** The bucket that has every file of a client, by its whole name. */
export const wholeDepot = "all-files";

/** How a request asks for a change: a client that has left gets none, nor one that signed with a secret that was replaced meanwhile. */
export function askedBy({
  grant,
  response,
}: Pick<S3Exchange, "grant" | "response">): Pick<Asked, "hasLeft" | "whenLeft" | "hasSent" | "grant"> {
  return { ...clientOf(response), grant };
}

/** @throws {S3Error} `AccessDenied`: the request wants the bucket of another client */
export function requireOwner({ headers }: S3Exchange["request"], { clientId }: Grant): void {
  for (const field of ["x-amz-expected-bucket-owner", "x-amz-source-expected-bucket-owner"])
    if ((headers[field] ?? clientId) !== clientId)
      throw new S3Error("AccessDenied", `the bucket is not of the client whom ${field} names`);
}

/** What the names of a bucket's files begin with. */
export function prefixOf(bucket: string): string {
  return bucket === wholeDepot ? "" : `${bucket}/`;
}

const maxKeyBytes = 1024;

/** @throws {S3Error} `KeyTooLongError`, `InvalidArgument`; {DepositoError} `invalid-name` */
export function fileNameOf({ bucket, key }: { readonly bucket: string; readonly key: string }): FileName {
  if (key === "") throw new S3Error("InvalidArgument", "a key has at least one character");
  if (Buffer.byteLength(key) > maxKeyBytes) throw new S3Error("KeyTooLongError", "Your key is too long");
  return parseFileName(prefixOf(bucket) + key);
}

/** The same of an object that is looked for. @throws {DepositoError} `file-not-found`: no object can have such a name */
export function soughtNameOf(of: Parameters<typeof fileNameOf>[0]): FileName {
  try {
    return fileNameOf(of);
  } catch (error) {
    if (of.key === "") throw error;
    throw fileNotFound();
  }
}

/** What to answer where a write was refused: S3 tells an `If-Match` of another object from one of none. */
export async function refusalOf({ depot }: S3Options, exchange: S3Exchange, error: unknown): Promise<unknown> {
  if (!hasCode(error, "precondition-failed") || exchange.request.headers["if-match"] === undefined) return error;
  return await depot.record(exchange.grant, fileNameOf(exchange)).then(
    () => error,
    (missing: unknown) => (hasCode(missing, "file-not-found") ? missing : error),
  );
}

type BucketOf = Pick<S3Exchange, "grant" | "bucket">;

/** A file of each bucket that was looked for lately: while it is there, so is the bucket. Which file that is may be out of date. */
const filesOfBuckets = new Map<string, FileName>();
const mostKnownBuckets = 1000;

/** A bucket exists while it has a row or a file. */
export async function bucketExists({ depot }: S3Options, { grant, bucket }: BucketOf): Promise<boolean> {
  if (bucket === wholeDepot) return true;
  // What a key is made for is there, also while it is empty.
  if (grant.folder.startsWith(prefixOf(bucket))) return true;
  const prefix = prefixOf(bucket);
  if (depot.buckets.isConfigured(grant, prefix)) return true;
  const owned = `${grant.clientId} ${bucket}`;
  const known = filesOfBuckets.get(owned);
  if (known !== undefined && (await depot.record(grant, known).catch(() => undefined)) !== undefined) return true;
  const { records } = await depot.list({ grant, prefix, delimiter: undefined, after: undefined, limit: 1 });
  const [first] = records;
  if (filesOfBuckets.size >= mostKnownBuckets) filesOfBuckets.clear();
  if (first === undefined) filesOfBuckets.delete(owned);
  else filesOfBuckets.set(owned, first.name);
  return first !== undefined;
}

/** @throws {S3Error} `NoSuchBucket` */
export async function requireBucket(options: S3Options, of: BucketOf): Promise<void> {
  if (await bucketExists(options, of)) return;
  throw new S3Error("NoSuchBucket", "The specified bucket does not exist", { BucketName: of.bucket });
}
