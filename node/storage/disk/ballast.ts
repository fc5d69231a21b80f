/**
 * The ballast: files without content of value, which hold a part of `minFreeBytes` so that no other program can take
 * it. LevelDB needs space to open and to record a deletion, so the node deletes ballast when its disk is full.
 *
 *   a start            releases what the metadata needs, up to all of it
 *   a running node     releases what the metadata needs, up to half of it, and takes it again once there is room
 *
 * Released space is anybody's. So the ballast goes in pieces, and a program that goes on filling the disk cannot get the
 * half that the next start needs. The pieces lie in the lock's folder, whose other files every release ignores.
 */

import { join } from "node:path";
import type { RandomSource } from "../../base/random-source.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import { listDirectory } from "./directories.ts";
import { classifyName, type Layout } from "./layout.ts";
import type { DiskSpace, StorageDisk } from "./storage-disk.ts";

export const ballastPieceBytes = 4 << 20;
const maxPieces = 16;
/** Taken before the node serves: one for a running node, and one for a start. The rest follow one at a time. */
const firstPieces = 2;
const chunkBytes = 256 << 10;
/** What a node needs however small its metadata is: new manifests, its small files, and the next log entries. */
const baseNeedBytes = 2 << 20;
const pieceName = /^ballast-[0-9]+$/;

/** Deletes as much ballast as opening the stores needs. The caller must hold the directory's lock. */
export async function makeRoomToStart(disk: StorageDisk, layout: Layout): Promise<void> {
  const pieces = await piecesIn(disk, layout);
  if (pieces.length === 0) return;
  const { freeBytes } = await disk.space(layout.root);
  const count = await piecesLacking(disk, layout, freeBytes, maxPieces);
  for (const path of pieces.slice(0, count)) await disk.unlink(path);
}

/** Deletes one piece. Returns false if there is none. */
export async function releaseBallastPiece(disk: StorageDisk, layout: Layout): Promise<boolean> {
  const [path] = await piecesIn(disk, layout);
  return path !== undefined && (await disk.unlink(path));
}

export interface BallastOptions {
  readonly layout: Layout;
  readonly disk: StorageDisk;
  readonly random: RandomSource;
  readonly logger: Logger;
  readonly minFreeBytes: number;
}

/** The ballast of a running node. Its failures are only logged, because nothing stored depends on it. */
export class Ballast {
  readonly #options: BallastOptions;
  /** A quarter of `minFreeBytes`, which leaves the rest to compactions. */
  readonly #wantedCount: number;
  #heldCount = 0;
  #mostHeldCount = 0;
  #device: number | undefined;
  #adjusting: Promise<void> | undefined;
  #hasFailed = false;
  #isClosed = false;

  private constructor(options: BallastOptions) {
    this.#options = options;
    this.#wantedCount = Math.min(maxPieces, Math.floor(options.minFreeBytes / 4 / ballastPieceBytes));
  }

  /** The caller must hold the directory's lock until `close` has resolved. */
  static async open(options: BallastOptions): Promise<Ballast> {
    const ballast = new Ballast(options);
    await ballast.#logFailure(ballast.#removeUnwanted());
    await ballast.adjust();
    if (ballast.#heldCount < firstPieces) await ballast.adjust();
    return ballast;
  }

  get heldBytes(): number {
    return this.#heldCount * ballastPieceBytes;
  }

  /**
   * Like `StorageDisk.space`, but the ballast counts as free, because it is a part of `minFreeBytes`: taking it must not
   * refuse a deposit or evict a version. It counts for no more than is really free, so that a full disk reports 0.
   */
  async space(path: string): Promise<DiskSpace> {
    const space = await this.#options.disk.space(path);
    const heldBytes = space.device === this.#device ? this.heldBytes : 0;
    return { ...space, freeBytes: space.freeBytes + Math.min(heldBytes, space.freeBytes) };
  }

  /** Releases pieces if the disk is full, or takes one if there is room. Never rejects. */
  async adjust(): Promise<void> {
    if (this.#isClosed || this.#wantedCount === 0) return;
    this.#adjusting ??= this.#logFailure(this.#adjust()).finally(() => {
      this.#adjusting = undefined;
    });
    await this.#adjusting;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#adjusting;
  }

  async #adjust(): Promise<void> {
    const { disk, layout, logger } = this.#options;
    const pieces = await piecesIn(disk, layout);
    const { freeBytes, device } = await disk.space(layout.root);
    this.#device = device;
    this.#heldCount = pieces.length;
    this.#mostHeldCount = Math.max(this.#mostHeldCount, pieces.length);
    // Space that deletions have just freed goes to the compaction of segments first, which frees more.
    const hasRoom = freeBytes - ballastPieceBytes >= 2 * this.#wantedCount * ballastPieceBytes;
    if (hasRoom && pieces.length < this.#wantedCount) return await this.#take(pieces);
    const spare = pieces.slice(Math.ceil(this.#mostHeldCount / 2));
    if (spare.length === 0) return;
    const released = spare.slice(0, await piecesLacking(disk, layout, freeBytes, this.#wantedCount));
    if (released.length === 0) return;
    for (const path of released) await disk.unlink(path);
    this.#heldCount -= released.length;
    logger.warn(
      { path: layout.root, releasedBytes: released.length * ballastPieceBytes },
      "the disk is full, so this node has released ballast to keep running: find what fills the disk, and free up space",
    );
  }

  /** Not synced: a file system sets the space aside when it accepts the bytes. */
  async #take(pieces: readonly string[]): Promise<void> {
    const { disk, layout, random } = this.#options;
    let number = 1;
    while (pieces.includes(layout.ballast(number))) number += 1;
    const path = layout.ballast(number);
    const fd = await disk.create(path);
    try {
      // Random bytes, because zeros take no space on a file system that compresses, nor in a sparse copy.
      for (let at = 0; at < ballastPieceBytes; at += chunkBytes) await disk.write(fd, [random.secret(chunkBytes)], at);
    } catch (error) {
      await disk.unlink(path);
      throw error;
    } finally {
      disk.close(fd);
    }
    this.#heldCount += 1;
    this.#mostHeldCount = Math.max(this.#mostHeldCount, this.#heldCount);
  }

  /** Removes the pieces that a crash has left incomplete, and those beyond a lowered `minFreeBytes`. */
  async #removeUnwanted(): Promise<void> {
    const { disk, layout } = this.#options;
    let keptCount = 0;
    for (const path of await piecesIn(disk, layout)) {
      if (keptCount < this.#wantedCount && (await disk.sizeAt(path)) === ballastPieceBytes) keptCount += 1;
      else await disk.unlink(path);
    }
  }

  /** Logs only the first of consecutive failures, because the work is repeated every second. */
  async #logFailure(work: Promise<void>): Promise<void> {
    try {
      await work;
      this.#hasFailed = false;
    } catch (error) {
      const { logger, layout } = this.#options;
      if (!this.#hasFailed) logger.warn({ path: layout.lock, err: error }, "the ballast could not be adjusted");
      this.#hasFailed = true;
    }
  }
}

async function piecesIn(disk: StorageDisk, { lock }: Layout): Promise<readonly string[]> {
  return (await listDirectory(disk, lock)).filter((name) => pieceName.test(name)).map((name) => join(lock, name));
}

/**
 * How many pieces' worth of space the metadata lacks, if it may ask for `limitCount`. A LevelDB writes at most its own
 * size when it opens or compacts.
 */
async function piecesLacking(
  disk: StorageDisk,
  layout: Layout,
  freeBytes: number,
  limitCount: number,
): Promise<number> {
  const limitBytes = limitCount * ballastPieceBytes;
  if (freeBytes >= limitBytes) return 0;
  let needBytes = baseNeedBytes;
  for (const name of await disk.names(layout.root)) {
    const path = join(layout.root, name);
    if (path === layout.segmentIndex || classifyName(name).type === "generation")
      needBytes += await disk.levelDbBytes(path);
  }
  return Math.max(0, Math.ceil((Math.min(needBytes, limitBytes) - freeBytes) / ballastPieceBytes));
}
