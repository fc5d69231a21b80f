/**
 * The frame format that connections between nodes use after the handshake (`handshake.ts`), with its encoder and
 * decoder:
 *
 *   u32 length of the rest │ u8 type │ u32 number of the call, or 0 │ payload
 */

import { splitChunks, totalLength } from "../../base/chunks.ts";
import { invariant } from "../../base/invariant.ts";
import { allocateTransient, freeBuffer } from "../../base/transient-buffers.ts";

/**
 * The values of a frame's type byte. Other values come from a newer release and are ignored.
 *
 *   1 raft, 2 proposals, 3 status, 4 ping, 5 pong         streams (`stream-frames.ts`)
 *   6 call, 7 piece, 8 working, 9 answer, 10 refusal      calls (`exchange.ts`); `working` is a keep-alive
 *   11 part                                               part of a large frame; urgent frames can go between parts
 *   12 status-update                                      replaces a nearly unchanged status (`status-updates.ts`)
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

/** The bytes of a frame, as a list of buffers. */
export type EncodedFrame = readonly Uint8Array[];

/** The maximum frame size, excluding the length field. */
export const maxFrameBytes = 16 * 1024 * 1024;
const lengthBytes = 4;
const typeAndNumberBytes = 5;
export const frameHeaderBytes = lengthBytes + typeAndNumberBytes;

export function encodeFrame(type: keyof typeof frameTypes, number: number, ...payload: EncodedFrame): EncodedFrame {
  const sizeBytes = typeAndNumberBytes + totalLength(payload);
  invariant(sizeBytes <= maxFrameBytes, () => `a ${type} frame of ${sizeBytes} bytes is too large`);
  const head = Buffer.allocUnsafe(lengthBytes + typeAndNumberBytes);
  head.writeUInt32BE(sizeBytes, 0);
  head.writeUInt8(frameTypes[type], 4);
  head.writeUInt32BE(number, 5);
  return [head, ...payload];
}

/** Splits a large frame into `part` frames that even a slow link sends quickly. Returns a small frame unchanged. */
export function splitFrame(frame: EncodedFrame): readonly EncodedFrame[] {
  if (totalLength(frame) <= partBytes) return [frame];
  return splitChunks(partBytes, frame).map((part) => encodeFrame("part", 0, ...part));
}

const partBytes = 16 * 1024;

/**
 * Splits a byte stream into frames, regardless of chunk boundaries. A frame within one chunk is a view of that chunk.
 * Any other frame gets a buffer of its own. Each chunk is copied there and freed at once, so that the next chunk reuses
 * memory that the processor still caches.
 */
export class FrameDecoder {
  /** The start of a frame whose header is incomplete. */
  #head: Buffer | undefined;
  /** The frame whose first `#filledBytes` bytes have arrived. */
  #partial: Buffer | undefined;
  #filledBytes = 0;
  #isMalformed = false;
  /** Reassembles split frames: the payloads of `part` frames form a byte stream of their own. */
  #partsDecoder: FrameDecoder | undefined;

  /** The call number of the partly received frame; 0 if it is not known yet, undefined if there is no such frame. */
  get partialFrameNumber(): number | undefined {
    if (this.#head !== undefined) return 0;
    return this.#partial?.readUInt32BE(5) ?? this.#partsDecoder?.partialFrameNumber;
  }

  /**
   * Returns the frames that the chunk completes, in order. If `malformed` is set, close the connection after handling
   * them. The chunk may be empty afterwards.
   */
  push(chunk: Buffer): { readonly frames: readonly Frame[]; readonly malformed: boolean } {
    const frames: Frame[] = [];
    const bytes = this.#head === undefined ? chunk : Buffer.concat([this.#head, chunk]);
    this.#head = undefined;
    for (let at = 0; at < bytes.length && !this.#isMalformed;)
      at = this.#partial === undefined ? this.#start(bytes, at, frames) : this.#fill(this.#partial, bytes, at, frames);
    return { frames, malformed: this.#isMalformed };
  }

  /** Handles the frame that starts at `at`. Like `#fill`, it returns the offset of the first byte that is left. */
  #start(bytes: Buffer, at: number, frames: Frame[]): number {
    const availableBytes = bytes.length - at;
    const length = availableBytes < lengthBytes ? typeAndNumberBytes : bytes.readUInt32BE(at);
    const sizeBytes = lengthBytes + length;
    if (length < typeAndNumberBytes || length > maxFrameBytes) this.#isMalformed = true;
    else if (availableBytes < frameHeaderBytes) this.#head = bytes.subarray(at);
    else if (availableBytes >= sizeBytes) this.#deliver(bytes.subarray(at, at + sizeBytes), frames);
    else {
      // Only pieces of blobs pass through. Other frames may be kept, and would never return to the pool.
      const isPiece = bytes[at + lengthBytes] === frameTypes.piece;
      this.#partial = isPiece ? allocateTransient(sizeBytes) : Buffer.allocUnsafe(sizeBytes);
      this.#filledBytes = 0;
      return at;
    }
    return at + sizeBytes;
  }

  #fill(frame: Buffer, bytes: Buffer, at: number, frames: Frame[]): number {
    const end = Math.min(bytes.length, at + frame.length - this.#filledBytes);
    const isWholeChunk = end - at === bytes.length;
    frame.set(isWholeChunk ? bytes : bytes.subarray(at, end), this.#filledBytes);
    this.#filledBytes += end - at;
    if (isWholeChunk) freeBuffer(bytes);
    if (this.#filledBytes < frame.length) return end;
    this.#partial = undefined;
    this.#deliver(frame, frames);
    return end;
  }

  #deliver(bytes: Buffer, frames: Frame[]): void {
    const frame = { type: bytes.readUInt8(4), number: bytes.readUInt32BE(5), payload: bytes.subarray(9) };
    if (frame.type !== frameTypes.part) return void frames.push(frame);
    this.#partsDecoder ??= new FrameDecoder();
    const reassembled = this.#partsDecoder.push(frame.payload);
    frames.push(...reassembled.frames);
    this.#isMalformed = reassembled.malformed;
  }
}
