import type { Clock } from "../../base/clock.ts";
import type { BlobId, NodeId, Staged } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import { free } from "../../base/passing-bytes.ts";
import type { BlobFacts } from "../../catalog/types.ts";
import type { BlobSink } from "../../storage/holder.ts";
import type { PeerDeadlines, PeerLines } from "../call-lines.ts";
import type { Exchange } from "../exchange.ts";
import { frameHeadBytes } from "../frames.ts";
import { unreachable } from "../handshake.ts";
import { malformed, type Serve } from "../serving.ts";
import { blobIdOf, factsOf, isWhole, refusedAnswer, rowOf, stagedBy } from "./values.ts";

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
  readonly #endSigns: () => void;
  #commitStarted = false;

  /** Resolves once the holder is ready to store. @throws {DepositoError} `peer-unreachable`, `not-enough-space`, … */
  static async open(
    lines: PeerLines,
    { blobId, ...announced }: Announced & { readonly blobId: BlobId },
    clock: Clock,
  ): Promise<RemoteSink> {
    const exchange = await lines.begin("own", "sink", blobId, { bytes: encodeAnnounced(announced) });
    const ready = exchange.within(lines.deadlines.progressMs, "did not take the blob", exchange.pieces().next());
    if ((await ready).done === true) throw refusedAnswer(lines.peer, "answer to a new blob");
    return new RemoteSink(exchange, lines, clock);
  }

  private constructor(exchange: Exchange, { peer, deadlines }: PeerLines, clock: Clock) {
    this.node = peer;
    this.#exchange = exchange;
    this.#deadlines = deadlines;
    this.#clock = clock;
    // A slow client may take minutes for the next piece, and one of many waits as long for its turn.
    this.#endSigns = exchange.giveSigns();
  }

  async write(chunks: readonly Uint8Array[]): Promise<void> {
    invariant(!this.#commitStarted, () => `write to a blob on ${this.node} after its commit`);
    const { progressMs } = this.#deadlines;
    await this.#exchange.within(progressMs, "takes no bytes", this.#exchange.send(...chunks));
  }

  async commit(facts: BlobFacts, checksum?: number): Promise<Staged> {
    invariant(!this.#commitStarted, () => `second commit of a blob on ${this.node}`);
    this.#commitStarted = true;
    this.#endSigns();
    this.#exchange.end(rowOf(facts), checksum === undefined ? [] : [encodeChecksum(checksum)]);
    const { commitMs, progressMs } = this.#deadlines;
    const cancel = this.#clock.after(commitMs, () => this.#giveUp("does not make the blob durable"));
    try {
      const { args } = await this.#exchange.within(progressMs, "is silent", this.#exchange.last, true);
      return stagedBy(this.node, args);
    } finally {
      cancel();
    }
  }

  async abort(): Promise<void> {
    this.#giveUp("the blob was given up");
  }

  #giveUp(why: string): void {
    this.#endSigns();
    this.#exchange.abandon(unreachable(`node ${this.node}`, why));
  }
}

/** What is said of a blob before it comes. */
interface Announced {
  readonly expectedBytes: number | undefined;
  readonly hasChecksum: boolean;
}

function encodeAnnounced({ expectedBytes, hasChecksum }: Announced): readonly Buffer[] {
  const size = Buffer.alloc(expectedBytes === undefined ? 0 : sizeLength);
  if (expectedBytes !== undefined) size.writeBigUInt64BE(BigInt(expectedBytes));
  return [size, Buffer.alloc(hasChecksum ? 1 : 0)];
}

/** Of an older node, nothing. */
function decodeAnnounced(bytes: Buffer): Announced {
  const hasChecksum = bytes.length % sizeLength === 1;
  if (bytes.length < sizeLength) return { expectedBytes: undefined, hasChecksum };
  const expectedBytes = Number(bytes.readBigUInt64BE());
  if (!isWhole(expectedBytes)) throw malformed("the size of a blob");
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

export const serveSink: Serve = async ({ args, bytes, exchange, services }) => {
  const blobId = blobIdOf(args);
  const { expectedBytes, hasChecksum } = decodeAnnounced(bytes);
  const sink = await services.holder.openSink(blobId, expectedBytes, hasChecksum);
  try {
    await exchange.send();
    for await (const piece of exchange.pieces()) {
      await sink.write([piece]);
      free(piece, frameHeadBytes);
    }
    const last = await exchange.last;
    const facts = factsOf(last.args);
    if (facts.blobId !== blobId) throw malformed("the blob that was begun");
    return { args: await sink.commit(facts, decodeChecksum(last.bytes)) };
  } catch (error) {
    await sink.abort();
    throw error;
  }
};
