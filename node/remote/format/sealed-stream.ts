/**
 * The format of objects that must open without the catalog, and whose size is not known in advance: backups and `owner`.
 *
 *   format 1 (1) | master key's number (2, big-endian) | random salt (32) | blocks (`blocks.ts`)
 *
 * The key is derived from the whole header and the object's name. So an object can be written again under the same
 * name, and does not open under another. The last block is the first that is not full.
 */

import { ByteReader, type Chunks } from "../../base/byte-reader.ts";
import { DepositoError } from "../../base/errors.ts";
import type { RandomSource } from "../../base/random-source.ts";
import { freeBuffer, freedAfterUse } from "../../base/transient-buffers.ts";
import type { ByteSpan } from "../types.ts";
import { blockBytes, deriveKey, openBlock, sealBlock, sealedBlockBytes } from "./blocks.ts";
import { type Keyring, newestKey } from "./keyring.ts";

const format = 1;
const saltBytes = 32;
const headerBytes = 3 + saltBytes;

/** Seals `chunks` under the newest key, for the object `name`. Yields chunks of any size. */
export async function* sealStream(
  keys: Keyring,
  name: string,
  chunks: Chunks,
  random: Pick<RandomSource, "secret">,
): AsyncGenerator<Uint8Array> {
  yield* streamSealer(keys, name, random)(chunks);
}

/**
 * Returns a `sealStream` that yields the same bytes each time, for a write that may be repeated. It throws
 * `digest-mismatch` before it would yield a second block under the same key and nonce.
 */
export function streamSealer(
  keys: Keyring,
  name: string,
  random: Pick<RandomSource, "secret">,
): (chunks: Chunks) => AsyncGenerator<Uint8Array> {
  const master = newestKey(keys);
  const header = Buffer.concat([Buffer.of(format, master.number >> 8, master.number & 0xff), random.secret(saltBytes)]);
  const key = deriveKey(master.key, header, `stream ${name}`);
  const tags: string[] = [];
  return async function* (chunks) {
    await using reader = new ByteReader(chunks);
    yield header;
    for (let number = 0, isLast = false; !isLast; number++) {
      const plain = await reader.take(blockBytes);
      isLast = plain.length < blockBytes;
      const block = sealBlock(key, number, isLast, plain);
      const tag = block[1].toString("latin1");
      if ((tags[number] ??= tag) !== tag)
        throw new DepositoError("digest-mismatch", `the content of ${name} has changed since the first attempt`);
      yield* block;
    }
  };
}

/**
 * Yields what `sealStream` sealed. Each block is authenticated before it is yielded; the stream is known to be complete
 * only once it ends without an error. `chunks` has the header, and then the blocks from `firstBlock` on.
 * @throws {DepositoError} `remote-damaged`, also if the object was sealed under a key that is not in `keys`.
 */
export async function* openStream(
  keys: Keyring,
  name: string,
  chunks: Chunks,
  firstBlock = 0,
): AsyncGenerator<Uint8Array> {
  for await (const { plain } of openBlocks(keys, name, chunks, firstBlock)) if (plain.length > 0) yield plain;
}

/** The number of the key that the stream's header names, which nothing has authenticated. 0 without a header. */
export async function keyNumberOf(chunks: Chunks): Promise<number> {
  await using reader = new ByteReader(chunks);
  const header = Buffer.from(await reader.take(headerBytes));
  return header.length < headerBytes ? 0 : header.readUInt16BE(1);
}

/** Yields a whole sealed stream unchanged, and no byte before it is authenticated. @throws as `openStream` */
export async function* checkedStream(keys: Keyring, name: string, chunks: Chunks): AsyncGenerator<Uint8Array> {
  for await (const { plain, sealed } of openBlocks(keys, name, chunks, 0)) {
    freeBuffer(plain);
    yield* sealed;
  }
}

/** `sealed` is valid until the next block. The first has the header too, since that block's key depends on it. */
async function* openBlocks(
  keys: Keyring,
  name: string,
  chunks: Chunks,
  firstBlock: number,
): AsyncGenerator<{ readonly plain: Uint8Array; readonly sealed: readonly Uint8Array[] }> {
  const damaged = (why: string) => new DepositoError("remote-damaged", `the remote's object ${name} ${why}`);
  await using reader = new ByteReader(freedAfterUse(chunks));
  const header = Buffer.from(await reader.take(headerBytes));
  if (header.length < headerBytes || header[0] !== format) throw damaged("is damaged, or has an unknown format");
  const keyNumber = header.readUInt16BE(1);
  const master = keys.find(({ number }) => number === keyNumber);
  if (master === undefined) throw damaged(`is damaged, or needs key number ${keyNumber}`);
  const key = deriveKey(master.key, header, `stream ${name}`);
  for (let number = firstBlock, isLast = false; !isLast; number++) {
    const sealed = await reader.take(sealedBlockBytes);
    isLast = sealed.length < sealedBlockBytes;
    const plain = openBlock(key, number, isLast, sealed);
    if (plain === undefined) throw damaged(`failed authentication at block ${number}`);
    yield { plain, sealed: number === firstBlock ? [header, sealed] : [sealed] };
  }
}

/** Returns a span of what `sealStream` sealed, and reads only the header and the blocks that hold it. @throws as `openStream` */
export async function openSpan(
  keys: Keyring,
  { name, sizeBytes }: { readonly name: string; readonly sizeBytes: number },
  { offset, length }: ByteSpan,
  read: (range: ByteSpan) => Chunks,
): Promise<Uint8Array> {
  const first = Math.floor(offset / blockBytes);
  const start = first === 0 ? 0 : headerBytes + first * sealedBlockBytes;
  const end = Math.min(sizeBytes, headerBytes + Math.ceil((offset + length) / blockBytes) * sealedBlockBytes);
  async function* sealed(): AsyncGenerator<Uint8Array> {
    if (first > 0) yield* read({ offset: 0, length: headerBytes });
    yield* read({ offset: start, length: end - start });
  }
  const span = Buffer.allocUnsafeSlow(length);
  let at = first * blockBytes - offset;
  for await (const plain of openStream(keys, name, sealed(), first)) {
    span.set(plain.subarray(Math.max(0, -at), length - at), Math.max(0, at));
    at += plain.length;
    freeBuffer(plain);
    if (at >= length) return span;
  }
  return span.subarray(0, Math.max(0, at));
}
