/**
 * Both sides of the `sink` call, which streams a blob to a peer's disk. The coordinator of a deposit uses it to write
 * the remote replicas of a large file.
 */

import type { Clock } from "../../base/clock.ts";
import type { BlobId, NodeId, WriteSequence } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import { freeBuffer } from "../../base/transient-buffers.ts";
import type { BlobInfo } from "../../catalog/model/types.ts";
import type { BlobSink } from "../../storage/local-holder.ts";
import type { SpaceTerms, WriteHints } from "../../storage/types.ts";
import type { ConnectionPool } from "../rpc/connection-pool.ts";
import type { Exchange } from "../rpc/exchange.ts";
import { type CallHandler, malformedCall } from "../rpc/serve-calls.ts";
import { frameHeaderBytes } from "../transport/frames.ts";
import { unreachableError } from "../transport/handshake.ts";
import {
  decodeBlobId,
  decodeBlobInfo,
  decodeWriteSequence,
  encodeBlobInfo,
  isNonNegativeInteger,
  malformedResponse,
} from "./arguments.ts";

/**
 * A `BlobSink` that writes to a peer.
 *
 * The call carries the blob id and a `SinkHeader`. The peer sends an empty piece when it is ready. The caller then
 * sends the blob in pieces, and finally its `BlobInfo`. The peer discards the blob if the `BlobInfo` never arrives.
 */
export class RemoteSink implements BlobSink {
  readonly node: NodeId;
  readonly #exchange: Exchange;
  readonly #pool: ConnectionPool;
  readonly #clock: Clock;
  readonly #stopKeepAlive: () => void;
  #commitStarted = false;

  /** Resolves once the holder is ready to store. @throws {DepositoError} `peer-unreachable`, `not-enough-space`, … */
  static async open(
    pool: ConnectionPool,
    { blobId, ...header }: SinkHeader & { readonly blobId: BlobId },
    clock: Clock,
  ): Promise<RemoteSink> {
    const exchange = await pool.startCall("own", "sink", blobId, { bytes: encodeSinkHeader(header) });
    const ready = exchange.withTimeout(
      pool.deadlines.progressMs,
      "timed out opening the blob",
      exchange.pieces().next(),
    );
    if ((await ready).done === true) throw malformedResponse(pool.peer, "response to a new blob");
    return new RemoteSink(exchange, pool, clock);
  }

  private constructor(exchange: Exchange, pool: ConnectionPool, clock: Clock) {
    this.node = pool.peer;
    this.#exchange = exchange;
    this.#pool = pool;
    this.#clock = clock;
    // The next piece may be minutes away: the client may be slow, or its upload may be queued behind many others.
    this.#stopKeepAlive = exchange.startKeepAlive();
  }

  async write(chunks: readonly Uint8Array[]): Promise<void> {
    invariant(!this.#commitStarted, () => `write to a blob on ${this.node} after its commit`);
    const { progressMs } = this.#pool.deadlines;
    await this.#exchange.withTimeout(progressMs, "stopped accepting bytes", this.#exchange.send(...chunks));
  }

  async commit(info: BlobInfo, checksum?: number): Promise<WriteSequence> {
    invariant(!this.#commitStarted, () => `second commit of a blob on ${this.node}`);
    this.#commitStarted = true;
    this.#stopKeepAlive();
    this.#exchange.end(encodeBlobInfo(info), checksum === undefined ? [] : [encodeChecksum(checksum)]);
    return await awaitCommit(this.#pool, this.#exchange, this.#clock);
  }

  async abort(): Promise<void> {
    this.#stopKeepAlive();
    this.#exchange.abandon(unreachableError(`node ${this.node}`, "the blob write was aborted"));
  }
}

/** Waits until the peer has made a blob durable, once the call's last message is sent. */
export async function awaitCommit(
  { peer, deadlines }: ConnectionPool,
  exchange: Exchange,
  clock: Clock,
): Promise<WriteSequence> {
  const abandon = () => exchange.abandon(unreachableError(`node ${peer}`, "timed out syncing the blob"));
  const cancel = clock.after(deadlines.commitMs, abandon);
  try {
    const { args } = await exchange.withTimeout(
      deadlines.progressMs,
      "stopped responding",
      exchange.finalMessage,
      true,
    );
    return decodeWriteSequence(peer, args);
  } finally {
    cancel();
  }
}

/**
 * Optional hints sent before the blob. Some older peers ignore them.
 *
 *   8 bytes   the expected size, if known, so that the peer can reserve space
 *   1 byte    present if the last message will carry a checksum, so that the peer need not hash the blob.
 *             Its lowest bit is `isReadSoon`, and the next `sparesUndo`.
 */
interface SinkHeader extends WriteHints, SpaceTerms {
  readonly expectedBytes: number | undefined;
  readonly hasChecksum: boolean;
}

function encodeSinkHeader({ expectedBytes, hasChecksum, isReadSoon, sparesUndo }: SinkHeader): readonly Buffer[] {
  const size = Buffer.alloc(expectedBytes === undefined ? 0 : sizeLength);
  if (expectedBytes !== undefined) size.writeBigUInt64BE(BigInt(expectedBytes));
  return [size, Buffer.alloc(hasChecksum ? 1 : 0, (isReadSoon === true ? 1 : 0) | (sparesUndo === true ? 2 : 0))];
}

function decodeSinkHeader(bytes: Buffer): SinkHeader {
  const hasChecksum = bytes.length % sizeLength === 1;
  const bits = hasChecksum ? bytes.readUInt8(bytes.length - 1) : 0;
  const flags = { hasChecksum, isReadSoon: (bits & 1) !== 0, sparesUndo: (bits & 2) !== 0 };
  if (bytes.length < sizeLength) return { expectedBytes: undefined, ...flags };
  const expectedBytes = Number(bytes.readBigUInt64BE());
  if (!isNonNegativeInteger(expectedBytes)) throw malformedCall("a valid blob size");
  return { expectedBytes, ...flags };
}

function encodeChecksum(checksum: number): Buffer {
  const bytes = Buffer.alloc(checksumLength);
  bytes.writeUInt32BE(checksum);
  return bytes;
}

function decodeChecksum(bytes: Buffer): number | undefined {
  return bytes.length === checksumLength ? bytes.readUInt32BE() : undefined;
}

const sizeLength = 8;
const checksumLength = 4;

export const serveSink: CallHandler = async ({ args, bytes, exchange, services }) => {
  const blobId = decodeBlobId(args);
  const { expectedBytes, hasChecksum, ...hints } = decodeSinkHeader(bytes);
  const sink = await services.holder.openSink(blobId, expectedBytes, hasChecksum, hints);
  try {
    await exchange.send();
    for await (const piece of exchange.pieces()) {
      await sink.write([piece]);
      freeBuffer(piece, frameHeaderBytes);
    }
    const last = await exchange.finalMessage;
    const info = decodeBlobInfo(last.args);
    if (info.blobId !== blobId) throw malformedCall("the id of the blob being written");
    return { args: await sink.commit(info, decodeChecksum(last.bytes)) };
  } catch (error) {
    await sink.abort();
    throw error;
  }
};
