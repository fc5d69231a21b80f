import { isUtf8 } from "node:buffer";
import { type Dirent, type Stats, statSync } from "node:fs";
import { lstat, readdir, readlink, realpath } from "node:fs/promises";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { CommandError } from "./command-error.ts";
import { clearPart, isPart } from "./local-parts.ts";
import { type OwnFacts, ownFacts } from "./own-facts.ts";
import { isWithin, OwnPlaces } from "./own-places.ts";
import { lookAt } from "./quick-calls.ts";

/** A regular file below a folder. */
export interface TreeFile {
  readonly path: string;
  /** The path below the folder, with `/` as separator. */
  readonly place: string;
  /** The path with all links resolved. */
  readonly real: string;
  readonly sizeBytes: number;
  readonly modifiedMs: OwnFacts["modifiedMs"];
  readonly mode: OwnFacts["mode"];
  /** When anything about the file last changed (ctime). */
  readonly changedMs: number;
}

/** Whether a path below a folder is left out; that of a folder ends with `/`. */
export type IsExcluded = (place: string) => boolean;

export interface TreeOptions {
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
  readonly onLeftOut: (error: unknown) => void;
  /** Called, after `onLeftOut`, with the path of such an entry if it is a link. */
  readonly onLinkLeftOut?: ((path: string) => void) | undefined;
  /** What is found there is left out, unless the folder itself lies there. */
  readonly own?: OwnPlaces | undefined;
  /** Called with the path of each such place. */
  readonly onOwn?: ((path: string) => void) | undefined;
}

/** A folder on the way down. */
interface Level {
  readonly path: string;
  /** What the places of its files begin with. */
  readonly place: string;
  /** The path with all links resolved. */
  readonly real: string;
  readonly above: Level | undefined;
}

/**
 * All regular files below a folder, in the order of their names. Links are followed as by `cp -L`, except into a folder
 * that contains them. Sockets, pipes and devices are skipped.
 */
export async function* filesBelow(folder: string, options: TreeOptions): AsyncGenerator<TreeFile> {
  const root: Level = { path: folder, place: "", real: await realpath(folder), above: undefined };
  // Who names such a folder means it.
  const isMeant =
    options.own?.has(root.real) === true || OwnPlaces.isCluster(folder, await readdir(folder).catch(() => []));
  yield* filesIn(root, root, isMeant ? { ...options, own: undefined } : options);
}

/** After so many entries of a folder a Ctrl-C is heard. */
const signalsEvery = 1000;

async function* filesIn(level: Level, root: Level, options: TreeOptions): AsyncGenerator<TreeFile> {
  const { signal, own, onOwn } = options;
  const leaveOut = leavingOut(options);
  const entries = (await readdir(level.path, { withFileTypes: true, encoding: "buffer" }).catch(leaveOut)) ?? [];
  const names = entries.map(({ name }) => name.toString());
  if (own !== undefined && (own.has(level.real) || OwnPlaces.isCluster(level.path, names))) return onOwn?.(level.path);
  for (const [at, entry] of entries.sort((one, other) => Buffer.compare(one.name, other.name)).entries()) {
    if (at % signalsEvery === 0) await setImmediate();
    signal?.throwIfAborted();
    if (options.isExcluded !== undefined && (await isSkipped(entry, level, options.isExcluded))) continue;
    if (isPart(entry.name.toString())) {
      if (options.dryRun !== true) await clearPart(level.path, entry.name.toString());
      continue;
    }
    if (options.skipLinks === true && entry.isSymbolicLink()) continue;
    const found = await look(entry, level, root, options.copyLinks).catch((error: unknown) => {
      leaveOut(error);
      if (entry.isSymbolicLink()) options.onLinkLeftOut?.(join(level.path, entry.name.toString()));
      return undefined;
    });
    if (found === undefined) continue;
    if ("above" in found) yield* filesIn(found, root, options);
    else if (own?.has(found.real) === true) onOwn?.(found.path);
    else yield found;
  }
}

/** For a pattern of folders, a link counts as one unless it leads to a file. */
async function isSkipped(entry: Dirent<Buffer>, level: Level, isExcluded: IsExcluded): Promise<boolean> {
  const name = entry.name.toString();
  const place = level.place + name;
  if (!entry.isSymbolicLink()) return isExcluded(entry.isDirectory() ? `${place}/` : place);
  return isExcluded(place) || (isExcluded(`${place}/`) && (await lookAt(join(level.path, name)))?.isFile() !== true);
}

/** Reports an entry that cannot be taken, and continues with the others. */
export function leavingOut({
  signal,
  onLeftOut,
}: Pick<TreeOptions, "signal" | "onLeftOut">): (error: unknown) => undefined {
  return (error) => {
    signal?.throwIfAborted();
    onLeftOut(error);
    return undefined;
  };
}

/** The facts of a path. @throws {CommandError} `notFound`, also for a broken link */
export async function factsOf(path: string): Promise<Stats> {
  try {
    return statSync(path); // to wait for a thread takes ten times as long
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ENOENT" || !(await lstat(path)).isSymbolicLink()) throw error;
    throw new CommandError("notFound", `${path} is a link to ${await readlink(path)}, which does not exist`);
  }
}

/** The file or folder of an entry, or undefined to skip it. @throws {CommandError} if it should be taken and cannot be */
async function look(
  entry: Dirent<Buffer>,
  above: Level,
  root: Level,
  copyLinks: boolean,
): Promise<TreeFile | Level | undefined> {
  const name = entry.name.toString();
  const joined = join(above.path, name);
  const path = joined === "-" ? "./-" : joined; // `-` alone is standard input
  if (!isUtf8(entry.name)) throw notUtf8(path);
  const facts = await factsOf(path);
  const real = entry.isSymbolicLink() ? await realpath(path) : join(above.real, name);
  if (!copyLinks && !isWithin(root.real, real))
    throw new CommandError("failed", `${path} leads out of ${root.path}`, "--copy-links takes what such links lead to");
  const place = above.place + name;
  if (facts.isFile()) return { path, place, real, sizeBytes: facts.size, changedMs: facts.ctimeMs, ...ownFacts(facts) };
  if (!facts.isDirectory()) return undefined;
  for (let level: Level | undefined = above; level !== undefined; level = level.above)
    if (level.real === real) throw new CommandError("failed", `${path} leads back to ${level.path}, which it lies in`);
  return { path, place: `${place}/`, real, above };
}

/** The error for a name that is not UTF-8, which Node cannot open. */
export function notUtf8(path: string): CommandError {
  return new CommandError(
    "failed",
    `the name of ${path} is not UTF-8, as names in the cluster are`,
    "rename it, or deposit it alone: deposito put - --name NAME < FILE",
  );
}
