/**
 * Walks a local folder recursively and yields its regular files, for `deposito put`, `check` and `sync`. Handles
 * symbolic links and excludes, and skips deposito's own files.
 */

import { isUtf8 } from "node:buffer";
import { type Dirent, type Stats, statSync } from "node:fs";
import { lstat, readdir, readlink, realpath } from "node:fs/promises";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { CommandError } from "../errors/command-error.ts";
import { AppPaths, isWithin } from "../profile/app-paths.ts";
import { statIfExists } from "./adaptive-io.ts";
import { attributesFromStats, type FsAttributes } from "./fs-attributes.ts";
import { isPartialName, removeIfAbandoned } from "./partial-files.ts";

/** A regular file below a folder. */
export interface TreeFile {
  readonly path: string;
  /** The path relative to the folder, with `/` as separator. */
  readonly relativePath: string;
  /** The path with all links resolved. */
  readonly real: string;
  readonly sizeBytes: number;
  readonly modifiedMs: FsAttributes["modifiedMs"];
  readonly mode: FsAttributes["mode"];
  /** The time of the last change to the file or its metadata (ctime). */
  readonly changedMs: number;
}

/** Whether a relative path is excluded. The path of a folder ends with `/`. */
export type IsExcluded = (relativePath: string) => boolean;

export interface WalkOptions {
  /** Follow all symbolic links. If false, only links that stay inside the folder are followed. */
  readonly copyLinks: boolean;
  /** Ignore symbolic links. */
  readonly skipLinks?: boolean | undefined;
  /** Matching entries are neither inspected nor entered. */
  readonly isExcluded?: IsExcluded | undefined;
  /** Do not delete the partial files of interrupted downloads. */
  readonly dryRun?: boolean | undefined;
  readonly signal: AbortSignal | undefined;
  /** Called with the error for each entry that is skipped. */
  readonly onSkipped: (error: unknown) => void;
  /** Called after `onSkipped` if the skipped entry is a symbolic link. */
  readonly onLinkSkipped?: ((path: string) => void) | undefined;
  /** deposito's own files and folders. They are skipped, unless the walk starts inside one of them. */
  readonly appPaths?: AppPaths | undefined;
  /** Called with each path that is skipped because of `appPaths`. */
  readonly onAppPath?: ((path: string) => void) | undefined;
}

/** A folder on the current path of the walk. */
interface WalkedFolder {
  readonly path: string;
  /** The prefix of its files' relative paths. */
  readonly relativePath: string;
  /** The path with all links resolved. */
  readonly real: string;
  readonly above: WalkedFolder | undefined;
}

/**
 * Yields all regular files below a folder in name order. Follows symbolic links like `cp -L`, except links to one of
 * their own ancestors. Skips sockets, pipes and devices.
 */
export async function* walkFolder(folder: string, options: WalkOptions): AsyncGenerator<TreeFile> {
  const root: WalkedFolder = { path: folder, relativePath: "", real: await realpath(folder), above: undefined };
  // A user who explicitly names one of deposito's own folders wants its files.
  const isExplicit =
    options.appPaths?.has(root.real) === true ||
    AppPaths.isClusterFolder(folder, await readdir(folder).catch(() => []));
  yield* filesIn(root, root, isExplicit ? { ...options, appPaths: undefined } : options);
}

/** Yield to the event loop after this many entries, so that Ctrl-C is handled. */
const entriesPerYield = 1000;

async function* filesIn(current: WalkedFolder, root: WalkedFolder, options: WalkOptions): AsyncGenerator<TreeFile> {
  const { signal, appPaths, onAppPath } = options;
  const skip = skipOnError(options);
  const entries = (await readdir(current.path, { withFileTypes: true, encoding: "buffer" }).catch(skip)) ?? [];
  const names = entries.map(({ name }) => name.toString());
  if (appPaths !== undefined && (appPaths.has(current.real) || AppPaths.isClusterFolder(current.path, names)))
    return onAppPath?.(current.path);
  for (const [index, entry] of entries.sort((one, other) => Buffer.compare(one.name, other.name)).entries()) {
    if (index % entriesPerYield === 0) await setImmediate();
    signal?.throwIfAborted();
    if (options.isExcluded !== undefined && (await isSkipped(entry, current, options.isExcluded))) continue;
    if (isPartialName(entry.name.toString())) {
      if (options.dryRun !== true) await removeIfAbandoned(current.path, entry.name.toString());
      continue;
    }
    if (options.skipLinks === true && entry.isSymbolicLink()) continue;
    const found = await inspectEntry(entry, current, root, options.copyLinks).catch((error: unknown) => {
      skip(error);
      if (entry.isSymbolicLink()) options.onLinkSkipped?.(join(current.path, entry.name.toString()));
      return undefined;
    });
    if (found === undefined) continue;
    if ("above" in found) yield* filesIn(found, root, options);
    else if (appPaths?.has(found.real) === true) onAppPath?.(found.path);
    else yield found;
  }
}

/** For patterns that match only folders, a symbolic link counts as a folder unless it points to a file. */
async function isSkipped(entry: Dirent<Buffer>, current: WalkedFolder, isExcluded: IsExcluded): Promise<boolean> {
  const name = entry.name.toString();
  const relativePath = current.relativePath + name;
  if (!entry.isSymbolicLink()) return isExcluded(entry.isDirectory() ? `${relativePath}/` : relativePath);
  return (
    isExcluded(relativePath) ||
    (isExcluded(`${relativePath}/`) && (await statIfExists(join(current.path, name)))?.isFile() !== true)
  );
}

/** Returns an error handler that reports a skipped entry and lets the walk continue. */
export function skipOnError({
  signal,
  onSkipped,
}: Pick<WalkOptions, "signal" | "onSkipped">): (error: unknown) => undefined {
  return (error) => {
    signal?.throwIfAborted();
    onSkipped(error);
    return undefined;
  };
}

/** Returns the stats of a path. @throws {CommandError} `notFound` for a broken link; ENOENT for a missing path */
export async function requireStat(path: string): Promise<Stats> {
  try {
    return statSync(path); // the thread pool would take ten times as long
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ENOENT" || !(await lstat(path)).isSymbolicLink()) throw error;
    throw new CommandError("notFound", `${path} is a link to ${await readlink(path)}, which does not exist`);
  }
}

/**
 * Returns the file or folder for an entry, or undefined for a special file.
 * @throws {CommandError} if the entry should be included but cannot be
 */
async function inspectEntry(
  entry: Dirent<Buffer>,
  above: WalkedFolder,
  root: WalkedFolder,
  copyLinks: boolean,
): Promise<TreeFile | WalkedFolder | undefined> {
  const name = entry.name.toString();
  const joined = join(above.path, name);
  const path = joined === "-" ? "./-" : joined; // `-` alone is standard input
  if (!isUtf8(entry.name)) throw notUtf8Error(path);
  const stats = await requireStat(path);
  const real = entry.isSymbolicLink() ? await realpath(path) : join(above.real, name);
  if (!copyLinks && !isWithin(root.real, real))
    throw new CommandError("failed", `${path} points outside ${root.path}`, "use --copy-links to follow such links");
  const relativePath = above.relativePath + name;
  if (stats.isFile())
    return { path, relativePath, real, sizeBytes: stats.size, changedMs: stats.ctimeMs, ...attributesFromStats(stats) };
  if (!stats.isDirectory()) return undefined;
  for (let current: WalkedFolder | undefined = above; current !== undefined; current = current.above)
    if (current.real === real)
      throw new CommandError("failed", `${path} is a link loop: it points to its ancestor ${current.path}`);
  return { path, relativePath: `${relativePath}/`, real, above };
}

/** The error for a name that is not UTF-8, which Node cannot open. */
export function notUtf8Error(path: string): CommandError {
  return new CommandError(
    "failed",
    `the name of ${path} is not valid UTF-8, which the cluster requires`,
    "rename it, or deposit it alone: deposito put - --name NAME < FILE",
  );
}
