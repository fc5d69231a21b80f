/**
 * Arranges directories that have buckets, but no `.minio.sys`. MinIO serves them as new disks, in the order in which they
 * are named. It returns wrong bytes if that is not the order in which they were written, so this checks it.
 */

import { shellQuote } from "../../../client/display/shell-quote.ts";
import { minioBucketName } from "../../server/directory/minio-state.ts";
import { refusal } from "../../server/refusal.ts";
import { asUnreadable, listFolder, readBytes } from "./files.ts";
import { type ErasureSet, isReadable } from "./quorum.ts";
import { childOf, type Folder, topOf, walk } from "./walk.ts";
import { decodeXlMeta, type Layout } from "./xl-meta.ts";

const maxSampledKeys = 100;

/** Undefined if no directory has an object. @throws {DepositoError} a refusal */
export async function arrangeBareDisks(directories: readonly string[]): Promise<ErasureSet[] | undefined> {
  const buckets = new Set<string>();
  const disks: (string | undefined)[] = [];
  for (const directory of directories) {
    const names = await bucketsOf(directory).catch(asUnreadable);
    for (const name of Array.isArray(names) ? names : []) buckets.add(name);
    disks.push(Array.isArray(names) && names.length > 0 ? directory : undefined);
  }
  const present = disks.filter((disk) => disk !== undefined);
  const [sample] = await sampleLayouts(present, buckets, 1);
  const size = sample?.find((layout) => layout !== undefined)?.distribution.length;
  if (size === undefined) return undefined;
  const names = present.map(shellQuote).join(", ");
  if (size === 1 && present.length === 1) return [present];
  if (size === 1) throw refusal(`${names} hold the buckets of different MinIOs. Import each with a server of its own.`);
  const misfit = refusal(
    `The objects in ${names} are spread over sets of ${size} disks, and no .minio.sys says which disk is which. ` +
      "Name exactly MinIO's directories, in the order that MinIO had. Name an empty one for a disk that is gone.",
  );
  if (disks.length % size !== 0) throw misfit;
  const sets = Array.from({ length: disks.length / size }, (_, index) => disks.slice(index * size, (index + 1) * size));
  for (const set of sets) {
    const samples = await sampleLayouts(set, buckets, maxSampledKeys);
    // One key is proof enough. Others may not fit, because a copy onto the same key renumbers its shards.
    if (!isReadable(set) || (samples.length > 0 && !samples.some(isInOrder))) throw misfit;
  }
  return sets;
}

/** The names of the folders that MinIO takes for buckets. @throws {UnreadableError} */
async function bucketsOf(directory: string): Promise<string[]> {
  const entries = await Array.fromAsync(listFolder(`${directory}/.`));
  const folders = entries.filter((entry) => entry.isDirectory()).map(({ name }) => name.toString());
  return folders.filter((name) => minioBucketName.test(name));
}

function isInOrder(layouts: readonly (Layout | undefined)[]): boolean {
  const fits = (layout: Layout | undefined, disk: number) => layout?.distribution[disk] === layout?.shardNumber;
  return layouts.every(fits) && 2 * layouts.filter(Boolean).length >= layouts.length;
}

/** For the first keys with bytes, each disk's layout of the newest such version. The import reports any damage later. */
async function sampleLayouts(
  set: ErasureSet,
  buckets: ReadonlySet<string>,
  count: number,
): Promise<(Layout | undefined)[][]> {
  const layoutOn = async (disk: string | undefined, { path }: Folder): Promise<Layout | undefined> => {
    const file = disk === undefined ? undefined : await readBytes(`${disk}/${path}/xl.meta`);
    return file && decodeXlMeta(file).find(({ layout }) => layout !== undefined)?.layout;
  };
  const ignore = (error: unknown) => void asUnreadable(error);
  const read = (folder: Folder) => Promise.all(set.map((disk) => layoutOn(disk, folder).catch(ignore)));
  const samples: (Layout | undefined)[][] = [];
  for (const bucket of buckets) {
    const root = await childOf(topOf([set]), bucket).catch(ignore);
    for await (const layouts of root === undefined ? [] : walk(root, read, () => undefined))
      if (layouts.some(Boolean) && samples.push(layouts) === count) return samples;
  }
  return samples;
}
