/**
 * Expands the path arguments of `deposito put` and `check` into local files with their names in the cluster. Also has
 * helpers that read and hash local files.
 */

import { createHash, hash } from "node:crypto";
import { createReadStream, existsSync, type Stats } from "node:fs";
import { glob } from "node:fs/promises";
import { basename, resolve } from "node:path";
import { addAbortSignal, type Readable } from "node:stream";
import { CommandError } from "../errors/command-error.ts";
import { AppPaths } from "../profile/app-paths.ts";
import type { Session } from "../session.ts";
import { readSmallFile } from "./adaptive-io.ts";
import { notUtf8Error, requireStat, skipOnError, type WalkOptions, walkFolder } from "./walk-folder.ts";

/** A file on this machine, and its name in the cluster. */
export interface LocalFile {
  readonly path: string;
  readonly name: string;
  /** Undefined for a stream that can be read only once, such as `<(…)`. */
  readonly sizeBytes: number | undefined;
}

/** The options that determine the files' names in the cluster. */
export interface NamingOptions {
  /** The full name; only valid for a single file. */
  readonly name?: string | undefined;
  /** Prepended to every name, without a separator. */
  readonly prefix?: string | undefined;
}

/** Options for finding files. Without `onSkipped`, a file that must be skipped throws an error. */
export type SearchOptions = Partial<WalkOptions>;

/**
 * Returns a command's search options: a skipped file is reported as a failure and the search continues; deposito's own
 * files are skipped with a note.
 */
export function searchOptionsFor(session: Session, { copyLinks }: Pick<WalkOptions, "copyLinks">): SearchOptions {
  const { output, signal } = session;
  return {
    copyLinks,
    signal,
    onSkipped: (error) => session.fail(error),
    appPaths: new AppPaths(process.env),
    onAppPath: (path) => output.note(output.texts.appPathSkipped(path)),
  };
}

/**
 * Returns the files for the given paths. A file is named by its base name; a file in a folder by the folder's name plus
 * its relative path. Expands glob patterns that the shell left unexpanded. `-` is standard input.
 * @throws {CommandError} `notFound` if a path does not exist; `usage` if two files would get the same name
 */
export async function findLocalFiles(
  paths: readonly string[],
  { name, prefix = "" }: NamingOptions,
  { copyLinks = false, signal, onSkipped = raise, appPaths, onAppPath }: SearchOptions = {},
): Promise<LocalFile[]> {
  if (paths.length > 1 && paths.includes("-"))
    throw new CommandError("usage", "standard input (-) cannot be combined with other paths: name it with --name");
  // The shell reuses the descriptor number of `<(…)`, so as a name it would let the next stream overwrite this one.
  const nameless = name === undefined ? paths.find((path) => path === "-" || /^\/dev\/fd\/\d+$/.test(path)) : undefined;
  if (nameless !== undefined)
    throw new CommandError(
      "usage",
      `${nameless === "-" ? "standard input" : nameless} has no name`,
      "give it one with --name",
    );
  if (paths[0] === "-") return [{ path: "-", name: `${prefix}${name}`, sizeBytes: undefined }];
  const files: LocalFile[] = [];
  // With `--name` there is one file, which must exist.
  const skip = skipOnError({ signal, onSkipped: name === undefined ? onSkipped : raise });
  for (const pattern of paths)
    for (const path of (await expand(pattern).catch(skip)) ?? []) {
      const stats = await requireStat(path).catch(skip);
      if (stats === undefined) continue;
      for await (const file of filesAt(path, stats, { copyLinks, signal, onSkipped, appPaths, onAppPath }))
        files.push({ ...file, name: prefix + file.name });
    }
  if (name === undefined) return requireUniqueNames(files);
  const [first] = files;
  if (first !== undefined && files.length === 1) return [{ ...first, name: prefix + name }];
  throw new CommandError("usage", `--name needs exactly one file, but found ${files.length}`, "use --prefix instead");
}

/** Yields the file at `path`, or all files below it if it is a folder. */
async function* filesAt(path: string, stats: Stats, options: WalkOptions): AsyncGenerator<LocalFile> {
  const baseName = basename(path);
  if (!stats.isDirectory()) return yield { path, name: baseName, sizeBytes: stats.isFile() ? stats.size : undefined };
  const namePrefix = baseName === "." || baseName === ".." ? "" : `${baseName}/`; // `.` means the contents of the folder
  for await (const { path: found, relativePath, sizeBytes } of walkFolder(path, options))
    yield { path: found, name: namePrefix + relativePath, sizeBytes };
}

function raise(error: unknown): never {
  throw error;
}

/** Refuses two files with the same name, because the second would overwrite the first. */
function requireUniqueNames(files: LocalFile[]): LocalFile[] {
  const paths = new Map<string, string>();
  for (const { path, name } of files) {
    const other = paths.get(name);
    if (other !== undefined && resolve(other) !== resolve(path))
      throw new CommandError(
        "usage",
        `${other} and ${path} would both be named ${name}`,
        "name them one at a time, with --name or --prefix",
      );
    paths.set(name, path);
  }
  return files;
}

export function isGlob(path: string): boolean {
  return /[*?[{]/.test(path);
}

/** Returns the matches of a glob pattern that the shell left unexpanded, or else the path itself. */
async function expand(path: string): Promise<readonly string[]> {
  const exists = existsSync(path);
  // Node replaces invalid UTF-8 in arguments with U+FFFD.
  if (!exists && path.includes("\ufffd")) throw notUtf8Error(path);
  if (exists || !isGlob(path)) return [path];
  const matches = (await Array.fromAsync(glob(path))).sort();
  if (matches.length === 0) throw new CommandError("notFound", `no local file matches ${path}`);
  return matches;
}

/**
 * Reads a small file in one call. Returns undefined for a large file, and for size 0, which special files also report.
 */
export async function readIfSmall(
  path: string,
  sizeBytes: number,
  signal: AbortSignal,
): Promise<Uint8Array | undefined> {
  return sizeBytes > 0 && sizeBytes <= chunkBytes ? await readSmallFile(path, signal) : undefined;
}

/** Returns the SHA-256 of a file in hex. Passing `sizeBytes` lets a small file be read in one call. */
export async function hashFile(path: string, signal: AbortSignal, sizeBytes = 0): Promise<string> {
  const bytes = await readIfSmall(path, sizeBytes, signal);
  if (bytes !== undefined) return hash("sha256", bytes);
  const sha256 = createHash("sha256");
  for await (const chunk of addAbortSignal(signal, openReadStream(path))) sha256.update(chunk as Buffer);
  return sha256.digest("hex");
}

/** Opens a path for reading; `-` is standard input. */
export function openReadStream(path: string): Readable {
  return path === "-" ? process.stdin : createReadStream(path, { highWaterMark: chunkBytes });
}

/** The read size: large enough for low overhead, small enough to keep memory use flat. */
export const chunkBytes = 256 * 1024;
