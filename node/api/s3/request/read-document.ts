/**
 * Reads the document in the body of an S3 request, as XML or as plain text. Checks permissions first, limits size and
 * memory use, and verifies the signed digests.
 */

import { createHash } from "node:crypto";
import { asLong } from "../../../base/flow/fair-share-pool.ts";
import { freeTransient } from "../../../base/transient-buffers.ts";
import { S3Error } from "../../../s3-format/errors.ts";
import { xmlReader } from "../../../s3-format/xml/reader.ts";
import type { DocumentShape, Parsed } from "../../../s3-format/xml/shape.ts";
import { hasLongBody } from "../../admission/request-queue.ts";
import { documentBody } from "../../transfer/file-body.ts";
import type { RightsCheck } from "../auth/rights.ts";
import { extraDigests, ObjectBody } from "../body/object-body.ts";
import type { S3Exchange, S3Options } from "../exchange.ts";

const maxDocumentBytes = 4 * 1024 * 1024;

/** A document up to this size does not wait for a memory reservation. */
const smallDocumentBytes = 64 * 1024;

/**
 * Parses the request's XML. Permissions are checked before the body is read, and the shape is checked as it arrives.
 * @throws any error from `requireRights`, `xmlReader` or the body
 */
export async function readDocument<S extends DocumentShape>(
  options: S3Options,
  exchange: S3Exchange,
  shape: S,
  requireRights: RightsCheck,
): Promise<Parsed<S>> {
  requireRights(exchange);
  const { grant, response, largeRequests } = exchange;
  const bytes = estimateMemoryBytes(exchange.request);
  if (bytes > 0)
    await largeRequests.acquire(hasLongBody(exchange.request) ? asLong(grant.share) : grant.share, response, bytes);
  const reader = xmlReader(shape);
  for await (const text of streamText(options, exchange)) {
    await exchange.throttle.next();
    reader.write(text);
  }
  return reader.end();
}

/**
 * Reads a body that is not XML, such as a bucket policy. Stops and returns undefined once it exceeds `maxBytes`.
 * @throws any error from `requireRights` or the body
 */
export async function readText(
  options: S3Options,
  exchange: S3Exchange,
  maxBytes: number,
  requireRights: RightsCheck,
): Promise<string | undefined> {
  requireRights(exchange);
  let text = "";
  let sizeBytes = 0;
  for await (const chunk of streamText(options, exchange)) {
    text += chunk;
    sizeBytes += Buffer.byteLength(chunk);
    if (sizeBytes > maxBytes) return undefined;
  }
  return text;
}

/** Estimates the memory for a large document, which is held as raw bytes, as text and in parsed form. */
function estimateMemoryBytes({ headers }: S3Exchange["request"]): number {
  const declaredBytes = headers["transfer-encoding"] === undefined ? Number(headers["content-length"] ?? 0) : Infinity;
  return declaredBytes <= smallDocumentBytes ? 0 : 4 * Math.min(declaredBytes, maxDocumentBytes);
}

/**
 * Yields the body as text in pieces of at most 64 KiB, or nothing if there is no body. Ends without an error only if
 * the whole document matches what was signed.
 */
async function* streamText({ config }: S3Options, exchange: S3Exchange): AsyncGenerator<string, void, void> {
  const { request, payload, signing, query } = exchange;
  const isEmpty = request.headers["content-length"] === undefined && request.headers["transfer-encoding"] === undefined;
  if (isEmpty) return;
  const tooLarge = () => new S3Error("MalformedXML", "the document is larger than 4 MiB").toServiceError();
  const limit = { maxBytes: maxDocumentBytes, tooLarge };
  const bytes = documentBody(exchange, config.limits.uploadIdleMs, limit, extraDigests(request.headers));
  // In CompleteMultipartUpload, the checksum headers describe the object, not this document.
  const isObjectChecksum = (name: string) => query.has("uploadId") && name.startsWith("x-amz-checksum-");
  const headers = Object.fromEntries(Object.entries(request.headers).filter(([name]) => !isObjectChecksum(name)));
  const body = new ObjectBody({ headers, payload, signing, bytes });
  const sha256 = createHash("sha256");
  const utf8 = new TextDecoder("utf-8", { fatal: true });
  for await (const chunk of body) {
    sha256.update(chunk);
    const text = decodeOrThrow(() => utf8.decode(chunk, { stream: true }));
    freeTransient([chunk]);
    yield text;
  }
  if (body.sha256 !== undefined && body.sha256 !== sha256.digest("hex"))
    throw new S3Error("XAmzContentSHA256Mismatch", "the document does not match the signed x-amz-content-sha256");
  yield decodeOrThrow(() => utf8.decode());
}

function decodeOrThrow(decode: () => string): string {
  try {
    return decode();
  } catch {
    throw new S3Error("MalformedXML", "the document is not UTF-8");
  }
}
