/**
 * The block layout of a tar archive (POSIX.1-2001, `pax`), shared by the reader and the writer. An archive ends with
 * two blocks of zeros. Each entry before them consists of:
 *
 *   [pax header, pax records]   header   file content   zero padding up to the next block
 */

export const blockBytes = 512;

/** The metadata that precedes a file's content in the archive. */
export interface TarHeader {
  readonly name: string;
  readonly sizeBytes: number;
  /** Milliseconds since the Unix epoch. */
  readonly modifiedMs: number;
  /** Permission bits, as for `chmod`. */
  readonly mode: number;
  /** The pax records, by keyword. */
  readonly records: ReadonlyMap<string, string>;
}

/** The offset and length of each header field. */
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
  /** GNU sparse files: this flag, in the header or in a map block, is nonzero if another map block follows. */
  sparseContinues: { header: 482, map: 504 },
} as const;

/** The header checksum: the sum of all bytes, counting the checksum field as spaces. */
export function checksumOf(block: Uint8Array): number {
  const [offset, length] = fields.checksum;
  let sum = 0x20 * length;
  for (let index = 0; index < offset; index++) sum += block[index] ?? 0;
  for (let index = offset + length; index < blockBytes; index++) sum += block[index] ?? 0;
  return sum;
}

/** Whether an entry is a folder: empty, with a trailing slash. S3 clients mark folders with such files too. */
export function isFolder({ name, sizeBytes }: Pick<TarHeader, "name" | "sizeBytes">): boolean {
  return sizeBytes === 0 && name.endsWith("/");
}

/** The number of zeros that pad `sizeBytes` to a whole block. */
export function paddingOf(sizeBytes: number): number {
  return (blockBytes - (sizeBytes % blockBytes)) % blockBytes;
}

/** The input is not a valid tar archive, or is truncated. */
export class TarError extends Error {
  override readonly name = "TarError";
}
