import { once } from "node:events";
import { DepositoError } from "../../base/errors.ts";
import { unlessAborted } from "../../base/flow/abort.ts";
import { invariant } from "../../base/invariant.ts";
import type { Retrieval } from "../../service/types.ts";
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
  /** A client that reads nothing for so long is disconnected. */
  readonly idleMs: number;
  readonly metrics: HttpMetrics;
  /** Called once, when the answer begins. */
  readonly onFirstBytes: () => void;
}

/**
 * Sends `[start, end)` of a file with back-pressure. The header fields leave with the first verified chunk, so that a file
 * that cannot be read is still answered with a problem document. A failure later breaks the connection: a reply that
 * ends early must never look complete. Reading stops when the client goes away.
 * @throws {DepositoError} whatever the retrieval fails with.
 */
export async function sendBytes(options: SendBytesOptions): Promise<void> {
  const { exchange, retrieval, start, end, metrics } = options;
  const { response } = exchange;
  const cached = start === end ? emptyBytes : retrieval.readCached({ start, end });
  if (cached !== undefined) return sendCached(options, cached);
  const stopWatch = response.locals.access?.watch();
  const disconnect = new AbortController();
  let sent = 0;
  let complete = false;
  response.once("close", () => {
    if (!complete) disconnect.abort();
  });
  try {
    for await (const chunk of retrieval.read({ start, end }, disconnect.signal)) {
      // A short transfer need not wait behind many long ones.
      if (sent > 0) await exchange.throttle.next();
      if (response.destroyed) return;
      sent += chunk.byteLength;
      invariant(sent <= end - start, () => `a replica handed out ${sent} bytes of ${end - start}`);
      if (!response.headersSent) sendHeaders(options);
      // The next chunk may use the same buffer, so this one must have left.
      if (sent < end - start) await writeChunk(options, chunk, disconnect.signal);
      else {
        response.end(chunk);
        if (response.writableLength > 0) await waitForClient(options, "finish", disconnect.signal);
      }
    }
    complete = sent === end - start;
    invariant(complete || disconnect.signal.aborted, () => `a replica ended after ${sent} bytes of ${end - start}`);
  } catch (error) {
    if (!disconnect.signal.aborted) throw error;
  } finally {
    stopWatch?.();
    metrics.countFileBytes("out", sent);
  }
}

/**
 * nginx stores up to 1 GiB of an answer for a slow client, and then reads nothing until all of that has left, which takes longer than a pause may
 * last here. A longer answer it passes on as it comes.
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

/** Sends bytes that are in memory; disconnects a client that reads nothing for long. */
function sendCached(options: SendBytesOptions, bytes: Uint8Array): void {
  const { exchange, idleMs, metrics } = options;
  const { response } = exchange;
  sendHeaders(options);
  response.end(bytes);
  metrics.countFileBytes("out", bytes.byteLength);
  if (response.writableLength > 0) response.prependOnceListener("finish", disconnectIdle(response, idleMs));
}

const emptyBytes = new Uint8Array();

/** Resolves once the system has taken the chunk; disconnects a client that takes nothing of it for `idleMs`. */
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

/** Resolves once the client has taken what was written; disconnects it when it takes nothing for `idleMs`. */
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
 * For HEAD: a file that is lost by its record is answered as GET would be, which may still find its bytes on some node.
 * @throws {DepositoError} `file-lost`, `not-enough-nodes`
 */
export async function requireReadable(
  { service }: Pick<ApiOptions, "service">,
  { response }: Exchange,
  retrieval: Retrieval,
): Promise<void> {
  const { record } = retrieval;
  const { sizeBytes } = record.blob;
  if (service.health(record).state !== "lost" || retrieval.readCached({ start: 0, end: sizeBytes }) !== undefined)
    return;
  const disconnect = new AbortController();
  response.once("close", () => disconnect.abort(new DepositoError("upload-aborted", "the client went away")));
  for await (const _ of retrieval.read({ start: 0, end: Math.min(1, sizeBytes) }, disconnect.signal)) return;
}
