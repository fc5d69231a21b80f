/**
 * A persistent counter that numbers the blobs which this node stores (`WriteSequence`, also called the staging number).
 * Each number is higher than the one before, also across restarts.
 *
 * Garbage collection uses the numbers to tell old blobs from new ones. It first writes a number, the *fence*, to the
 * Raft log. From then on, no new command may refer to this node's blobs up to that number, so the unreferenced ones can
 * be deleted. Blobs with a higher number are kept (`maintenance/holder/garbage-collector.ts`).
 */

import { crc32 } from "node:zlib";
import { type WriteSequence, writeSequence } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import type { RepairRecorder } from "../disk/checked-json-file.ts";
import { syncDirectory } from "../disk/directories.ts";
import { isMediaError, unreadableAtStartMessage } from "../disk/disk-errors.ts";
import type { FailStop } from "../disk/fail-stop.ts";
import { guardStaging } from "../disk/guard-staging.ts";
import type { Layout } from "../disk/layout.ts";
import type { StorageDisk } from "../disk/storage-disk.ts";
import { readUInt64, writeUInt64 } from "./blob-format.ts";

export interface StagingSequenceOptions {
  readonly layout: Layout;
  readonly disk: StorageDisk;
  readonly repairs?: RepairRecorder | undefined;
  readonly failStop: FailStop;
  /** The number of times the data directory has been opened. */
  readonly boots: number;
}

/** The count of numbers reserved at a time. After a crash, the unused ones are skipped. */
const reservationSize = 2 ** 18;
/** The distance between the first numbers of two boots if there is no `writeSequence` file, as in releases that had none. */
const numbersPerBoot = 2 ** 35;
const maxBoots = 2 ** 18 - 1;
const fileBytes = 12;

/**
 * `<dir>/staged` holds the highest reserved number (u64) and its CRC-32. A reservation is durable before any of its
 * numbers is issued.
 */
export class StagingSequence {
  readonly #options: StagingSequenceOptions;
  /** Whether the counter was read from its file. If not, existing blobs may have any number. */
  readonly wasSaved: boolean;
  #last: number;
  #reserved: number;
  #reserving: Promise<void> | undefined;

  private constructor(options: StagingSequenceOptions, saved: number | undefined) {
    this.#options = options;
    this.wasSaved = saved !== undefined;
    this.#last = saved ?? firstNumberForBoot(options.boots);
    this.#reserved = this.#last;
  }

  /** @throws {DepositoError} `storage-failed` if the `writeSequence` file cannot be read */
  static async open(options: StagingSequenceOptions): Promise<StagingSequence> {
    const { disk, layout, failStop } = options;
    const found = await failStop.guard(unreadableAtStartMessage(layout.staged), () => read(disk, layout.staged));
    if (found !== "damaged") return new StagingSequence(options, found);
    await failStop.guard(`removing ${layout.staged}`, () => disk.unlink(layout.staged));
    options.repairs?.record(layout.staged);
    return new StagingSequence(options, undefined);
  }

  get last(): WriteSequence {
    return writeSequence(this.#last);
  }

  /**
   * Resolves when enough numbers are reserved for all writes in flight.
   * @throws {DepositoError} `not-enough-space`, `storage-failed`
   */
  async reserve(): Promise<void> {
    if (this.#reserved - this.#last >= reservationSize / 2) return;
    this.#reserving ??= this.#write(this.#last + reservationSize).finally(() => {
      this.#reserving = undefined;
    });
    await this.#reserving;
  }

  /**
   * Durably skips to above `highest` and all that earlier boots have issued. No write may be in flight.
   * @throws as `reserve`
   */
  async skipPast(highest: number): Promise<void> {
    this.#last = Math.max(this.#last, highest, firstNumberForBoot(this.#options.boots));
    await this.#write(this.#last);
  }

  next(): WriteSequence {
    this.#last += 1;
    invariant(this.#last <= this.#reserved, () => `write sequence number ${this.#last} was not reserved`);
    return writeSequence(this.#last);
  }

  /** Saves the last issued number, so that the next start continues right after it. Do not call `next` afterwards. */
  async close(): Promise<void> {
    await this.#reserving?.catch(() => undefined);
    // If this write fails, the next start merely skips the reserved numbers.
    if (this.#reserved > this.#last) await this.#write(this.#last).catch(() => undefined);
  }

  async #write(reserved: number): Promise<void> {
    const { disk, failStop, layout } = this.#options;
    const bytes = Buffer.alloc(fileBytes);
    writeUInt64(bytes, reserved, 0);
    bytes.writeUInt32BE(crc32(bytes.subarray(0, 8)), 8);
    const operation = "reserving staging sequence numbers";
    await guardStaging(failStop, operation, async () => {
      await disk.unlink(layout.newStaged);
      const fd = await disk.create(layout.newStaged);
      try {
        await disk.write(fd, [bytes], 0);
        await failStop.guard(operation, () => disk.syncFile(fd));
      } finally {
        disk.close(fd);
      }
    });
    await failStop.guard(operation, async () => {
      await disk.rename(layout.newStaged, layout.staged);
      await syncDirectory(disk, layout.root);
    });
    this.#reserved = reserved;
  }
}

/** Returns the highest reserved number, or undefined if the file is missing. */
async function read(disk: StorageDisk, path: string): Promise<number | "damaged" | undefined> {
  if ((await disk.sizeAt(path)) === undefined) return undefined;
  const fd = await disk.open(path, "read");
  try {
    const bytes = Buffer.alloc(fileBytes);
    await disk.read(fd, bytes, 0);
    return bytes.readUInt32BE(8) === crc32(bytes.subarray(0, 8)) ? readUInt64(bytes, 0) : "damaged";
  } catch (error) {
    if (isMediaError(error)) return "damaged";
    throw error;
  } finally {
    disk.close(fd);
  }
}

/**
 * Returns a number above all that earlier boots have issued. Beyond `maxBoots`, it returns the middle of the last
 * boot's range.
 */
function firstNumberForBoot(boots: number): number {
  return boots <= maxBoots ? boots * numbersPerBoot : maxBoots * numbersPerBoot + numbersPerBoot / 2;
}
