/**
 * Stores large blobs as one file each, spread by id over 256 shard directories. This is the large-blob half of the blob
 * store; it routes each operation to the right `Shard`.
 */

import { join } from "node:path";
import type { BlobId, WriteSequence } from "../../../base/ids.ts";
import { syncDirectory } from "../../disk/directories.ts";
import { type Layout, layoutOf } from "../../disk/layout.ts";
import type { Counts, SavedCounts } from "../../saved-counts.ts";
import type { CollectResult } from "../../types.ts";
import { inParallel } from "../in-parallel.ts";
import { Shard, type ShardOptions } from "./shard.ts";
import { recoverStage } from "./stage-recovery.ts";

/**
 * The directory tree:
 *
 *   <dir>/blobs/stage/<blobId>.<n>   being written; on opening, published if whole, else deleted (stage-recovery.ts)
 *   <dir>/blobs/<xx>/<blobId>        published; <xx> is the first two hex digits of the id
 *   <dir>/blobs/<xx>/<blobId>.links/ the files that hold the payload of a linked blob (linked-format.ts)
 *
 * Shard order is therefore id order, and with a million blobs each shard has about 4,000 files. A shard's directory is
 * created when its first blob is staged. Fewer shards would share more syncs, but throughput measured with 16, 64 and
 * 256 shards differed by less than 10 %: on a journaling file system, one journal commit serves them all.
 */
export class ShardStore {
  /**
   * Indexed by the first two hex digits of the id. A shard is created on first use, or at opening if its directory
   * exists.
   */
  readonly #shards: (Shard | undefined)[] = Array.from(shardNames, () => undefined);
  /** The same shards without gaps, for the queries that run on every deposit. */
  readonly #created: Shard[] = [];
  readonly #options: Omit<ShardOptions, "path">;
  readonly #path: string;
  readonly #stage: string;

  private constructor({ blobs, stage }: Pick<Layout, "blobs" | "stage">, options: Omit<ShardOptions, "path">) {
    this.#path = blobs;
    this.#stage = stage;
    this.#options = options;
  }

  /** Creates any missing directories below `dataDir`, and empties the staging directory. */
  static async open(
    dataDir: string,
    options: Omit<ShardOptions, "path" | "parent" | "stageDirectory">,
    counts?: SavedCounts,
  ): Promise<ShardStore> {
    const { blobs, stage, legacyStage, segments } = layoutOf(dataDir);
    const { disk } = options;
    await disk.makeDirectory(blobs);
    await disk.makeDirectory(stage);
    // This folder belongs to `SegmentStore`. Creating it here lets one sync make all names durable, before any write in
    // it is acknowledged.
    await disk.makeDirectory(segments);
    await syncDirectory(disk, dataDir);
    const parent = await disk.open(blobs, "read");
    await disk.syncDirectory(parent);
    await disk.removeTree(legacyStage);
    const stageDirectory = await disk.open(stage, "read");
    const shards = new ShardStore({ blobs, stage }, { ...options, parent, stageDirectory });
    const present = new Set(await disk.names(blobs));
    const existing = shardNames.filter((name) => present.has(name));
    await inParallel(existing, 8, (name) =>
      shards.#shardAt(shardNumber(name)).openExisting(counts?.previous.shards?.[name]),
    );
    await recoverStage(disk, stage, (blobId) => shards.shardFor(blobId));
    counts?.provide("shards", () => shards.#countsToSave());
    return shards;
  }

  shardFor(blobId: BlobId): Shard {
    return this.#shardAt(shardNumber(blobId));
  }

  async remove(blobIds: readonly BlobId[]): Promise<void> {
    const byShard = Map.groupBy(blobIds, (blobId) => this.shardFor(blobId));
    await inParallel([...byShard], byShard.size, ([shard, shardBlobIds]) => shard.remove(shardBlobIds));
  }

  /**
   * Removes the given blobs whose staging sequence number is at most `maxWriteSequence`. `lastWriteSequence` returns the highest
   * number issued so far.
   */
  async collect(
    blobIds: readonly BlobId[],
    maxWriteSequence: WriteSequence,
    lastWriteSequence: () => WriteSequence,
  ): Promise<CollectResult> {
    const byShard = Map.groupBy(blobIds, (blobId) => this.shardFor(blobId));
    const collected = await inParallel([...byShard], byShard.size, ([shard, shardBlobIds]) =>
      shard.collect(shardBlobIds, maxWriteSequence, lastWriteSequence),
    );
    const remaining = collected.flatMap(({ lowestRemaining }) => lowestRemaining ?? []);
    return {
      files: collected.reduce((sum, { files }) => sum + files, 0),
      bytes: collected.reduce((sum, { bytes }) => sum + bytes, 0),
      lowestRemaining:
        remaining.length === 0 ? undefined : remaining.reduce((one, other) => (one < other ? one : other)),
    };
  }

  /** Yields the ids after `after` in order, one shard at a time. */
  async *blobIds(after: BlobId | undefined): AsyncGenerator<readonly BlobId[], void, void> {
    for (let number = after === undefined ? 0 : shardNumber(after); number < this.#shards.length; number += 1) {
      const shard = this.#shards[number];
      if (shard === undefined) continue;
      const blobIds = await shard.blobIds();
      await shard.correctCount(blobIds.length);
      yield after === undefined ? blobIds : blobIds.filter((blobId) => blobId > after);
    }
  }

  /** Returns false if the staging directory cannot be listed, which indicates that the volume was unmounted. */
  async isMounted(): Promise<boolean> {
    const { disk } = this.#options;
    return await disk.names(this.#stage).then(
      () => true,
      () => false,
    );
  }

  /** Counts the shards one at a time, until `isStopped` returns true. */
  async count(isStopped: () => boolean): Promise<void> {
    for (const shard of this.#created) if (!isStopped()) await shard.count(isStopped);
  }

  get hasUnknownBlobs(): boolean {
    return this.#created.some((shard) => shard.hasUnknownBlobs);
  }

  usage(): { readonly files: number; readonly bytes: number } {
    let files = 0;
    let bytes = 0;
    for (const shard of this.#created) {
      const usage = shard.usage();
      files += usage.files;
      bytes += usage.bytes;
    }
    return { files, bytes };
  }

  async close(): Promise<void> {
    await Promise.all(this.#created.map((shard) => shard.close()));
    this.#options.disk.close(this.#options.parent);
    this.#options.disk.close(this.#options.stageDirectory);
  }

  #countsToSave(): Counts["shards"] {
    if (this.#options.failStop.hasFailed) return undefined;
    return Object.fromEntries(
      shardNames.flatMap((name, number) => {
        const saved = this.#shards[number]?.saved;
        return saved === undefined ? [] : [[name, saved]];
      }),
    );
  }

  #shardAt(number: number): Shard {
    const existing = this.#shards[number];
    if (existing !== undefined) return existing;
    const shard = new Shard({ ...this.#options, path: join(this.#path, shardNames[number] as string) });
    this.#shards[number] = shard;
    this.#created.push(shard);
    return shard;
  }
}

const shardNames = Array.from({ length: 256 }, (_, number) => number.toString(16).padStart(2, "0"));

export function isShardName(name: string): boolean {
  return shardNames.includes(name);
}

function shardNumber(name: string): number {
  return Number.parseInt(name.slice(0, 2), 16);
}
