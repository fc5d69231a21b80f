/**
 * Responds to GET and HEAD of a file, for both the HTTP API and S3: selects the byte range and sends the headers and
 * body.
 */

import type { IncomingHttpHeaders } from "node:http";
import { sizeOf } from "../../catalog/model/seal.ts";
import type { Seal } from "../../catalog/model/types.ts";
import type { Retrieval } from "../../service/types.ts";
import type { Exchange } from "../exchange.ts";
import { allowsRange } from "../headers/conditions.ts";
import type { HttpMetrics } from "../observability/http-metrics.ts";
import type { ApiOptions } from "../options.ts";
import { type HeaderList, startResponse } from "../response.ts";
import { requireReadable, sendBytes } from "./send-bytes.ts";

/** The byte range to send; `end` is exclusive. */
export interface SelectedRange {
  /** 404 if the file is served as the error page for a missing file. */
  readonly status: 200 | 206 | 404;
  readonly start: number;
  readonly end: number;
}

/**
 * Applies `Range` and `If-Range`; `tags` are the file's ETags. Returns undefined if the range starts beyond the end.
 */
export function selectRange(
  headers: IncomingHttpHeaders,
  tags: readonly string[],
  sizeBytes: number,
): SelectedRange | undefined {
  const isRanged = headers.range !== undefined && tags.some((tag) => allowsRange(headers, tag));
  const range = parseRange(isRanged ? headers.range : undefined, sizeBytes);
  switch (range.type) {
    case "whole":
      return { status: 200, start: 0, end: sizeBytes };
    case "part":
      return { status: 206, start: range.start, end: range.end };
    case "unsatisfiable":
      return undefined;
  }
}

/**
 * Whether a request needs the key of an encrypted file. HEAD needs the cluster's key only to compare ETags. If every HEAD
 * failed after a key was lost, a backup program would take the files for changed, and drop their last readable copies.
 */
export function needsKey(
  { method, headers }: Pick<Exchange["request"], "method" | "headers">,
  seal: Seal | undefined,
): boolean {
  if (seal === undefined) return false;
  return method !== "HEAD" || seal.kind === "customer" || "if-match" in headers || "if-none-match" in headers;
}

export interface FileResponse {
  /** A result of `withKey` if `needsKey` holds, so that an empty file is refused too if the key is not at hand. */
  readonly retrieval: Retrieval;
  readonly bytes: SelectedRange;
  /** All headers except `Content-Length` and `Content-Range`. */
  readonly headers: HeaderList;
  /** When the request started, on the monotonic clock. */
  readonly startMs: number;
}

/** @throws {DepositoError} if the file's bytes cannot be read */
export function sendFile(
  options: ApiOptions & { readonly httpMetrics: HttpMetrics },
  exchange: Exchange,
  { retrieval, bytes, headers: fileHeaders, startMs }: FileResponse,
): Promise<void> {
  const { request, response } = exchange;
  const { status, start, end } = bytes;
  const headers = fileHeaders.concat("Content-Length", end - start);
  if (status === 206) headers.push("Content-Range", `bytes ${start}-${end - 1}/${sizeOf(retrieval.record)}`);
  if (request.method === "HEAD")
    return requireReadable(options, exchange, retrieval).then(() => {
      startResponse(response, status, headers);
      response.end();
    });
  const idleMs = options.limits.downloadIdleMs;
  const onFirstBytes = () => options.latencies.recordRetrieval(options.clock.monotonicMs() - startMs);
  return sendBytes({
    exchange,
    retrieval,
    start,
    end,
    status,
    headers,
    idleMs,
    metrics: options.httpMetrics,
    onFirstBytes,
  });
}

// Parses the HTTP `Range` header for partial downloads.

/** The bytes that a `Range` header selects from a file of known size. */
type ParsedRange =
  | { readonly type: "whole" }
  | { readonly type: "part"; readonly start: number; readonly end: number }
  | { readonly type: "unsatisfiable" };

// The `range-parser` package is not used: it treats a suffix longer than the file as unsatisfiable (416), and does not
// distinguish a reversed range (5-2) from one beyond the end.
const singleRange = /^bytes[ \t]*=[ \t]*(?:(\d+)-(\d*)|-(\d+))[ \t]*$/i;

/**
 * Parses a `Range` header (RFC 9110 §14.2) for a file of `sizeBytes`; `end` is exclusive. Only a single byte range is
 * supported. Multiple ranges, other units and malformed ranges such as `5-2` select the whole file, as the RFC allows.
 */
export function parseRange(value: string | undefined, sizeBytes: number): ParsedRange {
  const match = singleRange.exec(value ?? "");
  if (match === null) return { type: "whole" };
  const [, first, last, suffix] = match;
  if (suffix !== undefined) return partOf(sizeBytes, Math.max(0, sizeBytes - Number(suffix)), sizeBytes);
  const start = Number(first);
  const end = last === undefined || last === "" ? sizeBytes : Math.min(Number(last) + 1, sizeBytes);
  if (last !== "" && Number(last) < start) return { type: "whole" };
  return partOf(sizeBytes, start, end);
}

function partOf(sizeBytes: number, start: number, end: number): ParsedRange {
  // Players and caches request `bytes=0-` before they know the size, so that range must work for an empty file.
  if (sizeBytes === 0 && start === 0) return { type: "whole" };
  return start < sizeBytes ? { type: "part", start, end } : { type: "unsatisfiable" };
}
