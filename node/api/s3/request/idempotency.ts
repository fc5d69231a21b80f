/**
 * Makes S3 writes idempotent across SDK retries. Derives an idempotency key from `amz-sdk-invocation-id`, which SDKs
 * repeat on every attempt of a call, and puts it into the request context for the service.
 */

import { parseSha256 } from "../../../base/ids.ts";
import { type FileName, parseFileName } from "../../../catalog/model/names.ts";
import type { BatchContext } from "../../../service/batch/types.ts";
import { BatchIdempotency, type BatchRequestIdentity } from "../../../service/request/batch-idempotency.ts";
import { RequestIdempotency, type RequestIdentity } from "../../../service/request/idempotency.ts";
import type { RequestContext } from "../../../service/types.ts";
import { isMetadataHeader } from "../../headers/file-metadata.ts";
import { requestContextOf, type S3Exchange } from "../exchange.ts";
import { isCustomerKeyHeader } from "../object/encryption.ts";

const maxInvocationIdLength = 255;

type Invocation = Pick<S3Exchange, "grant" | "request" | "response" | "query" | "payload">;

/** The change that a request makes. */
interface Change {
  readonly name: FileName;
  readonly operation: RequestIdentity["operation"];
  /** The values that the request document sets for this file. Part of the key, since the body may be unsigned. */
  readonly fingerprint?: unknown;
  /** Set if the body is the file's content. A different body then counts as a different request. */
  readonly isIdentifiedByBytes?: true;
}

/**
 * Builds the context for a change to one file. A retried call takes effect only once, on any node and regardless of
 * writes in between. The invocation id alone is not enough, because forked processes generate the same ids: the client
 * must also mark the request as a retry, and the rest of the request must be identical.
 */
export function idempotentContext(
  exchange: Invocation,
  { name, operation, fingerprint, isIdentifiedByBytes }: Change,
): RequestContext {
  const call = idempotencyKeyOf(exchange, fingerprint);
  if (call === undefined) return requestContextOf(exchange);
  const idempotency = new RequestIdempotency({
    ...call,
    name,
    operation,
    ...(isIdentifiedByBytes === true ? { isIdentifiedByBytes } : {}),
  });
  const signed = parseSha256(exchange.payload);
  if (signed !== undefined) idempotency.setDigest(signed);
  return { ...requestContextOf(exchange), idempotency };
}

/** Like `idempotentContext`, for a change to a bucket's settings. `fingerprint` describes the change. */
export function idempotentBucketContext(
  exchange: Invocation & Pick<S3Exchange, "bucket">,
  fingerprint: unknown,
): RequestContext {
  return idempotentContext(exchange, { name: parseFileName(`${exchange.bucket}/`), operation: "set", fingerprint });
}

/** Like `idempotentContext`, for a change to many files. `fingerprint` describes the request document. */
export function idempotentBatchContext(exchange: Invocation, fingerprint: unknown): BatchContext {
  const { grant, response } = exchange;
  const call = idempotencyKeyOf(exchange, fingerprint) ?? { grant, key: response.locals.requestId };
  return { ...requestContextOf(exchange), idempotency: new BatchIdempotency(call) };
}

/** Returns undefined if the client sent no usable invocation id. */
function idempotencyKeyOf(exchange: Invocation, fingerprint: unknown): BatchRequestIdentity | undefined {
  const { grant, request } = exchange;
  const id = String(request.headers["amz-sdk-invocation-id"] ?? "");
  if (id === "" || id.length > maxInvocationIdLength) return undefined;
  const key = JSON.stringify([id, request.method, ...stableRequestParts(exchange), fingerprint]);
  return { grant, key, attempt: isSdkRetry(exchange) ? "later" : "first" };
}

/**
 * Whether the SDK marks the request as a retry. `amz-sdk-request` looks like `attempt=2; max=3`, sometimes preceded by
 * a `ttl`.
 */
export function isSdkRetry({ request }: Pick<S3Exchange, "request">): boolean {
  const { "amz-sdk-invocation-id": id, "amz-sdk-request": attemptHeader } = request.headers;
  const [, attempt] = /(?:^|[; ])attempt=(\d{1,9})(?:;|$)/.exec(String(attemptHeader ?? "")) ?? [];
  return id !== undefined && Number(attempt ?? 1) > 1;
}

/** Headers that define the request. The others vary between attempts, or depend on the proxies that it passed. */
const stableHeaderPattern =
  /^(?:x-amz-(?!(?:date|security-token|user-agent|cf-id)$).*|if-.*|content-(?!length$).*|cache-control|expires)$/;
const signatureParameter = /^(?:x-amz-.*|AWSAccessKeyId|Signature|Expires)$/i;

function stableRequestParts({ request, query }: Pick<S3Exchange, "request" | "query">): readonly (readonly string[])[] {
  const fields = Object.keys(request.headers)
    .filter((name) => (stableHeaderPattern.test(name) && !isCustomerKeyHeader(name)) || isMetadataHeader(name))
    .map((name) => `${name}=${String(request.headers[name])}`);
  const parameters = [...query].filter(([name]) => !signatureParameter.test(name)).map((pair) => pair.join("="));
  return [fields.sort(), parameters.sort()];
}
