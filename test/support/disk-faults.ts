/** Injects disk corruption into a node's files. node/storage/disk/layout.ts documents the layout. */

import { closeSync, openSync, readdirSync, readSync, statSync, writeSync } from "node:fs";
import { join } from "node:path";

/** The LevelDB folder in use for the log or the catalog. Its number changes whenever it is replaced. */
export function levelDbFolder(dataDir: string, kind: "log" | "catalog"): string {
  const names = readdirSync(dataDir).filter((name) => name.startsWith(`${kind}-`));
  const newest = names.toSorted((a, b) => Number(b.slice(kind.length + 1)) - Number(a.slice(kind.length + 1)))[0];
  if (newest === undefined) throw new Error(`${dataDir} has no ${kind}`);
  return join(dataDir, newest);
}

/** Flips the bits of `mask` in one byte of a file. Writes no other byte, because a node may be writing to the file. */
export function damage(path: string, offset: number, mask = 0xff): void {
  const byte = Buffer.alloc(1);
  const fd = openSync(path, "r+");
  try {
    if (readSync(fd, byte, 0, 1, offset) === 0) throw new RangeError(`${path} has no byte ${offset}`);
    byte.writeUInt8(byte.readUInt8(0) ^ mask, 0);
    writeSync(fd, byte, 0, 1, offset);
  } finally {
    closeSync(fd);
  }
}

/** The data files of a LevelDB folder (tables, write-ahead logs, manifests), except empty and deleted ones. */
export function levelDbFiles(folder: string): readonly { readonly path: string; readonly sizeBytes: number }[] {
  return readdirSync(folder)
    .filter((name) => /\.(ldb|log)$|^MANIFEST/.test(name))
    .toSorted()
    .map((name) => join(folder, name))
    .map((path) => ({ path, sizeBytes: statSync(path, { throwIfNoEntry: false })?.size ?? 0 }))
    .filter(({ sizeBytes }) => sizeBytes > 0);
}

/** Flips `count` bits at uniformly random positions in `files`, and returns the positions. */
export function flipBits(
  files: readonly { readonly path: string; readonly sizeBytes: number }[],
  count: number,
  random: () => number,
): readonly string[] {
  const totalBytes = files.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  return Array.from({ length: count }, () => {
    let offset = Math.floor(random() * totalBytes);
    for (const { path, sizeBytes } of files) {
      if (offset < sizeBytes) {
        const bit = Math.floor(random() * 8);
        damage(path, offset, 1 << bit);
        return `${path} byte ${offset} of ${sizeBytes}, bit ${bit}`;
      }
      offset -= sizeBytes;
    }
    throw new RangeError("nothing to damage");
  });
}
