import { hasCode } from "../../base/errors.ts";
import { unlessAborted } from "../../base/flow/abort.ts";
import type { BlobId, NodeId } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import type { BlobInfo } from "../../catalog/model/types.ts";
import { blockBytes } from "../../storage/blobs/blob-format.ts";
import type { ConnectionKind, ConnectionPool } from "../rpc/connection-pool.ts";
import type { Exchange } from "../rpc/exchange.ts";
import { type CallHandler, malformedCall, reportLoss } from "../rpc/serve-calls.ts";
import { unreachableError } from "../transport/handshake.ts";
import type { BlobRead } from "../types.ts";
import { decodeBlobId, isNonNegativeInteger, malformedResponse } from "./arguments.ts";

interface RangeRequest {
  readonly start: number;
  readonly end: number;
  readonly blobId: BlobId;
  readonly signal: AbortSignal;
}

/** Reads up to this size are sent in one answer; larger ones in pieces, so that a slow client can make the peer wait. */
const maxSharedBytes = 64 * 1024;
/**
 * The most reads from one peer that come as streams, each with about 1 MiB on the way; further ones are read part by
 * part.
 */
const maxStreams = 16;
/** How many small blobs are read ahead. */
const readsAhead = 8;
const maxBufferedReadBytes = 8 * 1024 * 1024;
const pieceBytes = 256 * 1024;
/** Yielded first, to tell `readBlob` that the bytes have begun to arrive. */
const startMarker = new Uint8Array();

/** Verified bytes of a blob there. */
export async function readBlob(pool: ConnectionPool, request: RangeRequest): Promise<AsyncIterable<Uint8Array>> {
  request.signal.throwIfAborted();
  const isStream = request.end - request.start > maxSharedBytes && pool.activeReadStreams < maxStreams;
  const pieces = isStream ? readAsStream(pool, request) : readInParts(pool, request);
  await pieces.next(); // what cannot be read at all is told at once
  return pieces;
}

async function* readInParts(
  pool: ConnectionPool,
  { blobId, start, end, signal }: RangeRequest,
): AsyncGenerator<Uint8Array, void, undefined> {
  const readPartAt = (offset: number) => {
    // Blocks are verified whole.
    const blockEnd = offset - (offset % blockBytes) + blockBytes;
    const part = { blobId, start: offset, end: end - offset <= maxSharedBytes ? end : blockEnd };
    return unlessAborted(signal, readBuffered(pool, "shared", part));
  };
  let part = await readPartAt(start);
  yield startMarker;
  yield part;
  for (let offset = start + part.length; offset < end; offset += part.length) {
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
    // A slow client may take minutes for what is on the way, during which the peer can send nothing.
    stopKeepAlive = exchange.startKeepAlive();
    const pieces = exchange.pieces();
    const next = (from: Exchange) => from.withTimeout(deadlines.progressMs, "sends no bytes", pieces.next());
    let piece = await next(exchange);
    hasStarted = true;
    yield startMarker;
    for (; piece.done !== true && remainingBytes >= 0; piece = await next(exchange)) {
      remainingBytes -= piece.value.length;
      if (remainingBytes >= 0) yield piece.value;
    }
    if (remainingBytes !== 0) throw new Error(`it sent ${end - start - remainingBytes} of ${end - start} bytes`);
  } catch (error) {
    throw !hasStarted || signal.aborted ? error : interruptedReadError(peer, error);
  } finally {
    pool.activeReadStreams -= 1;
    stopKeepAlive();
    signal.removeEventListener("abort", abort);
    exchange?.abandon(unreachableError(`node ${peer}`, "its answer is not read any more"));
  }
}

/** The error for a replica that fails in the middle: the bytes before were right, and another holder can continue. */
function interruptedReadError(peer: NodeId, error: unknown): unknown {
  return hasCode(error, "peer-unreachable") ? error : unreachableError(`node ${peer}`, error);
}

/** Small blobs from there, each whole and verified, or why not, in their order. */
export async function* readBlobs(
  pool: ConnectionPool,
  blobs: readonly BlobInfo[],
  signal: AbortSignal,
): AsyncGenerator<BlobRead> {
  const pending: Promise<BlobRead>[] = [];
  for (let next = 0; next < blobs.length || pending.length > 0; ) {
    for (const { blobId, sizeBytes } of blobs.slice(next, next + readsAhead - pending.length)) {
      const read = readBuffered(pool, "copies", { blobId, start: 0, end: sizeBytes });
      const result = read.then((bytes) => ({ bytes }), toFailedRead);
      result.catch(() => undefined); // its turn may never come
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
  if (bytes.length !== end - start) throw malformedResponse(pool.peer, "answer to a read");
  return bytes;
}

/** `[blob id, start, end, whether all of it at once]`: verified before its first byte leaves, or piece by piece. */
export const serveRead: CallHandler = async ({ args, exchange, services }) => {
  const [id, start, end, wantsBuffered] = Array.isArray(args) ? (args as readonly unknown[]) : [];
  if (
    !isNonNegativeInteger(start) ||
    !isNonNegativeInteger(end) ||
    start > end ||
    (wantsBuffered === true && end - start > maxBufferedReadBytes)
  )
    throw malformedCall("a range of a blob");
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
        // The next chunk may use the same buffer, so this one must have left.
        else
          for (let offset = 0; offset < chunk.length; offset += pieceBytes)
            await exchange.send(chunk.subarray(offset, offset + pieceBytes));
      }
    } finally {
      // The peer left while the file was being opened: no read has begun that would close it.
      await chunks[Symbol.asyncIterator]().return?.();
    }
  } catch (error) {
    if (!exchange.signal.aborted) reportLoss(services, blobId, error);
    throw error;
  }
  invariant(readBytes === end - start, () => `the holder read ${readBytes} of ${end - start} bytes`);
  return { bytes: buffered };
};
