/**
 * Streams a file's bytes into an HTTP response, with backpressure and an idle timeout. `send-file.ts` calls it for
 * downloads in both protocols.
 */

import { once } from "node:events";
import type { OutgoingHttpHeaders } from "node:http";
import { DepositoError } from "../../base/errors.ts";
import { unlessAborted } from "../../base/flow/abort.ts";
import { maxShortBytes } from "../../base/flow/fair-share-pool.ts";
import { invariant } from "../../base/invariant.ts";
import { sizeOf } from "../../catalog/model/seal.ts";
import type { Retrieval } from "../../service/types.ts";
import { continueAsLong } from "../admission/request-queue.ts";
import type { Exchange } from "../exchange.ts";
import type { HttpMetrics } from "../observability/http-metrics.ts";
import type { ApiOptions } from "../options.ts";
import { disconnectIdle, type HeaderList, startResponse } from "../response.ts";

export interface SendBytesOptions {
  readonly exchange: Exchange;
  readonly retrieval: Retrieval;
  readonly start: number;
  /** Exclusive. */
  readonly end: number;
  readonly status: number;
  readonly headers: HeaderList;
  /** A client that reads nothing for this long is disconnected. */
  readonly idleMs: number;
  readonly metrics: HttpMetrics;
  /** Called once, when the response starts. */
  readonly onFirstBytes: () => void;
}

/**
 * Sends bytes `[start, end)` of a file. The headers go out with the first verified chunk, so an unreadable file still
 * gets a proper error response. A later failure resets the connection, because a truncated response must never look
 * complete. Reading stops if the client disconnects.
 * @throws {DepositoError} any error of the retrieval.
 */
export async function sendBytes(options: SendBytesOptions): Promise<void> {
  const { exchange, retrieval, start, end, metrics } = options;
  const { request, response } = exchange;
  // An import sends this header when it compares a file before deleting MinIO's copy. Bytes from the cache would not
  // prove that a disk still has the file.
  const skipsCache = request.headers["cache-control"] === "no-cache";
  const cached = start === end ? emptyBytes : skipsCache ? undefined : retrieval.readCached({ start, end });
  if (cached !== undefined) return sendCached(options, cached);
  if (end - start > maxShortBytes) await continueAsLong(response);
  const stopWatch = response.locals.access?.watch();
  const disconnect = new AbortController();
  let sent = 0;
  let complete = false;
  response.once("close", () => {
    if (!complete) disconnect.abort();
  });
  try {
    for await (const chunk of retrieval.read({ start, end }, disconnect.signal)) {
      // Yield between chunks, so that a short transfer does not wait behind many long ones.
      if (sent > 0) await exchange.throttle.next();
      if (response.destroyed) return;
      sent += chunk.byteLength;
      invariant(sent <= end - start, () => `a replica returned ${sent} bytes, expected ${end - start}`);
      if (!response.headersSent) sendHeaders(options);
      // The next chunk may reuse this buffer, so wait until the chunk is written.
      if (sent < end - start) await writeChunk(options, chunk, disconnect.signal);
      else {
        response.end(chunk);
        if (response.writableLength > 0) await waitForClient(options, "finish", disconnect.signal);
      }
    }
    complete = sent === end - start;
    invariant(complete || disconnect.signal.aborted, () => `a replica ended after ${sent} of ${end - start} bytes`);
  } catch (error) {
    if (!disconnect.signal.aborted) throw error;
  } finally {
    stopWatch?.();
    metrics.countFileBytes("out", sent);
  }
}

/**
 * nginx buffers up to 1 GiB of a response for a slow client, then stops reading until that buffer is empty, which
 * outlasts our idle timeout. Larger responses therefore turn its buffering off.
 */
const maxProxyBufferBytes = 2 ** 30;

function sendHeaders({ exchange: { response }, start, end, status, headers, onFirstBytes }: SendBytesOptions): void {
  startResponse(
    response,
    status,
    end - start > maxProxyBufferBytes ? [...headers, "X-Accel-Buffering", "no"] : headers,
  );
  onFirstBytes();
}

/** Sends bytes that are already in memory. Disconnects a client that reads nothing for `idleMs`. */
function sendCached(options: SendBytesOptions, bytes: Uint8Array): void {
  const { exchange, idleMs, metrics } = options;
  const { response } = exchange;
  sendHeaders(options);
  response.end(bytes);
  metrics.countFileBytes("out", bytes.byteLength);
  if (response.writableLength > 0) response.prependOnceListener("finish", disconnectIdle(response, idleMs));
}

const emptyBytes = new Uint8Array();

/** Resolves once the kernel has accepted the chunk. Disconnects a client that reads nothing for `idleMs`. */
async function writeChunk(
  { exchange, idleMs }: SendBytesOptions,
  chunk: Uint8Array,
  disconnect: AbortSignal,
): Promise<void> {
  const { response } = exchange;
  const cancelTimeout = disconnectIdle(response, idleMs);
  try {
    await unlessAborted(disconnect, new Promise<void>((resolve) => response.write(chunk, () => resolve())));
  } finally {
    cancelTimeout();
  }
}

/** Resolves once the written data is flushed to the client. Disconnects a client that reads nothing for `idleMs`. */
export async function waitForClient(
  { exchange, idleMs }: Pick<SendBytesOptions, "exchange" | "idleMs">,
  event: "drain" | "finish",
  disconnect: AbortSignal,
): Promise<void> {
  const { response } = exchange;
  response.prependOnceListener(event, disconnectIdle(response, idleMs));
  await once(response, event, { signal: disconnect });
}

/**
 * Makes HEAD fail, as GET does, if all replicas of the file are lost. If the record says so, this tries to read one
 * byte, because some node may still have the data.
 * @throws {DepositoError} `file-lost`, `not-enough-nodes`
 */
export async function requireReadable(
  { service }: Pick<ApiOptions, "service">,
  { response }: Exchange,
  retrieval: Retrieval,
): Promise<void> {
  const { record } = retrieval;
  const sizeBytes = sizeOf(record);
  const { state, isUndecryptable } = service.health(record);
  if (state !== "lost") return;
  // HEAD must work without the encryption key: rclone takes a failing HEAD for a change, and gives up its own copy.
  if (isUndecryptable === true) return;
  if (retrieval.readCached({ start: 0, end: sizeBytes }) !== undefined) return;
  const disconnect = new AbortController();
  response.once("close", () => disconnect.abort(new DepositoError("upload-aborted", "the client disconnected")));
  for await (const _ of retrieval.readBlob({ start: 0, end: Math.min(1, sizeBytes) }, disconnect.signal)) return;
}

/**
 * Streams the chunks with backpressure. A failure after the first chunk aborts the connection, so that a part
 * never appears complete.
 */
export async function sendChunks(
  exchange: Exchange,
  chunks: AsyncIterable<Uint8Array>,
  headers: OutgoingHttpHeaders,
  idleMs: number,
  status = 200,
): Promise<void> {
  const { request, response } = exchange;
  const disconnect = new AbortController();
  response.once("close", () => disconnect.abort());
  try {
    for await (const chunk of chunks) {
      if (response.destroyed) return;
      if (!response.headersSent) startResponse(response, status, headers);
      if (request.method === "HEAD") break;
      if (!response.write(chunk)) await waitForClient({ exchange, idleMs }, "drain", disconnect.signal);
    }
    response.end();
  } catch (error) {
    if (!disconnect.signal.aborted) throw error;
  }
}
