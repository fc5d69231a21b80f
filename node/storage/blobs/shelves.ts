import { join } from "node:path";
import type { BlobId, Staged } from "../../base/ids.ts";
import { syncDirectory } from "../directories.ts";
import { type Layout, layoutOf } from "../layout.ts";
import type { Collected } from "../types.ts";
import { inParallel } from "./parallel.ts";
import { Shelf, type ShelfOptions } from "./shelf.ts";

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
export class Shelves {
  /** By the first two digits of the id; those that were asked for, or whose directories were there. */
  readonly #shelves: (Shelf | undefined)[] = Array.from(shelfNames, () => undefined);
  /** The same without the places of others, for what is asked at each deposit. */
  readonly #made: Shelf[] = [];
  readonly #options: Omit<ShelfOptions, "path">;
  readonly #path: string;
  readonly #stage: string;

  private constructor({ blobs, stage }: Pick<Layout, "blobs" | "stage">, options: Omit<ShelfOptions, "path">) {
    this.#path = blobs;
    this.#stage = stage;
    this.#options = options;
  }

  /** Makes what is missing of the tree below `dataDir`, and empties the stage directory. */
  static async open(dataDir: string, options: Omit<ShelfOptions, "path" | "parent">): Promise<Shelves> {
    const { blobs, stage, formerStage, segments } = layoutOf(dataDir);
    const { disk } = options;
    await disk.makeDirectory(blobs);
    await disk.makeDirectory(stage);
    // Not ours, but one sync makes all names durable: what is acknowledged in it must not go with its own.
    await disk.makeDirectory(segments);
    await syncDirectory(disk, dataDir);
    await inParallel(await disk.names(stage), 8, (name) => disk.unlink(join(stage, name)));
    const parent = await disk.open(blobs, "read");
    await disk.syncDirectory(parent);
    await disk.removeTree(formerStage);
    const shelves = new Shelves({ blobs, stage }, { ...options, parent });
    const present = new Set(await disk.names(blobs));
    const there = shelfNames.filter((name) => present.has(name));
    await inParallel(there, 8, (name) => shelves.#at(shelfNumber(name)).openExisting());
    return shelves;
  }

  of(blobId: BlobId): Shelf {
    return this.#at(shelfNumber(blobId));
  }

  async remove(blobIds: readonly BlobId[]): Promise<void> {
    const byShelf = Map.groupBy(blobIds, (blobId) => this.of(blobId));
    await inParallel([...byShelf], byShelf.size, ([shelf, ofShelf]) => shelf.remove(ofShelf));
  }

  /** `lastStaged` is the highest number given so far. */
  async collect(blobIds: readonly BlobId[], upTo: Staged, lastStaged: () => Staged): Promise<Collected> {
    const byShelf = Map.groupBy(blobIds, (blobId) => this.of(blobId));
    const collected = await inParallel([...byShelf], byShelf.size, ([shelf, ofShelf]) =>
      shelf.collect(ofShelf, upTo, lastStaged),
    );
    const left = collected.flatMap(({ lowestLeft }) => lowestLeft ?? []);
    return {
      files: collected.reduce((sum, { files }) => sum + files, 0),
      bytes: collected.reduce((sum, { bytes }) => sum + bytes, 0),
      lowestLeft: left.length === 0 ? undefined : left.reduce((one, other) => (one < other ? one : other)),
    };
  }

  /** Ids after `after`, in order, one shelf after the other. */
  async *blobIds(after: BlobId | undefined): AsyncGenerator<readonly BlobId[], void, void> {
    for (let number = after === undefined ? 0 : shelfNumber(after); number < this.#shelves.length; number += 1) {
      const shelf = this.#shelves[number];
      if (shelf === undefined) continue;
      const blobIds = await shelf.blobIds();
      await shelf.correctCount(blobIds.length);
      yield after === undefined ? blobIds : blobIds.filter((blobId) => blobId > after);
    }
  }

  /** False when the path does not lead to their folder any more: its volume went away. */
  async areThere(): Promise<boolean> {
    const { disk } = this.#options;
    return await disk.names(this.#stage).then(
      () => true,
      () => false,
    );
  }

  /** Counts one shelf after the other, until it is `stopped`. */
  async count(stopped: () => boolean): Promise<void> {
    for (const shelf of this.#made) if (!stopped()) await shelf.count(stopped);
  }

  get mayHoldMore(): boolean {
    return this.#made.some((shelf) => shelf.mayHoldMore);
  }

  usage(): { readonly files: number; readonly bytes: number } {
    let files = 0;
    let bytes = 0;
    for (const shelf of this.#made) {
      const usage = shelf.usage();
      files += usage.files;
      bytes += usage.bytes;
    }
    return { files, bytes };
  }

  async close(): Promise<void> {
    await Promise.all(this.#made.map((shelf) => shelf.close()));
    this.#options.disk.close(this.#options.parent);
  }

  #at(number: number): Shelf {
    const standing = this.#shelves[number];
    if (standing !== undefined) return standing;
    const shelf = new Shelf({ ...this.#options, path: join(this.#path, shelfNames[number] as string) });
    this.#shelves[number] = shelf;
    this.#made.push(shelf);
    return shelf;
  }
}

const shelfNames = Array.from({ length: 256 }, (_, number) => number.toString(16).padStart(2, "0"));

function shelfNumber(name: string): number {
  return Number.parseInt(name.slice(0, 2), 16);
}
