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

/** The options that decide the names. */
export interface NamingOptions {
  /** The whole name, for a single file. */
  readonly name?: string | undefined;
  /** Put in front of every name, without a separator. */
  readonly prefix?: string | undefined;
}

/** How files are searched. Without `onSkipped`, a file that cannot be taken is an error. */
export type SearchOptions = Partial<WalkOptions>;

/** How a command searches: what cannot be taken is a failure among others, and what is this program's own is only named. */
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
 * The files for the given paths: a file has its own name, those of a folder have the folder's name and their path in
 * it. Patterns that the shell has not expanded are expanded here. `-` is standard input.
 * @throws {CommandError} `notFound` for a path that leads nowhere; `usage` where two files would have one name
 */
export async function findLocalFiles(
  paths: readonly string[],
  { name, prefix = "" }: NamingOptions,
  { copyLinks = false, signal, onSkipped = raise, appPaths, onAppPath }: SearchOptions = {},
): Promise<LocalFile[]> {
  if (paths.length > 1 && paths.includes("-")) throw new CommandError("usage", "standard input (-) is taken by itself");
  // The shell names `<(…)` by a number, which it uses again: the next stream would replace this one.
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
  throw new CommandError("usage", `--name is for one file, and these are ${files.length}`, "use --prefix instead");
}

/** A file by its own name, or those of a folder by its name and their place in it. */
async function* filesAt(path: string, stats: Stats, options: WalkOptions): AsyncGenerator<LocalFile> {
  const baseName = basename(path);
  if (!stats.isDirectory()) return yield { path, name: baseName, sizeBytes: stats.isFile() ? stats.size : undefined };
  const namePrefix = baseName === "." || baseName === ".." ? "" : `${baseName}/`; // what is meant by `.` is what lies in it
  for await (const { path: found, relativePath, sizeBytes } of walkFolder(path, options))
    yield { path: found, name: namePrefix + relativePath, sizeBytes };
}

function raise(error: unknown): never {
  throw error;
}

/** Refuses two files with one name, because the second would replace the first. */
function requireUniqueNames(files: LocalFile[]): LocalFile[] {
  const paths = new Map<string, string>();
  for (const { path, name } of files) {
    const other = paths.get(name);
    if (other !== undefined && resolve(other) !== resolve(path))
      throw new CommandError(
        "usage",
        `${other} and ${path} would both be ${name}`,
        "name them one by one, with --name or --prefix",
      );
    paths.set(name, path);
  }
  return files;
}

/** The files of a pattern that the shell has not expanded, or the path itself. */
async function expand(path: string): Promise<readonly string[]> {
  const exists = existsSync(path);
  // Node replaces bytes that are not UTF-8 by this character.
  if (!exists && path.includes("\ufffd")) throw notUtf8Error(path);
  if (exists || !/[*?[{]/.test(path)) return [path];
  const matches = (await Array.fromAsync(glob(path))).sort();
  if (matches.length === 0) throw new CommandError("notFound", `nothing here matches ${path}`);
  return matches;
}

/** All bytes of a small file, of which there may be many; undefined for a large one, and where the size says nothing. */
export async function readIfSmall(
  path: string,
  sizeBytes: number,
  signal: AbortSignal,
): Promise<Uint8Array | undefined> {
  return sizeBytes > 0 && sizeBytes <= chunkBytes ? await readSmallFile(path, signal) : undefined;
}

/** The sha256 of a file's bytes, in hex. `sizeBytes`, where it is known, has a small file read at once. */
export async function hashFile(path: string, signal: AbortSignal, sizeBytes = 0): Promise<string> {
  const bytes = await readIfSmall(path, sizeBytes, signal);
  if (bytes !== undefined) return hash("sha256", bytes);
  const sha256 = createHash("sha256");
  for await (const chunk of addAbortSignal(signal, openReadStream(path))) sha256.update(chunk as Buffer);
  return sha256.digest("hex");
}

/** The bytes at a path as a stream; `-` is standard input. */
export function openReadStream(path: string): Readable {
  return path === "-" ? process.stdin : createReadStream(path, { highWaterMark: chunkBytes });
}

/** Large enough that reading costs little, small enough that memory stays flat. */
export const chunkBytes = 256 * 1024;
