/**
 * Files that operators keep, outside any data directory: there whole, or not at all.
 *
 *   bytes ──► FILE.<random>.partial, synced ──► checked by the caller ──► renamed to FILE, the folder synced
 */
import { randomBytes } from "node:crypto";
import { createReadStream, rmSync } from "node:fs";
import { open, readlink, realpath, rename, stat } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import { DepositoError } from "../../base/errors.ts";

/** The bytes of a file. @throws {DepositoError} `config-invalid` when it cannot be read. */
export async function* streamFile(path: string): AsyncGenerator<Uint8Array> {
  try {
    yield* createReadStream(path, { highWaterMark: 1 << 20 }) as AsyncIterable<Buffer>;
  } catch (error) {
    throw new DepositoError("config-invalid", `cannot read ${path}: ${(error as Error).message}`, { cause: error });
  }
}

/**
 * Creates or replaces a file that only its owner can read, and returns its size. `write` passes the bytes to its
 * argument, and `check` gets them as they were read back from disk; if one of them fails, nothing has changed.
 * @throws {DepositoError} `config-invalid` when something else than a file is there; what `write` and `check` throw
 */
export async function replaceFile<T>(
  path: string,
  write: (consume: (bytes: AsyncIterable<Uint8Array>) => Promise<void>) => Promise<void>,
  check: (bytes: AsyncIterable<Uint8Array>) => Promise<T>,
): Promise<{ readonly checked: T; readonly sizeBytes: number }> {
  // As root, a file would take the place of a device, for all programs of the machine.
  const existing = await stat(path).catch(() => undefined);
  if (existing?.isFile() === false)
    throw new DepositoError("config-invalid", `${path} is no file, and is not replaced by one: name a file`);
  const destination = existing === undefined ? await resolveNewPath(path) : await realpath(path); // a link stays one, as to a disk for backups
  // Its own, so that a second writer of the same file, even one that is refused, cannot cut it off or remove it.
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

/** Where a file that is not there shall be: a link may lead to a disk that is not mounted now. */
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

/** Syncs the names in a folder, if the system supports that: many network shares do not. */
export async function syncFolder(path: string): Promise<void> {
  try {
    await using folder = await open(path);
    await folder.sync();
  } catch (error) {
    if (!["EACCES", "EINVAL", "EISDIR", "ENOTSUP", "EPERM"].includes((error as NodeJS.ErrnoException).code ?? ""))
      throw error;
  }
}
