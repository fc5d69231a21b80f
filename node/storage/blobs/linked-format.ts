/**
 * The on-disk format of a linked blob: a blob whose payload consists of hard links to existing files, such as the parts
 * of an upload. `shards/linked-writer.ts` writes this format and `linked-reader.ts` reads it.
 */

import { extentBytes, readUInt64, writeUInt64 } from "./blob-format.ts";

/**
 * A linked blob is one file plus a folder of extents:
 *
 *   blobs/<xx>/<id>                            ├ header, version 2 ┼ CRC-32 per block ┼ extents ┤
 *   blobs/<xx>/<id>.links/<start>.<offset>     holds the blob's bytes from <start> on, at <offset> of that file
 *   blobs/<xx>/<id>.links/<size>.end           empty
 *
 *   extent:  0  start, u64      8  offset, u32      sorted by start; each ends where the next begins
 *
 * The header and CRCs are the same as for any blob (`blob-format.ts`): blocks are numbered across the whole payload,
 * regardless of file boundaries. The extent list therefore needs no checksum, since a wrong entry leads to a missing
 * file or a CRC mismatch. The file names duplicate the list, so that size and payload can be recovered if the blob's
 * own file is damaged. Readers normally use the list, which needs no parsing.
 */
export const folderSuffix = ".links";

/** Maps a run of a linked blob's payload to a position in one of its files. */
export interface Extent {
  /** The position of the first byte in the blob. */
  readonly start: number;
  /** The position of the first byte in the file. */
  readonly offset: number;
}

export function extentName({ start, offset }: Extent): string {
  return `${start}.${offset}`;
}

export function endMarkerName(sizeBytes: number): string {
  return `${sizeBytes}.end`;
}

export function encodeExtents(extents: readonly Extent[]): Buffer {
  const list = Buffer.allocUnsafe(extents.length * extentBytes);
  for (const [index, { start, offset }] of extents.entries()) {
    writeUInt64(list, start, index * extentBytes);
    list.writeUInt32BE(offset, index * extentBytes + 8);
  }
  return list;
}

/** Returns the extent that contains `position`; `end` is the start of the next extent. `list` must not be empty. */
export function findExtent(list: Buffer, position: number): Extent & { readonly end: number } {
  const count = list.length / extentBytes;
  const startOf = (index: number) => (index < count ? readUInt64(list, index * extentBytes) : Number.POSITIVE_INFINITY);
  let low = 0;
  for (let high = count; high - low > 1;) {
    const middle = (low + high) >>> 1;
    if (startOf(middle) <= position) low = middle;
    else high = middle;
  }
  return { start: startOf(low), offset: list.readUInt32BE(low * extentBytes + 8), end: startOf(low + 1) };
}

/** Rebuilds the sorted extent list from the file names in a blob's folder. */
export function extentsOfNames(names: readonly string[]): readonly Extent[] {
  return names
    .flatMap((name) => {
      const [, start, offset] = /^(\d{1,15})\.(\d{1,9})$/.exec(name) ?? [];
      return start === undefined ? [] : [{ start: Number(start), offset: Number(offset) }];
    })
    .sort((one, other) => one.start - other.start);
}

/** Reads the blob's size from the name of the end marker. Returns undefined if the folder is incomplete. */
export function sizeOfNames(names: readonly string[]): number | undefined {
  const name = names.find((candidate) => /^\d{1,15}\.end$/.test(candidate));
  return name === undefined ? undefined : Number.parseInt(name, 10);
}
