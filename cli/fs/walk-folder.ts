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
  /** The path below the folder, with `/` as separator. */
  readonly relativePath: string;
  /** The path with all links resolved. */
  readonly real: string;
  readonly sizeBytes: number;
  readonly modifiedMs: FsAttributes["modifiedMs"];
  readonly mode: FsAttributes["mode"];
  /** When anything about the file last changed (ctime). */
  readonly changedMs: number;
}

/** Whether a path below a folder is left out; that of a folder ends with `/`. */
export type IsExcluded = (relativePath: string) => boolean;

export interface WalkOptions {
  /** Links are followed wherever they lead; else only within the folder. */
  readonly copyLinks: boolean;
  /** Links are passed over. */
  readonly skipLinks?: boolean | undefined;
  /** What it matches is neither inspected nor entered. */
  readonly isExcluded?: IsExcluded | undefined;
  /** What interrupted downloads have left is not cleaned up. */
  readonly dryRun?: boolean | undefined;
  readonly signal: AbortSignal | undefined;
  /** Called with the reason for each entry that is left out. */
  readonly onSkipped: (error: unknown) => void;
  /** Called, after `onSkipped`, with the path of such an entry if it is a link. */
  readonly onLinkSkipped?: ((path: string) => void) | undefined;
  /** What is found there is left out, unless the folder itself lies there. */
  readonly appPaths?: AppPaths | undefined;
  /** Called with the path of each such place. */
  readonly onAppPath?: ((path: string) => void) | undefined;
}

/** A folder on the way down. */
interface WalkedFolder {
  readonly path: string;
  /** What the places of its files begin with. */
  readonly relativePath: string;
  /** The path with all links resolved. */
  readonly real: string;
  readonly above: WalkedFolder | undefined;
}

/**
 * All regular files below a folder, in the order of their names. Links are followed as by `cp -L`, except into a folder
 * that contains them. Sockets, pipes and devices are skipped.
 */
export async function* walkFolder(folder: string, options: WalkOptions): AsyncGenerator<TreeFile> {
  const root: WalkedFolder = { path: folder, relativePath: "", real: await realpath(folder), above: undefined };
  // Who names such a folder means it.
  const isExplicit =
    options.appPaths?.has(root.real) === true ||
    AppPaths.isClusterFolder(folder, await readdir(folder).catch(() => []));
  yield* filesIn(root, root, isExplicit ? { ...options, appPaths: undefined } : options);
}

/** After so many entries of a folder a Ctrl-C is heard. */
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

/** For a pattern of folders, a link counts as one unless it leads to a file. */
async function isSkipped(entry: Dirent<Buffer>, current: WalkedFolder, isExcluded: IsExcluded): Promise<boolean> {
  const name = entry.name.toString();
  const relativePath = current.relativePath + name;
  if (!entry.isSymbolicLink()) return isExcluded(entry.isDirectory() ? `${relativePath}/` : relativePath);
  return (
    isExcluded(relativePath) ||
    (isExcluded(`${relativePath}/`) && (await statIfExists(join(current.path, name)))?.isFile() !== true)
  );
}

/** Reports an entry that cannot be taken, and continues with the others. */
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

/** The facts of a path. @throws {CommandError} `notFound`, also for a broken link */
export async function requireStat(path: string): Promise<Stats> {
  try {
    return statSync(path); // to wait for a thread takes ten times as long
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ENOENT" || !(await lstat(path)).isSymbolicLink()) throw error;
    throw new CommandError("notFound", `${path} is a link to ${await readlink(path)}, which does not exist`);
  }
}

/** The file or folder of an entry, or undefined to skip it. @throws {CommandError} if it should be taken and cannot be */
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
    throw new CommandError("failed", `${path} leads out of ${root.path}`, "--copy-links takes what such links lead to");
  const relativePath = above.relativePath + name;
  if (stats.isFile())
    return { path, relativePath, real, sizeBytes: stats.size, changedMs: stats.ctimeMs, ...attributesFromStats(stats) };
  if (!stats.isDirectory()) return undefined;
  for (let current: WalkedFolder | undefined = above; current !== undefined; current = current.above)
    if (current.real === real)
      throw new CommandError("failed", `${path} leads back to ${current.path}, which it lies in`);
  return { path, relativePath: `${relativePath}/`, real, above };
}

/** The error for a name that is not UTF-8, which Node cannot open. */
export function notUtf8Error(path: string): CommandError {
  return new CommandError(
    "failed",
    `the name of ${path} is not UTF-8, as names in the cluster are`,
    "rename it, or deposit it alone: deposito put - --name NAME < FILE",
  );
}
