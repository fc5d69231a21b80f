/**
 * Decompresses S2, which is Snappy's framing format with larger blocks and a code that repeats the last offset.
 * See framing_format.txt of google/snappy, and "Format Extensions" in the S2 README of klauspost/compress.
 */

import { maskedCrc32c } from "../../base/hash/crc32c.ts";
import { UnreadableError } from "../problems.ts";

const chunkTypes = { compressed: 0, plain: 1, firstSkippable: 0x80 } as const;
const headerBytes = 4;
const checksumBytes = 4;
const maxBlockBytes = 4 * 1024 * 1024;
/** Below this length, a loop is quicker than a call that copies. */
const shortCopyBytes = 32;

/** Yields the blocks that match their checksums, exactly `sizeBytes` in all. @throws {UnreadableError} */
export async function* decompress(stream: AsyncIterable<Uint8Array>, sizeBytes: number): AsyncGenerator<Uint8Array> {
  let remainingBytes = sizeBytes;
  for await (const chunk of chunksOf(stream)) {
    const type = chunk.readUInt8(0);
    // The stream's identifier, its index and padding.
    if (type >= chunkTypes.firstSkippable) continue;
    if (type > chunkTypes.plain || chunk.length < headerBytes + checksumBytes) throw damaged("has an invalid chunk");
    const data = chunk.subarray(headerBytes + checksumBytes);
    const block = type === chunkTypes.compressed ? decodeBlock(data) : data;
    if (maskedCrc32c(block) !== chunk.readUInt32LE(headerBytes)) throw damaged("does not match its checksum");
    remainingBytes -= block.length;
    if (remainingBytes < 0) throw damaged("is longer than the object");
    yield block;
  }
  if (remainingBytes > 0) throw damaged("is shorter than the object");
}

/** Yields whole chunks with their headers. A chunk has at most 16 MiB. */
async function* chunksOf(stream: AsyncIterable<Uint8Array>): AsyncGenerator<Buffer> {
  let pieces: Uint8Array[] = [];
  let heldBytes = 0;
  let neededBytes = headerBytes;
  for await (const piece of stream) {
    pieces.push(piece);
    heldBytes += piece.length;
    if (heldBytes < neededBytes) continue;
    let rest = Buffer.concat(pieces);
    for (;;) {
      neededBytes = headerBytes + (rest.length < headerBytes ? 0 : rest.readUIntLE(1, 3));
      if (rest.length < neededBytes) break;
      yield rest.subarray(0, neededBytes);
      rest = rest.subarray(neededBytes);
    }
    [pieces, heldBytes] = [[rest], rest.length];
  }
  if (heldBytes > 0) throw damaged("ends inside a chunk");
}

function decodeBlock(input: Buffer): Buffer {
  let from = 0;
  /** Reads a little-endian number. */
  const take = (width: number): number => {
    if (from + width > input.length) throw damaged("ends inside a block");
    let value = 0;
    for (let index = width - 1; index >= 0; index -= 1) value = value * 256 + (input[from + index] as number);
    from += width;
    return value;
  };
  let blockBytes = 0;
  for (let scale = 1, byte = 0x80; byte >= 0x80; scale *= 128) {
    byte = take(1);
    blockBytes += (byte & 0x7f) * scale;
    if (blockBytes > maxBlockBytes || from > 5) throw damaged("has an oversized block");
  }
  const output = Buffer.allocUnsafe(blockBytes);
  let to = 0;
  let offset = 0;
  while (from < input.length) {
    const tag = input[from++] as number;
    const code = tag >> 2;
    let length = code + 1;
    if ((tag & 3) === 0) {
      if (code >= 60) length = take(code - 59) + 1;
      if (from + length > input.length || to + length > blockBytes) throw damaged("has an invalid literal");
      if (length >= shortCopyBytes) output.set(input.subarray(from, from + length), to);
      else for (let index = 0; index < length; index += 1) output[to + index] = input[from + index] as number;
      from += length;
    } else {
      if ((tag & 3) === 1) {
        const newOffset = (code >> 3) * 256 + take(1);
        length = (code & 7) + 4;
        // The offset 0 repeats the last one. Its three highest lengths mean that 1, 2 or 3 bytes of length follow.
        if (newOffset !== 0) offset = newOffset;
        else if (length > 8) length = take(length - 8) + (length === 9 ? 8 : length === 10 ? 260 : 65_540);
      } else offset = take((tag & 3) === 2 ? 2 : 4);
      if (offset === 0 || offset > to || to + length > blockBytes) throw damaged("has an invalid copy");
      copyBack(output, to, offset, length);
    }
    to += length;
  }
  if (to !== blockBytes) throw damaged("has an incomplete block");
  return output;
}

/** A copy that overlaps its source repeats it. */
function copyBack(output: Buffer, to: number, offset: number, length: number): void {
  const start = to - offset;
  if (length < shortCopyBytes)
    for (let index = 0; index < length; index += 1) output[to + index] = output[start + index] as number;
  else
    for (let done = 0; done < length; done += offset + done)
      output.copyWithin(to + done, start, start + Math.min(offset + done, length - done));
}

function damaged(fault: string): UnreadableError {
  return new UnreadableError("damaged", `the compressed data ${fault}`);
}
