/**
 * A persistent set of segment numbers, stored in the LevelDB of the segment index. The index keeps two: the segments
 * that are being compacted, and those that could not be read completely.
 */

import { crc32 } from "node:zlib";
import type { LevelDbStore } from "../../disk/leveldb-store.ts";
import { readUInt64, writeUInt64 } from "../blob-format.ts";

const keyBytes = 9;
const maxSegments = 1_000_000;

/**
 * Each member is one row. The key is a one-letter prefix and the segment number; the value is the CRC-32 of the key.
 */
export class SegmentSet {
  readonly #db: LevelDbStore;
  readonly #keyPrefix: number;
  readonly #segments: Set<number>;
  /** The members whose write is under way or has failed. */
  readonly #unsynced = new Set<number>();

  private constructor(db: LevelDbStore, keyPrefix: number, segments: readonly number[]) {
    this.#db = db;
    this.#keyPrefix = keyPrefix;
    this.#segments = new Set(segments);
  }

  static async open(db: LevelDbStore, keyPrefix: string): Promise<SegmentSet> {
    const code = keyPrefix.charCodeAt(0);
    const rows = await db.first({ from: Buffer.of(code), before: Buffer.of(code + 1) }, maxSegments);
    // A damaged key may name a segment that does not exist, which only costs a failed lookup.
    const keys = rows.map(({ key }) => Buffer.from(key)).filter((key) => key.length === keyBytes);
    return new SegmentSet(
      db,
      code,
      keys.map((key) => readUInt64(key, 1)),
    );
  }

  get all(): ReadonlySet<number> {
    return this.#segments;
  }

  /** Durable when it resolves. */
  async add(segment: number): Promise<void> {
    if (this.#segments.has(segment) && !this.#unsynced.has(segment)) return;
    this.#segments.add(segment);
    this.#unsynced.add(segment);
    const key = this.#keyOf(segment);
    const value = Buffer.alloc(4);
    value.writeUInt32BE(crc32(key));
    await this.#db.write([{ key, value }], { sync: false });
    // A synced write is not enough: `repairLevelDb` drops it if an earlier one is lost.
    await this.#db.sync();
    this.#unsynced.delete(segment);
  }

  /** Not synced: a power failure may undo the deletion. */
  async delete(segment: number): Promise<void> {
    if (!this.#segments.delete(segment)) return;
    await this.#db.write([{ key: this.#keyOf(segment), value: undefined }], { sync: false });
  }

  #keyOf(segment: number): Buffer {
    const key = Buffer.alloc(keyBytes, this.#keyPrefix);
    writeUInt64(key, segment, 1);
    return key;
  }
}
