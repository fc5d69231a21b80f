/**
 * The blocks of a tar archive (POSIX.1-2001, `pax`). It ends with two blocks of zeros; each entry before has these:
 *
 *   [a header for records, the records]   header   bytes of the file   zeros up to the next block
 */

export const blockBytes = 512;

/** What stands before the bytes of a file. */
export interface TarHeader {
  readonly name: string;
  readonly sizeBytes: number;
  /** Since 1970. */
  readonly modifiedMs: number;
  /** As for `chmod`. */
  readonly mode: number;
  /** By their keywords. */
  readonly records: ReadonlyMap<string, string>;
}

/** Where the fields of a header are, and how long. */
export const fields = {
  name: [0, 100],
  mode: [100, 8],
  owner: [108, 8],
  group: [116, 8],
  size: [124, 12],
  modified: [136, 12],
  checksum: [148, 8],
  type: 156,
  magic: [257, 8],
  prefix: [345, 155],
  /** GNU sparse files: not zero if a block with more of the map follows the header, or follows such a block. */
  sparseContinues: { header: 482, map: 504 },
} as const;

/** The sum of all bytes, with spaces in the place of itself. */
export function checksumOf(block: Uint8Array): number {
  const [offset, length] = fields.checksum;
  let sum = 0x20 * length;
  for (let index = 0; index < offset; index++) sum += block[index] ?? 0;
  for (let index = offset + length; index < blockBytes; index++) sum += block[index] ?? 0;
  return sum;
}

/** Whether a name and a size are those of a folder; S3 programs mark folders with such files. */
export function isFolder({ name, sizeBytes }: Pick<TarHeader, "name" | "sizeBytes">): boolean {
  return sizeBytes === 0 && name.endsWith("/");
}

/** How many zeros follow so many bytes. */
export function paddingOf(sizeBytes: number): number {
  return (blockBytes - (sizeBytes % blockBytes)) % blockBytes;
}

/** This is no tar archive, or it ends in the middle. */
export class TarError extends Error {
  override readonly name = "TarError";
}
