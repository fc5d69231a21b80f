/**
 * Writes downloaded files to the local disk atomically and durably: to a partial file first, then fsync and rename.
 * Used by `deposito get` and `deposito sync`.
 */

import { createWriteStream, renameSync, rmSync, type Stats, statSync } from "node:fs";
import { chmod, mkdir, realpath, rm, utimes } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { DepositoProblem, NodesUnreachable } from "../../client/index.ts";
import { syncFolder } from "../../node/storage/system/atomic-file.ts";
import { CommandError } from "../errors/command-error.ts";
import { isSystemError } from "../errors/describe-error.ts";
import { statIfExists, writeSmallFile } from "../fs/adaptive-io.ts";
import type { FsAttributes } from "../fs/fs-attributes.ts";
import { claimPartial, cleanUpPartials, isResumable, newPartialPath, type PartialFile } from "../fs/partial-files.ts";

/** Chunks arrive 64 KiB at a time. With room for many, the download continues during a write, and writes are larger. */
const highWaterMark = 2 * 1024 * 1024;

/** The partial files being written. A second Ctrl-C exits immediately and must leave only resumable ones behind. */
const unfinished = new Set<string>();
process.on("exit", () => {
  for (const part of unfinished) if (!isResumable(part)) rmSync(part, { force: true });
});

/** Options for writing a complete file, as opposed to a byte range. */
export interface WriteOptions {
  readonly sha256: string;
  /** The partial file to resume. The new bytes are written from offset `start`. */
  readonly resume?: { readonly part: PartialFile; readonly start: number } | undefined;
  /**
   * The modification time and permissions to set. Default: those of a new file, or the permissions of the replaced
   * file.
   */
  readonly attributes?: FsAttributes | undefined;
  /** Called with the size of the partial file that is kept after an interruption. */
  readonly onPartialKept: (sizeBytes: number) => void;
}

/** Runs when the new bytes are complete, right before they take the place of `path`. It throws to keep that file. */
type BeforeRename = (path: string, incoming: FsAttributes | undefined) => void;

/**
 * Writes the files that one command retrieves. Two names may map to one local file, through a link or on a
 * case-insensitive file system. The second is refused, because it would overwrite the first.
 */
export class DownloadWriter {
  /** The device and inode of each file written. */
  readonly #writtenInodes = new Set<string>();
  /** The names of the partial files left by interrupted commands, by folder. */
  readonly #partials = new Map<string, Promise<string[]>>();
  readonly #pendingMkdirs = new Map<string, Promise<unknown>>();
  readonly #fsync = new FolderFsync();
  readonly #beforeRename: BeforeRename | undefined;

  constructor(beforeRename?: BeforeRename) {
    this.#beforeRename = beforeRename;
  }

  /**
   * Claims the partial file that an interrupted command left for `path`; `existing` is the current stats of `path`. The
   * caller must complete or delete the partial file.
   */
  async claimPartial(path: string, existing: Stats | undefined): Promise<PartialFile | undefined> {
    const targetPath = await resolveTarget(path, existing);
    return targetPath === undefined
      ? undefined
      : await claimPartial(dirname(targetPath), await this.#partialsIn(dirname(targetPath)), targetPath);
  }

  /** Atomically replaces the file at `path`. The bytes are durable once this resolves. */
  async write(path: string, bytes: Readable | Uint8Array, options?: WriteOptions): Promise<void> {
    const existing = await statIfExists(path);
    const targetPath = await resolveTarget(path, existing);
    // Write into a device or a pipe instead of replacing it with a file.
    if (targetPath === undefined)
      return await pipeline(bytes instanceof Uint8Array ? [bytes] : bytes, createWriteStream(path));
    await this.#partialsIn(dirname(targetPath));
    const { resume, attributes } = options ?? {};
    const isSmall = bytes instanceof Uint8Array;
    const part =
      resume?.part.path ?? newPartialPath(dirname(targetPath), targetPath, isSmall ? undefined : options?.sha256);
    unfinished.add(part);
    try {
      await this.#makeFolder(dirname(targetPath));
      const sourceMode = attributes?.mode === undefined ? undefined : Number.parseInt(attributes.mode, 8);
      const mode = sourceMode ?? (existing?.mode ?? 0o666) & 0o777;
      const streamOptions = { mode: mode | 0o600, flush: true };
      const from = resume === undefined ? { flags: "wx" } : { flags: "r+", start: resume.start };
      if (isSmall) await writeSmallFile(part, bytes, { ...streamOptions, modifiedMs: attributes?.modifiedMs });
      else await pipeline(bytes, createWriteStream(part, { ...streamOptions, ...from, highWaterMark }));
      // Restore the permission bits that the umask cleared. Errors are ignored: some file systems have no permissions.
      if (existing !== undefined || sourceMode !== undefined) await chmod(part, mode).catch(() => undefined);
      if (attributes !== undefined && !isSmall) await applyFsAttributes(part, { ...attributes, mode: undefined });
      this.#beforeRename?.(path, attributes);
      this.#commit(targetPath, part);
      await this.#fsync.sync(dirname(targetPath));
    } catch (error) {
      if (bytes instanceof Readable) bytes.destroy();
      if (isInterruption(error) && isResumable(part)) options?.onPartialKept(statSync(part).size);
      else await rm(part, { force: true });
      // The message must name `path`, not the temporary file.
      if (isSystemError(error) && error.path === part)
        Object.assign(error, { message: error.message.replace(part, path), path });
      throw error;
    } finally {
      unfinished.delete(part);
    }
  }

  /** Concurrent downloads into the same folder share one `mkdir`. */
  async #makeFolder(folder: string): Promise<void> {
    const pending =
      this.#pendingMkdirs.get(folder) ?? makeFolders(folder, (created) => this.#fsync.markCreated(created));
    this.#pendingMkdirs.set(folder, pending);
    await pending.finally(() => this.#pendingMkdirs.delete(folder));
  }

  /** Deletes abandoned partial files, once for each folder, and returns the names of the partial files found. */
  #partialsIn(folder: string): Promise<string[]> {
    const parts = this.#partials.get(folder) ?? cleanUpPartials(folder);
    this.#partials.set(folder, parts);
    return parts;
  }

  /** Whether the file at `path` is one of those that this command retrieved. */
  has(path: string): boolean {
    return this.#writtenInodes.has(inodeAt(path)?.id ?? "");
  }

  /** Records that the file at `path` is one of those that this command retrieved. */
  markWritten(path: string): void {
    const { nlink, id } = inodeAt(path) ?? {};
    // Skip files with several hard links: replacing another link does not affect this path.
    if (nlink === 1n && id !== undefined) this.#writtenInodes.add(id);
  }

  /** Checks and renames with no `await` in between, so that concurrent downloads cannot race. */
  #commit(path: string, part: string): void {
    if (this.has(path))
      throw new CommandError(
        "conflict",
        `this command already retrieved another file to ${path}`,
        "retrieve them one at a time, each with its own --output",
      );
    renameSync(part, path);
    this.markWritten(path);
  }
}

/** Sets the modification time and permissions of a file, if the file system supports them. */
export async function applyFsAttributes(path: string, { modifiedMs, mode }: FsAttributes): Promise<void> {
  if (mode !== undefined) await chmod(path, Number.parseInt(mode, 8)).catch(() => undefined);
  if (modifiedMs !== undefined) await utimes(path, modifiedMs / 1000, modifiedMs / 1000).catch(() => undefined);
}

/**
 * Returns the real path to replace, so that a symbolic link at `path` is preserved. Undefined for a device or a pipe.
 */
async function resolveTarget(path: string, existing: Stats | undefined): Promise<string | undefined> {
  if (existing === undefined) return path;
  return existing.isFile() ? await realpath(path) : undefined;
}

/** Whether the transfer was interrupted, so that the bytes received so far are still valid. */
function isInterruption(error: unknown): boolean {
  if (error instanceof DepositoProblem) return error.status >= 500;
  return error instanceof NodesUnreachable || (error instanceof Error && error.name === "AbortError");
}

/**
 * Creates a folder and its parents, and returns the topmost one created. Node's `recursive` option loops forever where
 * `mkdir` fails with ENOENT, such as below an automounted `/home`.
 */
export async function makeFolders(
  folder: string,
  onCreated: (folder: string) => void = () => undefined,
): Promise<string | undefined> {
  if (await isFolder(folder)) return undefined;
  const parent = dirname(folder);
  const topmost = parent === folder ? undefined : await makeFolders(parent, onCreated);
  await mkdir(folder).then(
    () => onCreated(folder),
    async (error: unknown) => {
      if (!(await isFolder(folder))) throw error; // otherwise a concurrent download created it
    },
  );
  return topmost ?? folder;
}

async function isFolder(path: string): Promise<boolean> {
  return (await statIfExists(path))?.isDirectory() === true;
}

function inodeAt(path: string): { readonly id: string; readonly nlink: bigint } | undefined {
  const stats = statSync(path, { bigint: true, throwIfNoEntry: false });
  return stats === undefined ? undefined : { id: `${stats.dev}:${stats.ino}`, nlink: stats.nlink };
}

// Group commit for directory fsyncs: makes the directory entries of many downloaded files durable with few fsyncs.

/**
 * Syncs the folders of new files, and the parents of newly created folders. All files added to a folder during one
 * fsync share the next.
 */
class FolderFsync {
  /** The fsyncs that have not started yet, by folder. */
  readonly #queued = new Map<string, Promise<void>>();
  readonly #latest = new Map<string, Promise<void>>();
  /** The newly created folders. The value is the fsync of the parent, which starts when the folder is first synced. */
  readonly #createdFolders = new Map<string, Promise<void> | undefined>();

  markCreated(folder: string): void {
    this.#createdFolders.set(resolve(folder), undefined);
  }

  /** Resolves when all current entries of `folder` would survive a power loss. */
  async sync(folder: string): Promise<void> {
    const path = resolve(folder);
    await Promise.all([this.#syncEntries(path), this.#syncParent(path)]);
  }

  #syncParent(path: string): Promise<void> | undefined {
    if (!this.#createdFolders.has(path)) return undefined;
    const synced = this.#createdFolders.get(path) ?? this.sync(dirname(path));
    this.#createdFolders.set(path, synced);
    synced.catch(() => this.#createdFolders.set(path, undefined)); // the next file tries again
    return synced;
  }

  #syncEntries(path: string): Promise<void> {
    const queued = this.#queued.get(path) ?? this.#syncAfter(path, this.#latest.get(path));
    this.#queued.set(path, queued);
    this.#latest.set(path, queued);
    return queued;
  }

  async #syncAfter(path: string, last: Promise<void> | undefined): Promise<void> {
    await last?.catch(() => undefined); // its own callers get the error
    this.#queued.delete(path);
    await syncFolder(path);
  }
}
