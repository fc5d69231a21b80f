import { parseSha256 } from "../../../base/ids.ts";
import { type FileName, parseFileName } from "../../../catalog/model/names.ts";
import type { BatchContext } from "../../../service/batch/types.ts";
import { BatchIdempotency, type BatchRequestIdentity } from "../../../service/request/batch-idempotency.ts";
import { RequestIdempotency, type RequestIdentity } from "../../../service/request/idempotency.ts";
import type { RequestContext } from "../../../service/types.ts";
import { isMetadataHeader } from "../../headers/file-metadata.ts";
import { requestContextOf, type S3Exchange } from "../exchange.ts";

const maxInvocationIdLength = 255;

type Invocation = Pick<S3Exchange, "grant" | "request" | "response" | "query" | "payload">;

/** What a request changes. */
interface Change {
  readonly name: FileName;
  readonly operation: RequestIdentity["operation"];
  /** What its document says of this file, since it may come unsigned. */
  readonly fingerprint?: unknown;
  /** Whether its body is the file: then other bytes make another request of it. */
  readonly isIdentifiedByBytes?: true;
}

/**
 * How a request asks for a change of one file. SDKs send the same `amz-sdk-invocation-id` with each attempt of a call: it counts once, whatever
 * came in between, at every node. The id alone proves nothing, because processes that were forked draw the same ones: the client must say that it
 * tries again, and all else must be the same.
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

/** The same for what a bucket is to be like. `said`: the change. */
export function idempotentBucketContext(
  exchange: Invocation & Pick<S3Exchange, "bucket">,
  fingerprint: unknown,
): RequestContext {
  return idempotentContext(exchange, { name: parseFileName(`${exchange.bucket}/`), operation: "set", fingerprint });
}

/** The same for changes of many files, of which the document says `said`. */
export function idempotentBatchContext(exchange: Invocation, fingerprint: unknown): BatchContext {
  const { grant, response } = exchange;
  const call = idempotencyKeyOf(exchange, fingerprint) ?? { grant, key: response.locals.requestId };
  return { ...requestContextOf(exchange), idempotency: new BatchIdempotency(call) };
}

/** Undefined: the client names no calls. */
function idempotencyKeyOf(exchange: Invocation, fingerprint: unknown): BatchRequestIdentity | undefined {
  const { grant, request } = exchange;
  const id = String(request.headers["amz-sdk-invocation-id"] ?? "");
  if (id === "" || id.length > maxInvocationIdLength) return undefined;
  const key = JSON.stringify([id, request.method, ...stableRequestParts(exchange), fingerprint]);
  return { grant, key, attempt: isSdkRetry(exchange) ? "later" : "first" };
}

/** `attempt=2; max=3`, sometimes with a `ttl` in front. */
export function isSdkRetry({ request }: Pick<S3Exchange, "request">): boolean {
  const { "amz-sdk-invocation-id": id, "amz-sdk-request": attemptHeader } = request.headers;
  const [, attempt] = /(?:^|[; ])attempt=(\d{1,9})(?:;|$)/.exec(String(attemptHeader ?? "")) ?? [];
  return id !== undefined && Number(attempt ?? 1) > 1;
}

/** Fields that say what is wanted. The others differ from attempt to attempt, or are of the way that a request came. */
const stableHeaderPattern =
  /^(?:x-amz-(?!(?:date|security-token|user-agent|cf-id)$).*|if-.*|content-(?!length$).*|cache-control|expires)$/;
const signatureParameter = /^(?:x-amz-.*|AWSAccessKeyId|Signature|Expires)$/i;

function stableRequestParts({ request, query }: Pick<S3Exchange, "request" | "query">): readonly (readonly string[])[] {
  const fields = Object.entries(request.headers).filter(
    ([name]) => stableHeaderPattern.test(name) || isMetadataHeader(name),
  );
  const parameters = [...query].filter(([name]) => !signatureParameter.test(name));
  return [fields, parameters].map((pairs) => pairs.map(([name, value]) => `${name}=${String(value)}`).sort());
}
