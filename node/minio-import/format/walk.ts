/** Walks a tree of folders that is spread over several disks, many folders at a time and in bounded memory. */

import { type ReportProblem, UnreadableError } from "../problems.ts";
import { asUnreadable, type FolderEntry, linkError, listFolder, nameOf, statOf } from "./files.ts";

export interface Folder {
  /** From a disk's directory, so it starts with the bucket. */
  readonly path: string;
  /** The disks that have this folder. */
  readonly disks: readonly string[];
}

/** The entries of a folder on one disk that are still to be visited. */
interface Listing {
  readonly folder: Folder;
  readonly disk: string;
  readonly entries: Iterator<FolderEntry> | AsyncIterator<FolderEntry>;
}

interface Visit<Result> {
  readonly result?: Result | undefined;
  readonly listings: readonly Listing[];
}

const concurrentVisits = 32;

/** Undefined if no disk has such a folder. A symbolic link is not a folder. `known` is a disk that has it. */
export async function childOf(parent: Folder, name: string, known?: string): Promise<Folder | undefined> {
  const path = parent.path === "" ? name : `${parent.path}/${name}`;
  const disks: string[] = [];
  for (const disk of parent.disks) {
    const stats = disk === known ? undefined : await statOf(`${disk}/${path}`);
    if (stats?.isSymbolicLink() && known === undefined) throw linkError(`${disk}/${path}`);
    if (disk !== known && !stats?.isDirectory()) continue;
    // The first disk that has a folder visits it, so no set of the visited names is needed.
    if (known !== undefined && disks.length === 0 && disk !== known) return undefined;
    disks.push(disk);
  }
  return disks.length === 0 ? undefined : { path, disks };
}

/** Yields what `read` finds in each folder below `root`, and reports the folders that cannot be read. */
export async function* walk<Result>(
  root: Folder,
  read: (folder: Folder) => Promise<Result | undefined>,
  report: ReportProblem,
): AsyncGenerator<Result> {
  const reporter = (subject: string) => (error: unknown) => {
    const { kind, message } = asUnreadable(error);
    report({ kind, subject, reason: message });
    return undefined;
  };
  const list = (folder: Folder): Listing[] =>
    folder.disks.flatMap((disk): Listing[] => {
      try {
        const all = listFolder(`${disk}/${folder.path}`);
        if (!Array.isArray(all)) return [{ folder, disk, entries: all }];
        return all.every((entry) => entry.isFile()) ? [] : [{ folder, disk, entries: all.values() }];
      } catch (error) {
        return reporter(folder.path)(error) ?? [];
      }
    });
  const visit = async ({ folder: parent, disk }: Listing, entry: FolderEntry): Promise<Visit<Result>> => {
    const path = `${parent.path}/${entry.name.toString()}`;
    const folder = await enter(parent, disk, entry).catch(reporter(path));
    if (folder === undefined) return { listings: [] };
    return { result: await read(folder).catch(reporter(path)), listings: list(folder) };
  };

  // Depth first, so that few listings are open.
  const open = list(root);
  const visits: Promise<Visit<Result>>[] = [];
  try {
    while (open.length > 0 || visits.length > 0) {
      const listing = visits.length < concurrentVisits ? open.at(-1) : undefined;
      if (listing === undefined) {
        const { result, listings } = await (visits.shift() as Promise<Visit<Result>>);
        open.push(...listings);
        if (result !== undefined) yield result;
        continue;
      }
      const next = await Promise.resolve(listing.entries.next()).catch(reporter(listing.folder.path));
      if (next === undefined || next.done) open.pop();
      else if (!next.value.isFile()) {
        const started = visit(listing, next.value);
        // A failure is thrown when the visit has its turn.
        started.catch(() => undefined);
        visits.push(started);
      }
    }
  } finally {
    await Promise.allSettled([...visits, ...open.map(async ({ entries }) => entries.return?.())]);
  }
}

async function enter(parent: Folder, disk: string, entry: FolderEntry): Promise<Folder | undefined> {
  if (entry.isSymbolicLink()) throw linkError(`${disk}/${parent.path}/${entry.name.toString()}`);
  const name = nameOf(entry);
  if (name === undefined) throw new UnreadableError("unsupported", "the folder's name is not UTF-8");
  return entry.isDirectory() ? childOf(parent, name, disk) : undefined;
}
