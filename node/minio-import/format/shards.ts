/**
 * Finds and reads the stored bytes of a version. Each part is cut into blocks, and each block into equal data shards,
 * the last of which is padded. Parity shards follow. A disk holds one shard of every block, each after its hash, in
 * `DATA-FOLDER/part.N` or inline in `xl.meta`. A block needs as many intact shards as it has data shards.
 */

import { allocateTransient } from "../../base/transient-buffers.ts";
import { UnreadableError } from "../problems.ts";
import { asUnreadable, linkError, readInto, statOf } from "./files.ts";
import { shardHash, shardHashBytes } from "./hashes.ts";
import { computeShard } from "./parity.ts";
import { type AgreedVersion, isRecord } from "./quorum.ts";
import type { Layout, Part } from "./xl-meta.ts";

/** One disk's shards of a version. */
export interface Shard {
  /** From 0. The data shards come first. */
  readonly index: number;
  /** The inline bytes, or the folder of the part files. */
  readonly source: Buffer | string;
}

/** The shards of one block that match their hashes, by index. */
type Block = Map<number, Buffer>;

/** The size of one read, over all data shards. The next read runs while this one is used. */
const batchBytes = 4 * 1024 * 1024;

/**
 * Returns the shards that are there, data shards first. `folders` has the key's folder on each disk of the set.
 * @throws {UnreadableError} if they are too few
 */
export async function locateShards(
  layout: Layout,
  copies: AgreedVersion["copies"],
  folders: readonly (string | undefined)[],
): Promise<Shard[]> {
  if (layout.parts.every(({ storedBytes }) => storedBytes === 0)) return [];
  // A copy onto the same key numbers the records by their disks' positions, although no shard moves.
  const byPosition = copies.filter((copy, disk) => isRecord(copy) && copy.layout?.shardNumber === disk + 1);
  const isRenumbered = byPosition.length > copies.filter(isRecord).length / 2;
  const locate = async (index: number): Promise<Shard> => {
    const disk = layout.distribution.indexOf(index + 1);
    const copy = copies[disk];
    if (copy instanceof UnreadableError) throw copy;
    // A shard's hash does not cover its number, so only this detects files that came from another disk.
    if (!copy?.layout || (copy.layout.shardNumber !== index + 1 && !(isRenumbered && byPosition.includes(copy))))
      throw new UnreadableError("damaged", `shard ${index + 1} is missing or outdated`);
    const isFlaggedInline = "x-minio-internal-inline-data" in copy.internal;
    return { index, source: await findSource(copy.layout, isFlaggedInline, `${folders[disk]}`) };
  };
  const results = await Promise.all(layout.distribution.map((_, index) => locate(index).catch(asUnreadable)));
  const shards = results.filter((result) => "source" in result);
  if (shards.length >= layout.dataShardCount) return shards;
  const faults = results.filter((result) => result instanceof UnreadableError);
  throw tooFewShards(layout, faults.find(({ kind }) => kind === "missing-disk") ?? faults[0]);
}

/**
 * MinIO's inline flag is only a hint: some updates of metadata drop it or copy it from another version, and inline
 * bytes without it may be those of an overwritten version.
 */
async function findSource(layout: Layout, isFlaggedInline: boolean, keyFolder: string): Promise<Shard["source"]> {
  const [first] = layout.parts;
  const fits = first !== undefined && layout.parts.length === 1 && layout.inline?.length === fileBytes(layout, first);
  const inline = fits ? layout.inline : undefined;
  if (inline !== undefined && isFlaggedInline) return inline;
  const folder = `${keyFolder}/${layout.dataFolder}`;
  if ((await statOf(folder))?.isSymbolicLink()) throw linkError(folder);
  for (const part of layout.parts.filter(({ storedBytes }) => storedBytes > 0)) {
    const path = `${folder}/part.${part.number}`;
    const stats = await statOf(path);
    if (stats === undefined && inline !== undefined) return inline;
    if (stats?.isSymbolicLink()) throw linkError(path);
    if (stats?.size === fileBytes(layout, part)) continue;
    const fault = isFlaggedInline ? `${keyFolder}/xl.meta lacks its bytes` : `${path} is missing`;
    throw new UnreadableError("damaged", stats === undefined ? fault : `${path} has a wrong size`);
  }
  return folder;
}

/** The size of a part on one disk. */
function fileBytes({ blockBytes, dataShardCount }: Layout, { storedBytes }: Part): number {
  const framed = (bytes: number): number => (bytes === 0 ? 0 : shardHashBytes + Math.ceil(bytes / dataShardCount));
  return Math.floor(storedBytes / blockBytes) * framed(blockBytes) + framed(storedBytes % blockBytes);
}

/** Yields only bytes that match their hashes, or are computed from shards that do. @throws {UnreadableError} */
export async function* readPart(layout: Layout, part: Part, shards: readonly Shard[]): AsyncGenerator<Uint8Array> {
  const { blockBytes, dataShardCount } = layout;
  const blockCount = Math.ceil(part.storedBytes / blockBytes);
  const batchBlocks = Math.ceil(batchBytes / blockBytes);
  const preferred = new Set(shards);
  const startBatch = (first: number): Promise<Block[]> => {
    const count = Math.min(batchBlocks, blockCount - first);
    const batch = count > 0 ? readBlocks(layout, part, preferred, { first, count }) : Promise.resolve([]);
    // A failure is thrown when the batch is awaited, which may be later or never.
    batch.catch(() => undefined);
    return batch;
  };
  let next = startBatch(0);
  let batch: Block[] = [];
  for (let number = 0; number < blockCount; number += 1) {
    if (number % batchBlocks === 0) [batch, next] = [await next, startBatch(number + batchBlocks)];
    const block = batch.shift() as Block;
    // All are computed before any is yielded, because the caller may free a shard.
    const data = Array.from({ length: dataShardCount }, (_, index) => block.get(index) ?? computeShard(index, block));
    let remainingBytes = lengthOf(layout, part, number);
    for (const shard of data) {
      const bytes = shard.subarray(0, remainingBytes);
      remainingBytes -= bytes.length;
      if (bytes.length > 0) yield bytes;
    }
  }
}

function lengthOf({ blockBytes }: Layout, { storedBytes }: Part, block: number): number {
  return Math.min(blockBytes, storedBytes - block * blockBytes);
}

/** Reads further shards until every block has enough. One that fails moves to the end of `preferred`. */
async function readBlocks(
  layout: Layout,
  part: Part,
  preferred: Set<Shard>,
  { first, count }: { readonly first: number; readonly count: number },
): Promise<Block[]> {
  const { blockBytes, dataShardCount } = layout;
  const blocks = Array.from({ length: count }, (): Block => new Map());
  const sizes = blocks.flatMap((_, at) => [
    shardHashBytes,
    Math.ceil(lengthOf(layout, part, first + at) / dataShardCount),
  ]);
  const position = first * (shardHashBytes + Math.ceil(blockBytes / dataShardCount));
  let fault: UnreadableError | undefined;
  const fail = (shard: Shard, error: UnreadableError): undefined => {
    fault ??= error;
    preferred.delete(shard);
    preferred.add(shard);
  };
  const add = async (shard: Shard): Promise<void> => {
    const reading = readSizes(shard.source, part, position, sizes);
    const buffers = await reading.catch((error: unknown) => fail(shard, asUnreadable(error)));
    for (const [at, block] of blocks.entries()) {
      const [hash, bytes] = buffers?.splice(0, 2) ?? [];
      if (block.size === dataShardCount) continue;
      if (bytes !== undefined && hash?.equals(shardHash(bytes))) block.set(shard.index, bytes);
      else
        fail(
          shard,
          new UnreadableError("damaged", `block ${first + at + 1} of part ${part.number} does not match its hash`),
        );
    }
  };
  for (const untried = [...preferred]; ;) {
    const lacking = blocks.reduce((most, { size }) => Math.max(most, dataShardCount - size), 0);
    if (lacking === 0) return blocks;
    if (lacking > untried.length) throw tooFewShards(layout, fault);
    await Promise.all(untried.splice(0, lacking).map(add));
  }
}

/** A shard from a file gets a transient buffer of its own, which the node can hash and store without a copy. */
async function readSizes(
  source: Shard["source"],
  part: Part,
  position: number,
  sizes: readonly number[],
): Promise<Buffer[] | undefined> {
  if (typeof source === "string")
    return readInto(`${source}/part.${part.number}`, position, () => sizes.map((size) => allocateTransient(size)));
  let end = position;
  return sizes.map((size) => {
    end += size;
    return source.subarray(end - size, end);
  });
}

function tooFewShards({ distribution }: Layout, cause: UnreadableError | undefined): UnreadableError {
  const { kind, message } = cause ?? new UnreadableError("damaged", "its metadata names too few shards");
  return new UnreadableError(
    kind,
    distribution.length > 1 ? `${message}, and too few disks are left for parity` : message,
  );
}
