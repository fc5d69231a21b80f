/** A simulated file whose unsynced pages can be lost or torn in a power cut. */

import type { Random } from "../../../node/base/clock.ts";

/** The unit in which the page cache holds and loses data. */
export const pageBytes = 4096;
/** The unit that a disk writes atomically. */
export const sectorBytes = 512;

/**
 * The writes between two syncs: the previous content of each page that they touched, or undefined past the old end of
 * file.
 */
export interface UnsyncedLayer {
  readonly before: Map<number, Buffer | undefined>;
  sizeBefore: number;
  last: { readonly from: number; readonly to: number };
  /** After a failed sync, the layer is never written, and later syncs report no error. */
  syncFailed: boolean;
}

/** What a file lost in a power cut. */
export interface FileLoss {
  readonly pages: number;
  readonly isTorn: boolean;
}

/**
 * Holds the content that processes see, and undo layers for the unsynced writes:
 *
 *   synced ◄── layer ◄── layer ◄── visible    a layer: the pages as they were before the writes between two syncs
 */
export class SimulatedFile {
  readonly type = "file";
  /** Whether the file may have several hard links. */
  wasLinked = false;
  /** The number of a sector that fails every read. */
  badSector: number | undefined;
  #bytes = Buffer.alloc(0);
  #size = 0;
  #layers: UnsyncedLayer[] = [];
  #topIsSealed = false;

  get size(): number {
    return this.#size;
  }

  /** A view that is valid until the next change. */
  get bytes(): Buffer {
    return this.#bytes.subarray(0, this.#size);
  }

  /** Whether these bytes touch the bad sector. */
  isUnreadable(position: number, lengthBytes: number): boolean {
    if (this.badSector === undefined) return false;
    return position < (this.badSector + 1) * sectorBytes && position + lengthBytes > this.badSector * sectorBytes;
  }

  read(into: Buffer, position: number): number {
    return this.#bytes.copy(into, 0, Math.min(position, this.#size), Math.min(position + into.length, this.#size));
  }

  write(parts: readonly Uint8Array[], position: number): void {
    const to = position + parts.reduce((sum, part) => sum + part.length, 0);
    if (to === position) return;
    const layer = this.#topLayer({ from: position, to });
    for (let page = Math.floor(position / pageBytes); page * pageBytes < to; page += 1) {
      if (!layer.before.has(page)) layer.before.set(page, this.#page(page));
    }
    this.#grow(to);
    let offset = position;
    for (const part of parts) {
      this.#bytes.set(part, offset);
      offset += part.length;
    }
  }

  /** Whether all writes are synced. */
  get isDurable(): boolean {
    return this.#layers.length === 0;
  }

  /** The content if a power cut lost all unsynced writes, valid until the next change. */
  durableBytes(): Buffer {
    if (this.isDurable) return this.bytes;
    const bytes = Buffer.from(this.#bytes.subarray(0, this.#size));
    for (const { before } of this.#layers.toReversed())
      for (const [page, previous] of before) {
        bytes.fill(0, page * pageBytes, Math.min((page + 1) * pageBytes, bytes.length));
        previous?.copy(bytes, page * pageBytes);
      }
    return bytes.subarray(0, this.#layers[0]?.sizeBefore ?? this.#size);
  }

  /** A sync covers only the writes made before it started. */
  beginSync(): UnsyncedLayer | undefined {
    this.#topIsSealed = true;
    return this.#layers.at(-1);
  }

  endSync(through: UnsyncedLayer | undefined): void {
    const synced = this.#layersThrough(through);
    const keep: UnsyncedLayer[] = [];
    for (const [index, layer] of synced.entries()) {
      if (!layer.syncFailed) continue;
      // A page becomes durable again only once it is rewritten and synced.
      for (const later of synced.slice(index + 1)) {
        if (!later.syncFailed) for (const page of later.before.keys()) layer.before.delete(page);
      }
      if (layer.before.size > 0) keep.push(layer);
    }
    this.#layers.splice(0, synced.length, ...keep);
  }

  failSync(through: UnsyncedLayer | undefined): void {
    for (const layer of this.#layersThrough(through)) layer.syncFailed = true;
  }

  /** Simulates a power cut: reverts each unsynced page layer by layer, each with probability `lossRate`. */
  loseUnsynced(random: Random, lossRate: number): FileLoss {
    const newest = this.#layers.at(-1);
    const oldest = this.#layers[0];
    if (newest === undefined || oldest === undefined) return { pages: 0, isTorn: false };
    const visibleSize = this.#size;
    const tornAt = drawTearOffset(newest, random);
    let pages = 0;
    let isTorn = false;
    let size = oldest.sizeBefore;
    for (const page of new Set(this.#layers.flatMap(({ before }) => [...before.keys()]))) {
      let previous: { readonly bytes: Buffer | undefined } | undefined;
      for (const { before } of this.#layers.toReversed()) {
        if (!before.has(page)) continue;
        if (random() >= lossRate) break;
        previous = { bytes: before.get(page) };
      }
      const from = page * pageBytes;
      if (previous !== undefined) {
        pages += 1;
        this.#restore(from, from, previous.bytes);
      } else if (newest.before.has(page) && tornAt < from + pageBytes) {
        isTorn = true;
        this.#restore(from, Math.max(from, tornAt), newest.before.get(page));
        size = Math.max(size, Math.min(tornAt, visibleSize));
      } else {
        size = Math.max(size, Math.min(from + pageBytes, visibleSize));
      }
    }
    this.#bytes.fill(0, size);
    this.#size = size;
    this.#layers = [];
    return { pages, isTorn };
  }

  flip(offset: number, bit: number): void {
    this.#bytes.writeUInt8(this.#bytes.readUInt8(offset) ^ (1 << bit), offset);
  }

  /** Cuts off the end, as damage does: a power cut does not bring it back. */
  truncate(size: number): void {
    this.#bytes.fill(0, size);
    this.#size = size;
    for (const layer of this.#layers) {
      layer.sizeBefore = Math.min(layer.sizeBefore, size);
      for (const [page, previous] of layer.before) {
        if (page * pageBytes >= size) layer.before.delete(page);
        else layer.before.set(page, previous?.subarray(0, size - page * pageBytes));
      }
    }
  }

  #topLayer(last: UnsyncedLayer["last"]): UnsyncedLayer {
    const top = this.#layers.at(-1);
    if (top !== undefined && !this.#topIsSealed && !top.syncFailed) {
      top.last = last;
      return top;
    }
    const layer: UnsyncedLayer = { before: new Map(), sizeBefore: this.#size, last, syncFailed: false };
    this.#layers.push(layer);
    this.#topIsSealed = false;
    return layer;
  }

  #layersThrough(layer: UnsyncedLayer | undefined): UnsyncedLayer[] {
    return layer === undefined ? [] : this.#layers.slice(0, this.#layers.indexOf(layer) + 1);
  }

  #page(page: number): Buffer | undefined {
    const from = page * pageBytes;
    return from >= this.#size
      ? undefined
      : Buffer.from(this.#bytes.subarray(from, Math.min(from + pageBytes, this.#size)));
  }

  /** Restores the previous content of the page at `pageStart`, starting at offset `from`. */
  #restore(pageStart: number, from: number, previous: Buffer | undefined): void {
    this.#bytes.fill(0, from, pageStart + pageBytes);
    // The last page of the file may have been shorter.
    if (previous !== undefined && from - pageStart < previous.length)
      previous.copy(this.#bytes, from, from - pageStart);
  }

  #grow(size: number): void {
    if (size > this.#bytes.length) {
      const bytes = Buffer.alloc(Math.max(Math.ceil(size / pageBytes) * pageBytes, this.#bytes.length * 2));
      this.#bytes.copy(bytes);
      this.#bytes = bytes;
    }
    this.#size = Math.max(this.#size, size);
  }
}

/** The offset at which the last write is torn; infinity if it is complete. */
function drawTearOffset({ last: { from, to } }: UnsyncedLayer, random: Random): number {
  if (random() < 0.5) return Number.POSITIVE_INFINITY;
  const sector = Math.floor((from + random() * (to - from)) / sectorBytes);
  return Math.max(from, sector * sectorBytes);
}
