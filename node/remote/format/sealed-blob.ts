/**
 * The format of a data object: sealed blobs back to back, without a header, since the catalog has their offsets. A
 * sealed blob is a sequence of blocks (`blocks.ts`) under a key derived from the object's id and the blob's id and size.
 *
 * Sealing is deterministic. A blob never changes, so a resumed upload repeats the same ciphertext, and no nonce is used
 * for two different blocks. A repacked blob is in another object, and so has another key.
 */

import type { CipherKey } from "node:crypto";
import { ByteReader, type Chunks } from "../../base/byte-reader.ts";
import { DepositoError, hasCode } from "../../base/errors.ts";
import type { BlobId } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import { freedAfterUse } from "../../base/transient-buffers.ts";
import { dataKey } from "../layout.ts";
import type { ByteSpan, RemoteStore } from "../types.ts";
import { blockBytes, keyDeriver, openBlock, sealBlock, sealedBlockBytes, tagBytes } from "./blocks.ts";

export interface BlobIdentity {
  readonly blobId: BlobId;
  readonly sizeBytes: number;
}

export interface BlobLocation {
  readonly objectId: string;
  /** Where the sealed blob starts in the object. */
  readonly offset: number;
  /** The id that the blob was sealed under, if it has another one now. A revert gives saved bytes a new id. */
  readonly sealedId?: BlobId | undefined;
}

/** A blob at an offset of a given object. */
export type PackedBlob = BlobIdentity & Omit<BlobLocation, "objectId">;

export interface UnpackedBlob<Entry> {
  readonly entry: Entry;
  /** Undefined if the blob is damaged or cut off. */
  readonly chunks: readonly Uint8Array[] | undefined;
}

/** Bounds the requests for an object of which nothing can be read. */
const maxSplits = 32;

export function sealedSize(sizeBytes: number): number {
  return sizeBytes + blockCount(sizeBytes) * tagBytes;
}

/** The inverse of `sealedSize`. */
export function plainSize(sealedBytes: number): number {
  return sealedBytes - Math.ceil(sealedBytes / sealedBlockBytes) * tagBytes;
}

/**
 * Yields the sealed blob from block `fromBlock` on, in chunks of any size. `chunks` must be the blob's verified bytes
 * from that block on. The caller may stop early.
 * @throws {DepositoError} `size-mismatch` if `chunks` ends before or after the blob does.
 */
export async function* sealBlob(
  masterKey: Uint8Array,
  objectId: string,
  blob: BlobIdentity,
  chunks: Chunks,
  fromBlock = 0,
): AsyncGenerator<Uint8Array> {
  const key = blobKeys(masterKey, objectId)(blob.blobId, blob.sizeBytes);
  const last = blockCount(blob.sizeBytes) - 1;
  await using reader = new ByteReader(chunks);
  for (let number = fromBlock; number <= last; number++) {
    const length = blockLength(blob, number);
    const plain = await reader.take(length);
    const sealed = plain.length === length ? sealBlock(key, number, number === last, plain) : undefined;
    if (sealed === undefined || (number === last && !(await reader.isAtEnd())))
      throw new DepositoError("size-mismatch", `the source of blob ${blob.blobId} is not ${blob.sizeBytes} bytes long`);
    yield* sealed;
  }
}

/**
 * Yields a range of a blob, or all of it, with one request. Each block is authenticated before it is yielded.
 * @throws {DepositoError} `remote-damaged`, and the errors of `RemoteStore`.
 */
export async function* readSealed(
  store: Pick<RemoteStore, "get">,
  masterKey: Uint8Array,
  location: BlobLocation,
  blob: BlobIdentity,
  range: ByteSpan | undefined,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const { offset, length } = range ?? { offset: 0, length: blob.sizeBytes };
  const end = offset + length;
  invariant(offset >= 0 && length >= 0 && end <= blob.sizeBytes, () => `${offset}+${length} of ${blob.sizeBytes}`);
  // An empty blob still has a tag, which proves that the remote has it.
  if (length === 0 && blob.sizeBytes > 0) return;
  const first = Math.floor(offset / blockBytes);
  const endBlock = blockCount(end);
  const sealedStart = first * sealedBlockBytes;
  const sealedEnd = Math.min(endBlock * sealedBlockBytes, sealedSize(blob.sizeBytes));
  const span = { offset: location.offset + sealedStart, length: sealedEnd - sealedStart };
  const key = blobKeys(masterKey, location.objectId)(location.sealedId ?? blob.blobId, blob.sizeBytes);
  await using reader = new ByteReader(freedAfterUse(store.get(dataKey(location.objectId), span, signal)));
  for (let number = first; number < endBlock; number++) {
    const plain = await readBlock(reader, key, blob, number);
    if (plain === undefined)
      throw new DepositoError(
        "remote-damaged",
        `block ${number} of blob ${blob.blobId} in the remote's object ${location.objectId} failed authentication`,
      );
    const start = number * blockBytes;
    if (plain.length > 0) yield plain.subarray(Math.max(0, offset - start), end - start);
  }
}

/**
 * Reads small blobs of one object with one request, and yields them in the order of their offsets. One blob is in
 * memory at a time. A damaged blob does not affect the others. Where the object ends early or has a bad sector, the
 * remaining blobs are read in halves.
 * @throws {DepositoError} the errors of `RemoteStore` other than `remote-damaged`.
 */
export async function* readPacked<Entry extends PackedBlob>(
  store: Pick<RemoteStore, "get">,
  masterKey: Uint8Array,
  objectId: string,
  entries: readonly Entry[],
  signal: AbortSignal,
): AsyncGenerator<UnpackedBlob<Entry>> {
  const pending = [entries.toSorted((a, b) => a.offset - b.offset)];
  for (let splits = 0, group = pending.pop(); group !== undefined; group = pending.pop()) {
    let done = 0;
    try {
      for await (const blob of readGroup(store, masterKey, objectId, group, signal)) {
        done += 1;
        yield blob;
      }
    } catch (error) {
      if (!hasCode(error, "remote-damaged")) throw error;
      const left = group.slice(done);
      if (left.length > 1 && splits++ < maxSplits) pending.push(left.splice(left.length >> 1), left);
      else for (const entry of left) yield { entry, chunks: undefined };
    }
  }
}

async function* readGroup<Entry extends PackedBlob>(
  store: Pick<RemoteStore, "get">,
  masterKey: Uint8Array,
  objectId: string,
  sorted: readonly Entry[],
  signal: AbortSignal,
): AsyncGenerator<UnpackedBlob<Entry>> {
  const [first, last] = [sorted[0], sorted.at(-1)];
  if (first === undefined || last === undefined) return;
  const span = { offset: first.offset, length: last.offset + sealedSize(last.sizeBytes) - first.offset };
  await using reader = new ByteReader(freedAfterUse(store.get(dataKey(objectId), span, signal)));
  const keyOf = blobKeys(masterKey, objectId);
  let position = first.offset;
  for (const entry of sorted) {
    invariant(entry.offset >= position, () => `blobs overlap at ${entry.offset} of object ${objectId}`);
    await reader.skip(entry.offset - position);
    position = entry.offset + sealedSize(entry.sizeBytes);
    const key = keyOf(entry.sealedId ?? entry.blobId, entry.sizeBytes);
    const blocks: (Buffer | undefined)[] = [];
    while (blocks.length < blockCount(entry.sizeBytes)) blocks.push(await readBlock(reader, key, entry, blocks.length));
    yield { entry, chunks: blocks.every((block) => block !== undefined) ? blocks : undefined };
  }
}

async function readBlock(reader: ByteReader, key: CipherKey, blob: BlobIdentity, number: number) {
  const sealed = await reader.take(blockLength(blob, number) + tagBytes);
  return openBlock(key, number, number === blockCount(blob.sizeBytes) - 1, sealed);
}

function blobKeys(masterKey: Uint8Array, objectId: string): (blobId: BlobId, sizeBytes: number) => CipherKey {
  const derive = keyDeriver(masterKey, objectId);
  return (blobId, sizeBytes) => derive(`blob ${blobId} ${sizeBytes}`);
}

function blockCount(sizeBytes: number): number {
  return Math.max(1, Math.ceil(sizeBytes / blockBytes));
}

function blockLength({ sizeBytes }: BlobIdentity, number: number): number {
  return Math.min(blockBytes, sizeBytes - number * blockBytes);
}
