/** Helpers that find and damage LevelDB files on the real disk. */

import { open, readdir, stat } from "node:fs/promises";
import { join } from "node:path";

/** The paths and sizes of the files in `folder` whose names contain `part`. */
export async function filesOf(folder: string, part: string): Promise<{ path: string; sizeBytes: number }[]> {
  const names = (await readdir(folder)).filter((name) => name.includes(part)).sort();
  return Promise.all(
    names.map(async (name) => ({ path: join(folder, name), sizeBytes: (await stat(join(folder, name))).size })),
  );
}

export async function flipBit(path: string, offset: number, bit: number): Promise<void> {
  const handle = await open(path, "r+");
  try {
    const { buffer } = await handle.read(Buffer.alloc(1), 0, 1, offset);
    buffer.writeUInt8(buffer.readUInt8(0) ^ (1 << bit), 0);
    await handle.write(buffer, 0, 1, offset);
  } finally {
    await handle.close();
  }
}

export async function truncateFile(path: string, sizeBytes: number): Promise<void> {
  const handle = await open(path, "r+");
  try {
    await handle.truncate(sizeBytes);
  } finally {
    await handle.close();
  }
}
