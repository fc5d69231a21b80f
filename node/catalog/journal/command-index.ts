/**
 * An in-memory hash index over the journal of recent commands. It finds a command by its id without scanning the
 * journal's rows, so that retries are detected quickly.
 */

import type { CommandId } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import { uuidSizeBytes, writeUuid } from "../codec/uuid-bytes.ts";
import { commandSlotOf } from "../tables/keys.ts";
import { checkedRow, commandAt, newerOf, type RecentCommand, recordBytes } from "./command-rows.ts";
import { commandRing, damagedRow, indexBytes } from "./ring.ts";

/** The number of leading id bytes that are hashed. A search must match at least this many. */
const hashedBytes = 12;
const bucketBits = 16;
const rowBytes = commandRing.blockEntries * recordBytes;

/**
 * The index is derived only from the rows of `commandRing`, and takes 2 MB when the ring is full. It is a chained hash
 * table in typed arrays, because a Map of 65,536 strings would keep the garbage collector busy.
 */
export class CommandIndex {
  /** Copies of the rows, by slot. */
  readonly #rows: (Buffer | undefined)[] = Array.from({ length: commandRing.slots });
  readonly #counts = new Uint8Array(commandRing.slots);
  /** Records are numbered from 1 across all slots; 0 ends a chain. */
  readonly #heads = new Uint32Array(1 << bucketBits);
  readonly #next = new Uint32Array(commandRing.slots * commandRing.blockEntries + 1);
  readonly #wanted = Buffer.alloc(uuidSizeBytes);

  /**
   * Updates the index after a catalog write. Writes to other tables are ignored.
   * @throws {DepositoError} `catalog-damaged`
   */
  onWrite(key: Uint8Array, value: Uint8Array | undefined): void {
    const slot = commandSlotOf(key);
    if (slot === undefined) return;
    const after = checkedRow(value ?? Buffer.of(), recordBytes);
    if (slot >= commandRing.slots || after.length > rowBytes) throw damagedRow();
    const row = (this.#rows[slot] ??= Buffer.allocUnsafeSlow(rowBytes));
    const first = slot * commandRing.blockEntries + 1;
    const count = this.#counts[slot] ?? 0;
    const sizeBytes = count * recordBytes;
    const isExtended = sizeBytes <= after.length && row.compare(after, 0, sizeBytes, 0, sizeBytes) === 0;
    if (!isExtended) for (let at = 0; at < count; at++) this.#unlink(first + at, bucketOfRecord(row, at));
    row.set(after);
    this.#counts[slot] = after.length / recordBytes;
    for (let at = isExtended ? count : 0; at * recordBytes < after.length; at++) {
      const bucket = bucketOfRecord(row, at);
      this.#next[first + at] = this.#heads[bucket] ?? 0;
      this.#heads[bucket] = first + at;
    }
  }

  /** Finds the newest command whose id shares its first `prefixBytes` bytes (at least 12) with `id`. */
  find(id: CommandId, prefixBytes: number): RecentCommand | undefined {
    invariant(prefixBytes >= hashedBytes, () => `an id prefix of ${prefixBytes} bytes is too short to search by`);
    const wanted = this.#wanted;
    writeUuid(wanted, 0, id);
    let found: RecentCommand | undefined;
    for (let record = this.#heads[bucketOf(wanted, 0)] ?? 0; record !== 0; record = this.#next[record] ?? 0) {
      const row = this.#rows[Math.floor((record - 1) / commandRing.blockEntries)] as Buffer;
      const at = ((record - 1) % commandRing.blockEntries) * recordBytes;
      let matched = 0;
      while (matched < prefixBytes && row[at + indexBytes + matched] === wanted[matched]) matched++;
      if (matched === prefixBytes) found = newerOf(found, commandAt(row, at));
    }
    return found;
  }

  #unlink(record: number, bucket: number): void {
    const next = this.#next;
    let before = 0;
    for (let current = this.#heads[bucket] ?? 0; current !== record; current = next[current] ?? 0) {
      invariant(current !== 0, () => `record ${record} is not in its chain`);
      before = current;
    }
    if (before === 0) this.#heads[bucket] = next[record] ?? 0;
    else next[before] = next[record] ?? 0;
  }
}

function bucketOfRecord(row: Buffer, position: number): number {
  return bucketOf(row, position * recordBytes + indexBytes);
}

/** Multiplicative hashing (Knuth, TAOCP 6.4). */
function bucketOf(bytes: Buffer, at: number): number {
  const folded = bytes.readInt32BE(at) ^ bytes.readInt32BE(at + 4) ^ bytes.readInt32BE(at + 8);
  return Math.imul(folded, 0x9e3779b1) >>> (32 - bucketBits);
}
