import { extentBytes, readUInt64, writeUInt64 } from "./blob-format.ts";

/**
 * A linked blob: its bytes lie in files that were written before it existed, such as the parts of an upload.
 *
 *   blobs/<xx>/<id>                            ├ header, version 2 ┼ CRC-32 per block ┼ extents ┤
 *   blobs/<xx>/<id>.links/<start>.<offset>     holds the blob's bytes from <start> on, at <offset> of that file
 *   blobs/<xx>/<id>.links/<size>.end           empty
 *
 *   extent:  0  start, u64      8  offset, u32      in the order of their starts; each ends where the next begins
 *
 * Header and CRCs are those of any blob (`blob-format.ts`): blocks are counted over the whole, whatever files they span. So the
 * extents need no checksum, since a wrong one leads to no file, or to bytes that do not match. The names repeat the list, so
 * that size and bytes can still be found when the blob's own file is damaged. Readers use the list, which they need not parse.
 */
export const folderSuffix = ".links";

/** Where some bytes of a linked blob lie. */
export interface Extent {
  /** The first of them, in the blob. */
  readonly start: number;
  /** The same, in the file. */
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

/** The extent with the byte at `position`, and where the next one starts. `list` is not empty. */
export function findExtent(list: Buffer, position: number): Extent & { readonly end: number } {
  const count = list.length / extentBytes;
  const startOf = (index: number) => (index < count ? readUInt64(list, index * extentBytes) : Number.POSITIVE_INFINITY);
  let low = 0;
  for (let high = count; high - low > 1; ) {
    const middle = (low + high) >>> 1;
    if (startOf(middle) <= position) low = middle;
    else high = middle;
  }
  return { start: startOf(low), offset: list.readUInt32BE(low * extentBytes + 8), end: startOf(low + 1) };
}

/** The extents that the names in a blob's folder describe, in order. */
export function extentsOfNames(names: readonly string[]): readonly Extent[] {
  return names
    .flatMap((name) => {
      const [, start, offset] = /^(\d{1,15})\.(\d{1,9})$/.exec(name) ?? [];
      return start === undefined ? [] : [{ start: Number(start), offset: Number(offset) }];
    })
    .sort((one, other) => one.start - other.start);
}

/** The blob's size by those names; undefined where the folder is incomplete. */
export function sizeOfNames(names: readonly string[]): number | undefined {
  const name = names.find((candidate) => /^\d{1,15}\.end$/.test(candidate));
  return name === undefined ? undefined : Number.parseInt(name, 10);
}
