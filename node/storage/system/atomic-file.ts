/**
 * Reads and atomically writes an operator's files outside the data directory, such as backups. A file is either written
 * completely or left unchanged.
 *
 *   bytes ──► FILE.<random>.partial, synced ──► checked by the caller ──► renamed to FILE, the folder synced
 */
import { randomBytes } from "node:crypto";
import { createReadStream, rmSync } from "node:fs";
import { open, readlink, realpath, rename, stat } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import { DepositoError } from "../../base/errors.ts";

/** Streams a file's bytes. @throws {DepositoError} `config-invalid` if it cannot be read. */
export async function* streamFile(path: string): AsyncGenerator<Uint8Array> {
  try {
    yield* createReadStream(path, { highWaterMark: 1 << 20 }) as AsyncIterable<Buffer>;
  } catch (error) {
    throw new DepositoError("config-invalid", `cannot read ${path}: ${(error as Error).message}`, { cause: error });
  }
}

/**
 * Creates or replaces a file that only its owner can read, and returns its size. `write` calls `consume` once with the
 * bytes, and `check` receives them as read back from disk. If either fails, the destination is unchanged.
 * @throws {DepositoError} `config-invalid` if the path exists but is not a regular file; any error from `write` or
 * `check`
 */
export async function replaceFile<T>(
  path: string,
  write: (consume: (bytes: AsyncIterable<Uint8Array>) => Promise<void>) => Promise<void>,
  check: (bytes: AsyncIterable<Uint8Array>) => Promise<T>,
): Promise<{ readonly checked: T; readonly sizeBytes: number }> {
  // Otherwise root could replace a device node with a regular file, for every program on the machine.
  const existing = await stat(path).catch(() => undefined);
  if (existing?.isFile() === false)
    throw new DepositoError(
      "config-invalid",
      `${path} is not a regular file and will not be replaced: give the path of a file`,
    );
  const destination = existing === undefined ? await resolveNewPath(path) : await realpath(path); // keeps a symlink, such as one to a backup disk
  // A unique name keeps a concurrent writer of the same file, even one that fails, from truncating or removing this
  // one.
  const partial = `${destination}.${randomBytes(4).toString("hex")}.partial`;
  const remove = () => rmSync(partial, { force: true });
  process.on("exit", remove);
  try {
    let sizeBytes = 0;
    await write(async (bytes) => {
      sizeBytes += await writeDurably(partial, bytes);
    });
    const checked = await check(streamFile(partial));
    await rename(partial, destination);
    await syncFolder(dirname(resolve(destination)));
    return { checked, sizeBytes };
  } catch (error) {
    remove();
    throw error;
  } finally {
    process.off("exit", remove);
  }
}

/** Resolves the path of a file that does not exist yet. It may be a dangling symlink to a disk that is not mounted. */
async function resolveNewPath(path: string): Promise<string> {
  const target = await readlink(path).catch(() => undefined);
  return target === undefined ? path : resolve(await realpath(dirname(path)), target);
}

async function writeDurably(path: string, bytes: AsyncIterable<Uint8Array>): Promise<number> {
  const file = await open(path, "wx", 0o600);
  try {
    let sizeBytes = 0;
    for await (const chunk of bytes) {
      await file.writeFile(chunk);
      sizeBytes += chunk.byteLength;
    }
    await file.sync();
    return sizeBytes;
  } finally {
    await file.close();
  }
}

/** Syncs a directory if the file system supports that; many network shares do not. */
export async function syncFolder(path: string): Promise<void> {
  try {
    await using folder = await open(path);
    await folder.sync();
  } catch (error) {
    if (!["EACCES", "EINVAL", "EISDIR", "ENOTSUP", "EPERM"].includes((error as NodeJS.ErrnoException).code ?? ""))
      throw error;
  }
}
