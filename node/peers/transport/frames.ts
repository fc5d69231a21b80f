import { splitChunks, totalLength } from "../../base/chunks.ts";
import { invariant } from "../../base/invariant.ts";
import { concatAndFree } from "../../base/transient-buffers.ts";

/**
 * What a connection between nodes carries once its two ends have proved themselves (`handshake.ts`):
 *
 *   u32 length of the rest │ u8 type │ u32 number of the call, or 0 │ payload
 *
 *   1 raft, 2 proposals, 3 status, 4 ping, 5 pong         between streams (`stream-frames.ts`)
 *   6 call, 7 piece, 8 working, 9 answer, 10 refusal      of calls (`exchange.ts`)
 *   11 part                                               of a large frame, so that urgent ones can come between
 *   12 status-update                                      in place of a status that has hardly changed (`status-updates.ts`)
 *
 * Frames of other types are of a newer node, and passed over.
 */
export const frameTypes = {
  raft: 1,
  proposals: 2,
  status: 3,
  ping: 4,
  pong: 5,
  call: 6,
  piece: 7,
  working: 8,
  answer: 9,
  refusal: 10,
  part: 11,
  "status-update": 12,
} as const;

export interface Frame {
  readonly type: number;
  readonly number: number;
  readonly payload: Buffer;
}

/** A frame as it goes over the wire. */
export type EncodedFrame = readonly Uint8Array[];

/** The largest frame, its length field not counted. */
export const maxFrameBytes = 16 * 1024 * 1024;
const lengthBytes = 4;
const typeAndNumberBytes = 5;
/** What stands before a payload. */
export const frameHeaderBytes = lengthBytes + typeAndNumberBytes;

export function encodeFrame(type: keyof typeof frameTypes, number: number, ...payload: EncodedFrame): EncodedFrame {
  const sizeBytes = typeAndNumberBytes + totalLength(payload);
  invariant(sizeBytes <= maxFrameBytes, () => `a frame of type ${type} with ${sizeBytes} bytes`);
  const head = Buffer.allocUnsafe(lengthBytes + typeAndNumberBytes);
  head.writeUInt32BE(sizeBytes, 0);
  head.writeUInt8(frameTypes[type], 4);
  head.writeUInt32BE(number, 5);
  return [head, ...payload];
}

/** The frame in parts that a slow link carries quickly, each a frame of its own; a small one as it is. */
export function splitFrame(frame: EncodedFrame): readonly EncodedFrame[] {
  if (totalLength(frame) <= partBytes) return [frame];
  return splitChunks(partBytes, frame).map((part) => encodeFrame("part", 0, ...part));
}

const partBytes = 16 * 1024;

/** Cuts a byte stream into frames, however it was cut into chunks. A frame inside one chunk is a view of it. */
export class FrameDecoder {
  #chunks: Buffer[] = [];
  #sizeBytes = 0;
  #isMalformed = false;
  /** Puts together what comes in parts, which are a byte stream of their own. */
  #partsDecoder: FrameDecoder | undefined;

  /** The call of a frame of which a part has arrived; 0 where that is not known. */
  get partialFrameNumber(): number | undefined {
    if (this.#sizeBytes === 0) return this.#partsDecoder?.partialFrameNumber;
    const [first] = this.#chunks;
    return first !== undefined && first.length >= lengthBytes + typeAndNumberBytes ? first.readUInt32BE(5) : 0;
  }

  /** The frames that the chunk completed, in order; after them the connection must be closed if it is `malformed`. */
  push(chunk: Buffer): { readonly frames: readonly Frame[]; readonly malformed: boolean } {
    const frames: Frame[] = [];
    if (this.#isMalformed) return { frames, malformed: true };
    this.#chunks.push(chunk);
    this.#sizeBytes += chunk.length;
    while (!this.#isMalformed && this.#sizeBytes >= lengthBytes) {
      const length = this.#peekLength();
      this.#isMalformed = length < typeAndNumberBytes || length > maxFrameBytes;
      if (this.#isMalformed || this.#sizeBytes < lengthBytes + length) break;
      const bytes = this.#take(lengthBytes + length);
      const frame = { type: bytes.readUInt8(4), number: bytes.readUInt32BE(5), payload: bytes.subarray(9) };
      if (frame.type !== frameTypes.part) frames.push(frame);
      else {
        this.#partsDecoder ??= new FrameDecoder();
        const reassembled = this.#partsDecoder.push(frame.payload);
        frames.push(...reassembled.frames);
        this.#isMalformed = reassembled.malformed;
      }
    }
    return { frames, malformed: this.#isMalformed };
  }

  #peekLength(): number {
    // Joined only where the field is torn over chunks.
    if ((this.#chunks[0] as Buffer).length < lengthBytes) this.#chunks = [Buffer.concat(this.#chunks)];
    return (this.#chunks[0] as Buffer).readUInt32BE(0);
  }

  /** The next `sizeBytes` bytes, which are here: joined once, or a view where one chunk has them all. */
  #take(sizeBytes: number): Buffer {
    this.#sizeBytes -= sizeBytes;
    const first = this.#chunks[0] as Buffer;
    if (first.length > sizeBytes) {
      this.#chunks[0] = first.subarray(sizeBytes);
      return first.subarray(0, sizeBytes);
    }
    // Only the last chunk goes beyond the frame: it is taken as soon as it is whole.
    const last = this.#chunks.at(-1) as Buffer;
    const surplusBytes = this.#sizeBytes;
    const parts = [...this.#chunks.slice(0, -1), last.subarray(0, last.length - surplusBytes)];
    this.#chunks = surplusBytes > 0 ? [last.subarray(last.length - surplusBytes)] : [];
    return parts.length === 1 ? (parts[0] as Buffer) : concatAndFree(parts, sizeBytes);
  }
}
