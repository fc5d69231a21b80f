/**
 * Finds and reads the bytes of a version. Each part is cut into blocks, and each block into equal data shards, the
 * last of which is padded. A disk holds one shard of every block, each after its hash, in `DATA-FOLDER/part.N` or
 * inline in `xl.meta`. Parity shards are not used.
 */

import { allocateTransient } from "../../base/transient-buffers.ts";
import { UnreadableError } from "../problems.ts";
import { asUnreadable, linkError, readInto, statOf } from "./files.ts";
import { shardHash, shardHashBytes } from "./hashes.ts";
import { type AgreedVersion, healAdvice, isRecord } from "./quorum.ts";
import { decompress } from "./s2.ts";
import type { StoredVersion } from "./types.ts";
import type { Layout, Part, VersionRecord } from "./xl-meta.ts";

/** Where one data shard is: its inline bytes, or the folder of its part files. */
type ShardSource = Buffer | string;

/** The size of one read, over all data shards. The next read runs while this one is verified and used. */
const batchBytes = 4 * 1024 * 1024;
const compressions = ["klauspost/compress/s2", "golang/snappy/LZ77"];

/** `folders` has the key's folder on each disk of the set. */
export async function openVersion(
  version: AgreedVersion,
  folders: readonly (string | undefined)[],
): Promise<StoredVersion> {
  const { id, modifiedAtNs, headers, internal, layout } = version.record;
  const isCompressed = "x-minio-internal-compression" in internal;
  const isTransformed = isCompressed || isEncrypted(version.record);
  const parts = (layout?.parts ?? []).map(({ number, storedBytes, plainBytes }) => ({
    number,
    sizeBytes: isTransformed ? Math.max(0, plainBytes) : storedBytes,
  }));
  const sources = await findShards(version, folders).catch(asUnreadable);
  return {
    id,
    isMarker: layout === undefined,
    modifiedAtMs: Number(modifiedAtNs / 1_000_000n),
    sizeBytes: parts.reduce((sum, part) => sum + part.sizeBytes, 0),
    headers,
    internal,
    parts,
    unreadable: sources instanceof UnreadableError ? { kind: sources.kind, reason: sources.message } : undefined,
    async *read() {
      if (sources instanceof UnreadableError) throw sources;
      if (layout === undefined) return;
      for (const part of layout.parts) {
        const stored = readPart(layout, part, sources);
        yield* isCompressed ? decompress(stored, part.plainBytes) : stored;
      }
    },
  };
}

function isEncrypted({ internal }: VersionRecord): boolean {
  return Object.keys(internal).some((name) => /^x-minio-internal-(server-side-encryption|encrypted)-/.test(name));
}

/** Returns the data shards in order. @throws {UnreadableError} */
async function findShards(
  { record, copies, doubt }: AgreedVersion,
  folders: readonly (string | undefined)[],
): Promise<ShardSource[]> {
  if (doubt !== undefined) throw doubt;
  const { layout, internal } = record;
  if (layout === undefined) return [];
  if (isEncrypted(record)) throw new UnreadableError("encrypted", "MinIO has encrypted this version");
  if (String(internal["x-minio-internal-transition-status"]) === "complete")
    throw new UnreadableError("tiered", "MinIO has moved its bytes to another store");
  if (!record.hasExactHeaders) throw new UnreadableError("unsupported", "one of its headers is not UTF-8");
  const compression = internal["x-minio-internal-compression"]?.toString();
  if (compression !== undefined && !compressions.includes(compression))
    throw new UnreadableError("unsupported", `it has the unknown compression ${compression}`);
  if (compression !== undefined && layout.parts.some(({ plainBytes }) => plainBytes < 0))
    throw new UnreadableError("unsupported", "MinIO has not recorded its size before compression");
  if (layout.parts.every(({ storedBytes }) => storedBytes === 0)) return [];
  // A copy onto the same key numbers the records by their disks' positions, although no shard moves.
  const byPosition = copies.filter((copy, disk) => isRecord(copy) && copy.layout?.shardNumber === disk + 1);
  const isRenumbered = byPosition.length > copies.filter(isRecord).length / 2;
  const sources: ShardSource[] = [];
  for (let number = 1; number <= layout.dataShardCount; number += 1) {
    const disk = layout.distribution.indexOf(number);
    const copy = copies[disk];
    if (copy instanceof UnreadableError) throw new UnreadableError(copy.kind, `${copy.message}; ${healAdvice}`);
    // A shard's hash does not cover its number, so only this detects files that came from another disk.
    if (!copy?.layout || (copy.layout.shardNumber !== number && !(isRenumbered && byPosition.includes(copy))))
      throw damaged(`data shard ${number} is missing or outdated`, copies.length);
    sources.push(await findShard(copy.layout, "x-minio-internal-inline-data" in copy.internal, `${folders[disk]}`));
  }
  return sources;
}

/**
 * MinIO's inline flag is only a hint: some updates of metadata drop it or copy it from another version, and inline
 * bytes without it may be those of an overwritten version.
 */
async function findShard(layout: Layout, isFlaggedInline: boolean, keyFolder: string): Promise<ShardSource> {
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
    throw damaged(stats === undefined ? fault : `${path} has a wrong size`, layout.distribution.length);
  }
  return folder;
}

/** The size of a part on one disk. */
function fileBytes({ blockBytes, dataShardCount }: Layout, { storedBytes }: Part): number {
  const framed = (bytes: number): number => (bytes === 0 ? 0 : shardHashBytes + Math.ceil(bytes / dataShardCount));
  return Math.floor(storedBytes / blockBytes) * framed(blockBytes) + framed(storedBytes % blockBytes);
}

async function* readPart(layout: Layout, part: Part, sources: readonly ShardSource[]): AsyncGenerator<Uint8Array> {
  const { blockBytes, dataShardCount } = layout;
  const blockCount = Math.ceil(part.storedBytes / blockBytes);
  const batchBlocks = Math.ceil(batchBytes / blockBytes);
  const lengthOf = (block: number): number => Math.min(blockBytes, part.storedBytes - block * blockBytes);
  /** For each data shard, the hash and the bytes of each block in turn. */
  const readBatch = (first: number): Promise<(Buffer[] | undefined)[]> => {
    const blocks = Array.from({ length: Math.min(batchBlocks, blockCount - first) }, (_, index) => first + index);
    const sizes = blocks.flatMap((block) => [shardHashBytes, Math.ceil(lengthOf(block) / dataShardCount)]);
    const position = first * (shardHashBytes + Math.ceil(blockBytes / dataShardCount));
    const batch = Promise.all(
      (first < blockCount ? sources : []).map((from) => readSizes(from, part, position, sizes)),
    );
    // A failure is thrown when the batch is awaited, which may be later or never.
    batch.catch(() => undefined);
    return batch;
  };
  let next = readBatch(0);
  let batch: (Buffer[] | undefined)[] = [];
  for (let block = 0; block < blockCount; block += 1) {
    if (block % batchBlocks === 0) [batch, next] = [await next, readBatch(block + batchBlocks)];
    let remainingBytes = lengthOf(block);
    for (const buffers of batch) {
      const [hash, shard] = buffers?.splice(0, 2) ?? [];
      if (shard === undefined || !hash?.equals(shardHash(shard)))
        throw damaged(`block ${block + 1} of part ${part.number} does not match its hash`, layout.distribution.length);
      const data = shard.subarray(0, remainingBytes);
      remainingBytes -= data.length;
      if (data.length > 0) yield data;
    }
  }
}

/** A shard from a file gets a transient buffer of its own, which the node can hash and store without a copy. */
async function readSizes(
  source: ShardSource,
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

function damaged(fault: string, diskCount: number): UnreadableError {
  return new UnreadableError("damaged", diskCount > 1 ? `${fault}; ${healAdvice}` : fault);
}
