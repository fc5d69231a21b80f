/**
 * Both sides of the `read` call, which fetches a verified byte range of a blob from a peer. Small ranges come in one
 * response; large ones are streamed.
 */

import { totalLength } from "../../base/chunks.ts";
import { hasCode } from "../../base/errors.ts";
import { unlessAborted } from "../../base/flow/abort.ts";
import type { BlobId, NodeId } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import { freeBuffer } from "../../base/transient-buffers.ts";
import type { BlobInfo } from "../../catalog/model/types.ts";
import { blockBytes } from "../../storage/blobs/blob-format.ts";
import type { ConnectionKind, ConnectionPool } from "../rpc/connection-pool.ts";
import { type Exchange, encodeMessage } from "../rpc/exchange.ts";
import { type CallHandler, malformedCall, reportLoss } from "../rpc/serve-calls.ts";
import { frameHeaderBytes } from "../transport/frames.ts";
import { unreachableError } from "../transport/handshake.ts";
import type { BlobRead } from "../types.ts";
import { decodeBlobId, isNonNegativeInteger, malformedResponse } from "./arguments.ts";

interface RangeRequest {
  readonly start: number;
  readonly end: number;
  readonly blobId: BlobId;
  readonly signal: AbortSignal;
}

/**
 * Reads up to this size come in one response. Larger ones are streamed, so a slow client exerts backpressure on the
 * peer.
 */
const maxSharedBytes = 64 * 1024;
/**
 * The maximum number of streamed reads from one peer, each with about 1 MiB in flight. Further reads fetch one block
 * per call.
 */
const maxStreams = 16;
/** How many small blobs are read ahead. */
const readsAhead = 8;
const maxBufferedReadBytes = 8 * 1024 * 1024;
const pieceBytes = 256 * 1024;
/** What precedes the bytes in the frame that answers a buffered read. */
const answerHeaderBytes = totalLength(encodeMessage("answer", 0, null));
/** Yielded first, so that `readBlob` can wait until the read has started. */
const startMarker = new Uint8Array();

/** Reads a verified byte range of a blob from the peer. */
export async function readBlob(pool: ConnectionPool, request: RangeRequest): Promise<AsyncIterable<Uint8Array>> {
  request.signal.throwIfAborted();
  const isStream = request.end - request.start > maxSharedBytes && pool.activeReadStreams < maxStreams;
  const pieces = isStream ? readAsStream(pool, request) : readInParts(pool, request);
  await pieces.next(); // reject here, not during iteration, if the blob cannot be read at all
  return pieces;
}

async function* readInParts(
  pool: ConnectionPool,
  { blobId, start, end, signal }: RangeRequest,
): AsyncGenerator<Uint8Array, void, undefined> {
  const readPartAt = (offset: number) => {
    // Stop at a block boundary, because the peer verifies whole blocks.
    const blockEnd = offset - (offset % blockBytes) + blockBytes;
    const part = { blobId, start: offset, end: end - offset <= maxSharedBytes ? end : blockEnd };
    return unlessAborted(signal, readBuffered(pool, "shared", part));
  };
  let part = await readPartAt(start);
  yield startMarker;
  yield part;
  for (let offset = start + part.length; offset < end; offset += part.length) {
    // A part that has waited for a slow client is old, so V8 would free it only in a full collection.
    freeBuffer(part, answerHeaderBytes);
    try {
      part = await readPartAt(offset);
    } catch (error) {
      throw signal.aborted ? error : interruptedReadError(pool.peer, error);
    }
    yield part;
  }
}

async function* readAsStream(
  pool: ConnectionPool,
  { blobId, start, end, signal }: RangeRequest,
): AsyncGenerator<Uint8Array, void, undefined> {
  const { peer, deadlines } = pool;
  let exchange: Exchange | undefined;
  const abort = () => exchange?.abandon(signal.reason);
  let stopKeepAlive = () => {};
  let remainingBytes = end - start;
  let hasStarted = false;
  pool.activeReadStreams += 1;
  try {
    exchange = await pool.startCall("own", "read", [blobId, start, end, false]);
    signal.addEventListener("abort", abort);
    if (signal.aborted) abort();
    // A slow client may take minutes to consume the bytes in flight, and the peer cannot send until then.
    stopKeepAlive = exchange.startKeepAlive();
    const pieces = exchange.pieces();
    const next = (from: Exchange) => from.withTimeout(deadlines.progressMs, "stopped sending bytes", pieces.next());
    let piece = await next(exchange);
    hasStarted = true;
    yield startMarker;
    for (; piece.done !== true && remainingBytes >= 0; piece = await next(exchange)) {
      remainingBytes -= piece.value.length;
      if (remainingBytes >= 0) yield piece.value;
      // Not in `finally`: a reader that stops early may have left its piece in a socket's queue.
      freeBuffer(piece.value, frameHeaderBytes);
    }
    if (remainingBytes !== 0)
      throw new Error(`expected ${end - start} bytes, received ${end - start - remainingBytes}`);
  } catch (error) {
    throw !hasStarted || signal.aborted ? error : interruptedReadError(peer, error);
  } finally {
    pool.activeReadStreams -= 1;
    stopKeepAlive();
    signal.removeEventListener("abort", abort);
    exchange?.abandon(unreachableError(`node ${peer}`, "the read was cancelled"));
  }
}

/**
 * The error for a read that fails midway. The bytes received so far are correct, so another holder can supply the rest.
 */
function interruptedReadError(peer: NodeId, error: unknown): unknown {
  return hasCode(error, "peer-unreachable") ? error : unreachableError(`node ${peer}`, error);
}

/** Reads whole small blobs from the peer. Yields the verified bytes or the failure of each, in the order of `blobs`. */
export async function* readBlobs(
  pool: ConnectionPool,
  blobs: readonly BlobInfo[],
  signal: AbortSignal,
): AsyncGenerator<BlobRead> {
  const pending: Promise<BlobRead>[] = [];
  for (let next = 0; next < blobs.length || pending.length > 0;) {
    for (const { blobId, sizeBytes } of blobs.slice(next, next + readsAhead - pending.length)) {
      const read = readBuffered(pool, "copies", { blobId, start: 0, end: sizeBytes });
      const result = read.then((bytes) => ({ bytes }), toFailedRead);
      result.catch(() => undefined); // the consumer may stop before it awaits this result
      pending.push(result);
      next += 1;
    }
    const first = pending.shift();
    if (first !== undefined) yield await unlessAborted(signal, first);
  }
}

function toFailedRead(error: unknown): BlobRead {
  if (hasCode(error, "blob-not-found") || hasCode(error, "blob-damaged") || hasCode(error, "peer-refused"))
    return { failed: error.code as "blob-not-found" | "blob-damaged" | "peer-refused" };
  throw error;
}

async function readBuffered(
  pool: ConnectionPool,
  kind: ConnectionKind,
  { blobId, start, end }: Omit<RangeRequest, "signal">,
): Promise<Buffer> {
  const { bytes } = await pool.call(kind, "read", [blobId, start, end, true]);
  if (bytes.length !== end - start) throw malformedResponse(pool.peer, "response to a read");
  return bytes;
}

/**
 * Serves `[blob id, start, end, buffered]`. A buffered range is verified in full before it is sent; any other range is
 * verified and sent piece by piece.
 */
export const serveRead: CallHandler = async ({ args, exchange, services }) => {
  const [id, start, end, wantsBuffered] = Array.isArray(args) ? (args as readonly unknown[]) : [];
  if (
    !isNonNegativeInteger(start) ||
    !isNonNegativeInteger(end) ||
    start > end ||
    (wantsBuffered === true && end - start > maxBufferedReadBytes)
  )
    throw malformedCall("a valid byte range");
  const blobId = decodeBlobId(id);
  const buffered: Uint8Array[] = [];
  let readBytes = 0;
  try {
    const isBuffered = wantsBuffered === true;
    const chunks = await services.holder.read(blobId, { start, end }, isBuffered ? undefined : services.buffers);
    try {
      exchange.signal.throwIfAborted();
      for await (const chunk of chunks) {
        readBytes += chunk.length;
        if (isBuffered) buffered.push(chunk);
        // The next chunk may reuse this buffer, so wait until each piece is written.
        else
          for (let offset = 0; offset < chunk.length; offset += pieceBytes)
            await exchange.send(chunk.subarray(offset, offset + pieceBytes));
      }
    } finally {
      // If the caller disconnected while the file was being opened, the loop never ran and did not close the file.
      await chunks[Symbol.asyncIterator]().return?.();
    }
  } catch (error) {
    if (!exchange.signal.aborted) reportLoss(services, blobId, error);
    throw error;
  }
  invariant(readBytes === end - start, () => `the holder read ${readBytes} of ${end - start} bytes`);
  return { bytes: buffered };
};
