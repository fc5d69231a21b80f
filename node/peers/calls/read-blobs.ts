/**
 * Both sides of the `read` call, which fetches a verified byte range of a blob from a peer. Small ranges come in one
 * response; large ones are streamed. A read of a small blob can name further ones, which then share the response.
 */

import { totalLength } from "../../base/chunks.ts";
import { DepositoError, hasCode, isFatalError } from "../../base/errors.ts";
import { unlessAborted } from "../../base/flow/abort.ts";
import type { BlobId, NodeId } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import { freeBuffer } from "../../base/transient-buffers.ts";
import type { BlobInfo } from "../../catalog/model/types.ts";
import { blockBytes } from "../../storage/blobs/blob-format.ts";
import { inParallel } from "../../storage/blobs/in-parallel.ts";
import type { LocalHolder } from "../../storage/local-holder.ts";
import type { ConnectionPool } from "../rpc/connection-pool.ts";
import { type Exchange, encodeMessage } from "../rpc/exchange.ts";
import { type CallHandler, malformedCall, reportLoss } from "../rpc/serve-calls.ts";
import { frameHeaderBytes } from "../transport/frames.ts";
import { unreachableError } from "../transport/handshake.ts";
import type { BlobRead } from "../types.ts";
import { decodeBlobId, decodeList, isNonNegativeInteger, malformedResponse } from "./arguments.ts";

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
/** The most blobs in one call. A call ends at its first blob that fails, and the next call must name the rest again. */
const maxBlobsPerCall = 128;
/** How many blobs of a call the peer reads from its disk at a time. */
const readConcurrency = 8;
/** The peer starts no further blob after this time, because the whole call has the deadline of a single read. */
const maxReadingMs = 1000;
const maxCallBytes = 2 * 1024 * 1024;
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
    return unlessAborted(signal, readBuffered(pool, part));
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
  for (let next = 0; next < blobs.length;) {
    signal.throwIfAborted();
    const reads = await unlessAborted(signal, readLeading(pool, blobsOfCall(blobs, next)));
    next += reads.length;
    yield* reads;
  }
}

function blobsOfCall(blobs: readonly BlobInfo[], start: number): readonly BlobInfo[] {
  const named = blobs.slice(start, start + maxBlobsPerCall);
  let totalBytes = 0;
  return named.filter(({ sizeBytes }, at) => (totalBytes += sizeBytes) <= maxCallBytes || at === 0);
}

/**
 * Returns the result for the first blob, and the bytes of as many following ones as the peer has sent. The peer stops
 * before a blob that it cannot read or has no time for. A peer of 0.10.0 sends only the first blob.
 */
async function readLeading(pool: ConnectionPool, blobs: readonly BlobInfo[]): Promise<readonly BlobRead[]> {
  const [first, ...following] = blobs as readonly [BlobInfo, ...BlobInfo[]];
  const extra = following.length === 0 ? undefined : following.map(({ blobId, sizeBytes }) => [blobId, sizeBytes]);
  try {
    const { args, bytes } = await pool.call("copies", "read", [first.blobId, 0, first.sizeBytes, true], { extra });
    let offset = 0;
    const sent = blobs.slice(0, 1 + (isNonNegativeInteger(args) ? args : 0));
    const reads = sent.map(({ sizeBytes }) => ({ bytes: bytes.subarray(offset, (offset += sizeBytes)) }));
    if (offset !== bytes.length) throw malformedResponse(pool.peer, "response to a read");
    return reads;
  } catch (error) {
    return [toFailedRead(error)];
  }
}

function toFailedRead(error: unknown): BlobRead {
  if (hasCode(error, "blob-not-found") || hasCode(error, "blob-damaged") || hasCode(error, "peer-refused"))
    return { failed: error.code as "blob-not-found" | "blob-damaged" | "peer-refused" };
  throw error;
}

async function readBuffered(
  pool: ConnectionPool,
  { blobId, start, end }: Omit<RangeRequest, "signal">,
): Promise<Buffer> {
  const { bytes } = await pool.call("shared", "read", [blobId, start, end, true]);
  if (bytes.length !== end - start) throw malformedResponse(pool.peer, "response to a read");
  return bytes;
}

/**
 * Serves `[blob id, start, end, buffered]`. A buffered range is verified in full before it is sent; any other range is
 * verified and sent piece by piece. After a buffered range follow the blobs that `extra` lists as `[blob id, size]`, and
 * the response says how many of them it holds.
 */
export const serveRead: CallHandler = async ({ args, extra, exchange, clock, services }) => {
  const stopAtMs = clock.monotonicMs() + maxReadingMs;
  const [id, start, end, wantsBuffered] = Array.isArray(args) ? (args as readonly unknown[]) : [];
  if (
    !isNonNegativeInteger(start) ||
    !isNonNegativeInteger(end) ||
    start > end ||
    (wantsBuffered === true && end - start > maxBufferedReadBytes)
  )
    throw malformedCall("a valid byte range");
  const blobId = decodeBlobId(id);
  const following = wantsBuffered === true ? decodeFollowing(extra ?? []) : [];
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
  if (following.length === 0) return { bytes: buffered };
  const mayContinue = () => !exchange.signal.aborted && clock.monotonicMs() < stopAtMs;
  const contents = await readWhile(services.holder, following, mayContinue);
  return { args: contents.length, bytes: [...buffered, ...contents.flat()] };
};

type WholeBlob = Pick<BlobInfo, "blobId" | "sizeBytes">;

function decodeFollowing(extra: unknown): readonly WholeBlob[] {
  let totalBytes = 0;
  const blobs = decodeList(extra, (row) => {
    const [id, sizeBytes] = Array.isArray(row) ? (row as readonly unknown[]) : [];
    if (!isNonNegativeInteger(sizeBytes)) throw malformedCall("a size for each blob");
    totalBytes += sizeBytes;
    return { blobId: decodeBlobId(id), sizeBytes };
  });
  if (blobs.length >= maxBlobsPerCall || totalBytes > maxCallBytes)
    throw malformedCall(`at most ${maxBlobsPerCall} blobs, with ${maxCallBytes} bytes after the first`);
  return blobs;
}

/**
 * Reads the blobs, and returns the chunks of each, up to the first blob that fails or was not started. The requesting
 * node starts its next call with that blob, and then gets the blob's error, if there is one.
 */
async function readWhile(
  holder: LocalHolder,
  blobs: readonly WholeBlob[],
  mayContinue: () => boolean,
): Promise<readonly Uint8Array[][]> {
  let hasStopped = false;
  const contents = await inParallel(blobs, readConcurrency, async ({ blobId, sizeBytes }) => {
    hasStopped ||= !mayContinue();
    try {
      return hasStopped ? undefined : await Array.fromAsync(await holder.read(blobId, { start: 0, end: sizeBytes }));
    } catch (error) {
      if (!(error instanceof DepositoError) || isFatalError(error)) throw error;
      hasStopped = true;
      return undefined;
    }
  });
  return contents.slice(0, hasStopped ? contents.indexOf(undefined) : undefined) as Uint8Array[][];
}
