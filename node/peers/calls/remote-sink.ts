import type { Clock } from "../../base/clock.ts";
import type { BlobId, NodeId, Staged } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import { freeBuffer } from "../../base/transient-buffers.ts";
import type { BlobInfo } from "../../catalog/model/types.ts";
import type { BlobSink } from "../../storage/local-holder.ts";
import type { ConnectionPool, PeerDeadlines } from "../rpc/connection-pool.ts";
import type { Exchange } from "../rpc/exchange.ts";
import { type CallHandler, malformedCall } from "../rpc/serve-calls.ts";
import { frameHeaderBytes } from "../transport/frames.ts";
import { unreachableError } from "../transport/handshake.ts";
import {
  decodeBlobId,
  decodeBlobInfo,
  decodeStaged,
  encodeBlobInfo,
  isNonNegativeInteger,
  malformedResponse,
} from "./arguments.ts";

/**
 * Sends a blob to a peer's disk. With its id come two things that some older peers do not look at: eight bytes that say how large it will be,
 * where that is known, so that the peer sets room aside; and one more where its facts will end with a checksum, so that the peer does not hash
 * it. The peer's first piece, which is empty, says that it is ready; then follow the blob's pieces, and its facts at the end, without which
 * the peer drops it.
 */
export class RemoteSink implements BlobSink {
  readonly node: NodeId;
  readonly #exchange: Exchange;
  readonly #deadlines: PeerDeadlines;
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
    const ready = exchange.withTimeout(pool.deadlines.progressMs, "did not take the blob", exchange.pieces().next());
    if ((await ready).done === true) throw malformedResponse(pool.peer, "answer to a new blob");
    return new RemoteSink(exchange, pool, clock);
  }

  private constructor(exchange: Exchange, { peer, deadlines }: ConnectionPool, clock: Clock) {
    this.node = peer;
    this.#exchange = exchange;
    this.#deadlines = deadlines;
    this.#clock = clock;
    // A slow client may take minutes for the next piece, and one of many waits as long for its turn.
    this.#stopKeepAlive = exchange.startKeepAlive();
  }

  async write(chunks: readonly Uint8Array[]): Promise<void> {
    invariant(!this.#commitStarted, () => `write to a blob on ${this.node} after its commit`);
    const { progressMs } = this.#deadlines;
    await this.#exchange.withTimeout(progressMs, "takes no bytes", this.#exchange.send(...chunks));
  }

  async commit(info: BlobInfo, checksum?: number): Promise<Staged> {
    invariant(!this.#commitStarted, () => `second commit of a blob on ${this.node}`);
    this.#commitStarted = true;
    this.#stopKeepAlive();
    this.#exchange.end(encodeBlobInfo(info), checksum === undefined ? [] : [encodeChecksum(checksum)]);
    const { commitMs, progressMs } = this.#deadlines;
    const cancel = this.#clock.after(commitMs, () => this.#abandon("does not make the blob durable"));
    try {
      const { args } = await this.#exchange.withTimeout(progressMs, "is silent", this.#exchange.finalMessage, true);
      return decodeStaged(this.node, args);
    } finally {
      cancel();
    }
  }

  async abort(): Promise<void> {
    this.#abandon("the blob was given up");
  }

  #abandon(reason: string): void {
    this.#stopKeepAlive();
    this.#exchange.abandon(unreachableError(`node ${this.node}`, reason));
  }
}

/** What is said of a blob before it comes. */
interface SinkHeader {
  readonly expectedBytes: number | undefined;
  readonly hasChecksum: boolean;
}

function encodeSinkHeader({ expectedBytes, hasChecksum }: SinkHeader): readonly Buffer[] {
  const size = Buffer.alloc(expectedBytes === undefined ? 0 : sizeLength);
  if (expectedBytes !== undefined) size.writeBigUInt64BE(BigInt(expectedBytes));
  return [size, Buffer.alloc(hasChecksum ? 1 : 0)];
}

/** Of an older node, nothing. */
function decodeSinkHeader(bytes: Buffer): SinkHeader {
  const hasChecksum = bytes.length % sizeLength === 1;
  if (bytes.length < sizeLength) return { expectedBytes: undefined, hasChecksum };
  const expectedBytes = Number(bytes.readBigUInt64BE());
  if (!isNonNegativeInteger(expectedBytes)) throw malformedCall("the size of a blob");
  return { expectedBytes, hasChecksum };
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
  const { expectedBytes, hasChecksum } = decodeSinkHeader(bytes);
  const sink = await services.holder.openSink(blobId, expectedBytes, hasChecksum);
  try {
    await exchange.send();
    for await (const piece of exchange.pieces()) {
      await sink.write([piece]);
      freeBuffer(piece, frameHeaderBytes);
    }
    const last = await exchange.finalMessage;
    const info = decodeBlobInfo(last.args);
    if (info.blobId !== blobId) throw malformedCall("the blob that was begun");
    return { args: await sink.commit(info, decodeChecksum(last.bytes)) };
  } catch (error) {
    await sink.abort();
    throw error;
  }
};
