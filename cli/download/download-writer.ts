import { createWriteStream, renameSync, rmSync, type Stats, statSync } from "node:fs";
import { chmod, mkdir, realpath, rm, utimes } from "node:fs/promises";
import { dirname } from "node:path";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { DepositoProblem, NodesUnreachable } from "../../client/index.ts";
import { CommandError } from "../errors/command-error.ts";
import { isSystemError } from "../errors/describe-error.ts";
import { statIfExists, writeSmallFile } from "../fs/adaptive-io.ts";
import { FolderFsync } from "../fs/folder-fsync.ts";
import type { FsAttributes } from "../fs/fs-attributes.ts";
import { claimPartial, cleanUpPartials, isResumable, newPartialPath, type PartialFile } from "../fs/partial-files.ts";

/** What is being written. A second Ctrl-C ends this program at once, and must leave nothing of no use. */
const unfinished = new Set<string>();
process.on("exit", () => {
  for (const part of unfinished) if (!isResumable(part)) rmSync(part, { force: true });
});

/** What is known of bytes that are all of a file. */
export interface WriteOptions {
  readonly sha256: string;
  /** What is here of them already; the others follow from `start` on. */
  readonly resume?: { readonly part: PartialFile; readonly start: number } | undefined;
  /** Its own time and permissions; left out: those of a new file, or of the one that it replaces. */
  readonly attributes?: FsAttributes | undefined;
  /** So many bytes stay here after an interruption. */
  readonly onPartialKept: (sizeBytes: number) => void;
}

/**
 * Writes the files that one command retrieves. Two of their names may lead to one local file, by a link or because the
 * file system does not distinguish `A` and `a`: the second is refused, because it would replace the first.
 */
export class DownloadWriter {
  /** Device and inode of what was put there. */
  readonly #writtenInodes = new Set<string>();
  /** By folder: what interrupted commands have left there. */
  readonly #partials = new Map<string, Promise<string[]>>();
  readonly #pendingMkdirs = new Map<string, Promise<unknown>>();
  readonly #fsync = new FolderFsync();

  /** What an interrupted command has left of a file for `path`, where `existing` is now; the caller puts it there, or drops it. */
  async claimPartial(path: string, existing: Stats | undefined): Promise<PartialFile | undefined> {
    const targetPath = await resolveTarget(path, existing);
    return targetPath === undefined
      ? undefined
      : await claimPartial(dirname(targetPath), await this.#partialsIn(dirname(targetPath)), targetPath);
  }

  /** Replaces the bytes at `path` as a whole. They are durable once this resolves. */
  async write(path: string, bytes: Readable | Uint8Array, options?: WriteOptions): Promise<void> {
    const existing = await statIfExists(path);
    const targetPath = await resolveTarget(path, existing);
    // Write into a device or a pipe, instead of replacing it by a file.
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
      else await pipeline(bytes, createWriteStream(part, { ...streamOptions, ...from }));
      // Keep the permissions, also those that the umask takes from new files; some file systems have none.
      if (existing !== undefined || sourceMode !== undefined) await chmod(part, mode).catch(() => undefined);
      if (attributes !== undefined && !isSmall) await applyFsAttributes(part, { ...attributes, mode: undefined });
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

  /** Many files that come at once may need the same one. */
  async #makeFolder(folder: string): Promise<void> {
    const pending =
      this.#pendingMkdirs.get(folder) ?? makeFolders(folder, (created) => this.#fsync.markCreated(created));
    this.#pendingMkdirs.set(folder, pending);
    await pending.finally(() => this.#pendingMkdirs.delete(folder));
  }

  /** Removes what is of no more use, once in each folder, and answers the rest. */
  #partialsIn(folder: string): Promise<string[]> {
    const parts = this.#partials.get(folder) ?? cleanUpPartials(folder);
    this.#partials.set(folder, parts);
    return parts;
  }

  /** Whether one of the files lies at `path`. */
  has(path: string): boolean {
    return this.#writtenInodes.has(inodeAt(path)?.id ?? "");
  }

  /** Notes that a requested file is at `path` already. */
  markWritten(path: string): void {
    const { nlink, id } = inodeAt(path) ?? {};
    if (nlink === 1n && id !== undefined) this.#writtenInodes.add(id); // further links are places of their own
  }

  /** Renames without an `await` after the check, so that no other file can come between. */
  #commit(path: string, part: string): void {
    if (this.has(path))
      throw new CommandError(
        "conflict",
        `another of these files is at ${path} already`,
        "retrieve them one by one, each with an --output of its own",
      );
    renameSync(part, path);
    this.markWritten(path);
  }
}

/** Gives a file its time and permissions, as far as the file system has them. */
export async function applyFsAttributes(path: string, { modifiedMs, mode }: FsAttributes): Promise<void> {
  if (mode !== undefined) await chmod(path, Number.parseInt(mode, 8)).catch(() => undefined);
  if (modifiedMs !== undefined) await utimes(path, modifiedMs / 1000, modifiedMs / 1000).catch(() => undefined);
}

/** Where the file at `path` lies: a link stays one. Undefined for a device or a pipe. */
async function resolveTarget(path: string, existing: Stats | undefined): Promise<string | undefined> {
  if (existing === undefined) return path;
  return existing.isFile() ? await realpath(path) : undefined;
}

/** Whether the bytes stopped coming, and nothing was wrong with those that came. */
function isInterruption(error: unknown): boolean {
  if (error instanceof DepositoProblem) return error.status >= 500;
  return error instanceof NodesUnreachable || (error instanceof Error && error.name === "AbortError");
}

/**
 * Makes a folder with those above it, and answers the highest that was made. Node's own `recursive` never ends where the system
 * says ENOENT to a new folder, as below the `/home` of an automounter.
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
      if (!(await isFolder(folder))) throw error; // else another file needed it, too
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
