import type { IncomingHttpHeaders } from "node:http";
import type { Retrieval } from "../../service/types.ts";
import type { Exchange } from "../exchange.ts";
import { parseRange } from "../headers/byte-range.ts";
import { allowsRange } from "../headers/conditions.ts";
import type { HttpMetrics } from "../observability/http-metrics.ts";
import type { ApiOptions } from "../options.ts";
import { type HeaderList, startResponse } from "../response.ts";
import { requireReadable, sendBytes } from "./send-bytes.ts";

/** The bytes that a reader gets; `end` is exclusive. */
export interface SelectedRange {
  /** 404 where the file stands for a missing one. */
  readonly status: 200 | 206 | 404;
  readonly start: number;
  readonly end: number;
}

/** What `Range` and `If-Range` ask for; `tags` are those of the file. Undefined: it lies beyond the end. */
export function selectRange(
  headers: IncomingHttpHeaders,
  tags: readonly string[],
  sizeBytes: number,
): SelectedRange | undefined {
  const isRanged = tags.some((tag) => allowsRange(headers, tag));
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

export interface FileResponse {
  readonly retrieval: Retrieval;
  readonly bytes: SelectedRange;
  /** Without length and range. */
  readonly headers: HeaderList;
  /** By the monotonic clock. */
  readonly startMs: number;
}

/** Answers GET and HEAD of a file. @throws {DepositoError} why its bytes cannot be read */
export async function sendFile(
  options: ApiOptions,
  metrics: HttpMetrics,
  exchange: Exchange,
  { retrieval, bytes, headers: fileHeaders, startMs }: FileResponse,
): Promise<void> {
  const { request, response } = exchange;
  const { status, start, end } = bytes;
  const headers = [...fileHeaders, "Content-Length", end - start];
  if (status === 206) headers.push("Content-Range", `bytes ${start}-${end - 1}/${retrieval.record.blob.sizeBytes}`);
  if (request.method === "HEAD") {
    await requireReadable(options, exchange, retrieval);
    startResponse(response, status, headers);
    return void response.end();
  }
  const idleMs = options.limits.downloadIdleMs;
  const onFirstBytes = () => options.tally.recordRetrieval(options.clock.monotonicMs() - startMs);
  await sendBytes({ exchange, retrieval, start, end, status, headers, idleMs, metrics, onFirstBytes });
}
