import { join } from "node:path";
import type { BlobId, Staged } from "../../../base/ids.ts";
import { syncDirectory } from "../../disk/directories.ts";
import { type Layout, layoutOf } from "../../disk/layout.ts";
import type { CollectResult } from "../../types.ts";
import { inParallel } from "../in-parallel.ts";
import { Shard, type ShardOptions } from "./shard.ts";

/**
 * Every visible blob that is a file of its own, on 256 shelves.
 *
 *   <dir>/blobs/stage/<blobId>.<n>   being written; emptied on opening: an upload does not survive its process
 *   <dir>/blobs/<xx>/<blobId>        visible; <xx> are the first two digits of the id
 *   <dir>/blobs/<xx>/<blobId>.links/ the files with the bytes of a linked blob (linked-format.ts)
 *
 * So id order is shelf order, and a shelf of a million blobs lists 4,000 names. A shelf's directory is made when the first
 * blob is staged for it, and costs nothing before. Fewer shelves would share more syncs, but measured with 16, 64 and 256
 * the rate differed by less than a tenth: on a journaling file system one commit of the journal serves them all.
 */
export class ShardStore {
  /** By the first two digits of the id; those that were asked for, or whose directories were there. */
  readonly #shards: (Shard | undefined)[] = Array.from(shardNames, () => undefined);
  /** The same without the places of others, for what is asked at each deposit. */
  readonly #created: Shard[] = [];
  readonly #options: Omit<ShardOptions, "path">;
  readonly #path: string;
  readonly #stage: string;

  private constructor({ blobs, stage }: Pick<Layout, "blobs" | "stage">, options: Omit<ShardOptions, "path">) {
    this.#path = blobs;
    this.#stage = stage;
    this.#options = options;
  }

  /** Makes what is missing of the tree below `dataDir`, and empties the stage directory. */
  static async open(dataDir: string, options: Omit<ShardOptions, "path" | "parent">): Promise<ShardStore> {
    const { blobs, stage, legacyStage, segments } = layoutOf(dataDir);
    const { disk } = options;
    await disk.makeDirectory(blobs);
    await disk.makeDirectory(stage);
    // Not ours, but one sync makes all names durable: what is acknowledged in it must not go with its own.
    await disk.makeDirectory(segments);
    await syncDirectory(disk, dataDir);
    await inParallel(await disk.names(stage), 8, (name) => disk.unlink(join(stage, name)));
    const parent = await disk.open(blobs, "read");
    await disk.syncDirectory(parent);
    await disk.removeTree(legacyStage);
    const shards = new ShardStore({ blobs, stage }, { ...options, parent });
    const present = new Set(await disk.names(blobs));
    const existing = shardNames.filter((name) => present.has(name));
    await inParallel(existing, 8, (name) => shards.#shardAt(shardNumber(name)).openExisting());
    return shards;
  }

  shardFor(blobId: BlobId): Shard {
    return this.#shardAt(shardNumber(blobId));
  }

  async remove(blobIds: readonly BlobId[]): Promise<void> {
    const byShard = Map.groupBy(blobIds, (blobId) => this.shardFor(blobId));
    await inParallel([...byShard], byShard.size, ([shard, shardBlobIds]) => shard.remove(shardBlobIds));
  }

  /** `lastStaged` is the highest number given so far. */
  async collect(blobIds: readonly BlobId[], maxStaged: Staged, lastStaged: () => Staged): Promise<CollectResult> {
    const byShard = Map.groupBy(blobIds, (blobId) => this.shardFor(blobId));
    const collected = await inParallel([...byShard], byShard.size, ([shard, shardBlobIds]) =>
      shard.collect(shardBlobIds, maxStaged, lastStaged),
    );
    const remaining = collected.flatMap(({ lowestRemaining }) => lowestRemaining ?? []);
    return {
      files: collected.reduce((sum, { files }) => sum + files, 0),
      bytes: collected.reduce((sum, { bytes }) => sum + bytes, 0),
      lowestRemaining:
        remaining.length === 0 ? undefined : remaining.reduce((one, other) => (one < other ? one : other)),
    };
  }

  /** Ids after `after`, in order, one shelf after the other. */
  async *blobIds(after: BlobId | undefined): AsyncGenerator<readonly BlobId[], void, void> {
    for (let number = after === undefined ? 0 : shardNumber(after); number < this.#shards.length; number += 1) {
      const shard = this.#shards[number];
      if (shard === undefined) continue;
      const blobIds = await shard.blobIds();
      await shard.correctCount(blobIds.length);
      yield after === undefined ? blobIds : blobIds.filter((blobId) => blobId > after);
    }
  }

  /** False when the path does not lead to their folder any more: its volume went away. */
  async isMounted(): Promise<boolean> {
    const { disk } = this.#options;
    return await disk.names(this.#stage).then(
      () => true,
      () => false,
    );
  }

  /** Counts one shelf after the other, until it is `isStopped`. */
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

function shardNumber(name: string): number {
  return Number.parseInt(name.slice(0, 2), 16);
}
