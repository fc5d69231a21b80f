/**
 * Finds and deletes MinIO's files. A file is deleted only if it has one of MinIO's names, because MinIO takes any folder
 * for a bucket, also one with certificates or another program's data.
 *
 *   plan on every disk ─► format.json renamed on every disk ─► buckets ─► .minio.sys, the plan last
 *
 * From the rename on, the server ignores MinIO's files. They can no longer be compared, so the plan names the buckets
 * for a command that finishes the removal.
 */

import * as fs from "node:fs";
import { dirname, join } from "node:path";
import { z } from "zod";
import { shellQuote } from "../../../client/display/shell-quote.ts";
import { readJsonFile } from "../../config/settings-file.ts";
import { hasBareBuckets, minioFolder as system } from "../../server/directory/minio-state.ts";
import { refusal } from "../../server/refusal.ts";
import { syncFolder } from "../../storage/system/atomic-file.ts";

const format = join(system, "format.json");
const renamedFormat = `${format}.removed`;
const plan = join(system, "deposito-removal.json");
const planSchema = z.array(z.string().regex(/^[^./][^/]*$/));

const partFile = /\/[0-9a-f-]{36}\/part\.\d+$/;
const otherFile = /\/.+\/xl\.meta(?:\.bkp)?$|^\.minio\.sys\/(?:buckets|multipart|tmp|tmp-old)\//s;

interface Entry {
  /** Relative to the disk. */
  readonly path: string;
  /** A `link` is a symbolic link or another file system, which is never entered. */
  readonly type: "minio" | "foreign" | "link" | "folder";
}

/** Yields `path` and all below it, each folder after its contents. */
function* walk(disk: string, path: string, device = fs.statSync(disk).dev): Generator<Entry> {
  const stats = fs.lstatSync(join(disk, path), { throwIfNoEntry: false });
  if (stats === undefined) return;
  if (isLink(stats, device)) return yield { path, type: "link" };
  if (!stats.isDirectory())
    return yield { path, type: partFile.test(path) || otherFile.test(path) ? "minio" : "foreign" };
  using folder = fs.opendirSync(join(disk, path));
  for (let entry = folder.readSync(); entry !== null; entry = folder.readSync())
    yield* walk(disk, join(path, entry.name), device);
  yield { path, type: "folder" };
}

/** Only a folder's device counts, because a file on overlayfs shows that of its layer. */
function isLink(stats: fs.Stats, device: number): boolean {
  return stats.isSymbolicLink() || (stats.isDirectory() && stats.dev !== device);
}

/** Yields the files in a bucket's folder that belong to no object. The reader reports links itself. */
export function* uncomparedFiles(disk: string, bucket: string): Generator<string> {
  if (!walk(disk, bucket).some(({ type }) => type === "minio")) return;
  for (const { path, type } of walk(disk, bucket)) {
    const full = join(disk, path);
    if (type === "foreign") yield `${full}: not a file of MinIO, so it was not imported; it stays`;
    if (type === "minio" && partFile.test(path) && !fs.existsSync(join(full, "../../xl.meta")))
      yield `${full}: a part of an object without metadata`;
  }
}

/** The directories that are MinIO's disks, or were until a removal began. @throws {DepositoError} `config-invalid` */
export async function findMinioDisks(directories: readonly string[]): Promise<readonly string[]> {
  // Beside formatted disks, the import does not read one that has lost its format, so it is not compared either.
  const isFormatted = directories.some((directory) => has(directory, format) || has(directory, renamedFormat));
  const disks: string[] = [];
  for (const directory of directories)
    if (has(directory, format) || has(directory, plan) || (!isFormatted && (await hasBareBuckets(directory))))
      disks.push(directory);
  const linked = disks.find(
    (disk) => has(disk, system) && isLink(fs.lstatSync(join(disk, system)), fs.statSync(disk).dev),
  );
  if (linked === undefined) return disks;
  throw refusal(`${join(linked, system)} is a symbolic link or a mount point. Nothing was deleted. Move it into place`);
}

/**
 * The buckets of a removal that was interrupted; undefined if none was, or if MinIO has formatted a disk since.
 * @throws {DepositoError} `config-invalid` if it was interrupted between two disks, because MinIO runs on the others.
 */
export function interruptedRemoval(disks: readonly string[]): readonly string[] | undefined {
  if (disks.some((disk) => has(disk, format) && has(disk, renamedFormat))) return undefined;
  const begun = disks.filter((disk) => !has(disk, format));
  const planned = begun.find((disk) => has(disk, plan));
  if (planned === undefined) return undefined;
  if (begun.length === disks.length) return planSchema.parse(readJsonFile(join(planned, plan)));
  const moves = begun.map((disk) => `mv ${shellQuote(join(disk, renamedFormat))} ${shellQuote(join(disk, format))}`);
  throw refusal(`an earlier removal stopped before it deleted anything. Run ${moves.join("; ")}, and try again`);
}

export async function beginRemoval(disks: readonly string[], buckets: readonly string[]): Promise<void> {
  for (const disk of disks) {
    fs.mkdirSync(join(disk, system), { recursive: true });
    fs.rmSync(join(disk, plan), { force: true });
    fs.writeFileSync(join(disk, plan), JSON.stringify(buckets), { flag: "wx", flush: true });
    for (const folder of [join(disk, system), disk]) await syncFolder(folder);
  }
}

/** Follows `beginRemoval`. Returns whether nothing is left that may be MinIO's. */
export async function finishRemoval(
  disks: readonly string[],
  buckets: readonly string[],
  events: { readonly onDeleted: () => void; readonly onKept: (path: string) => void },
): Promise<boolean> {
  for (const disk of disks) {
    if (has(disk, format)) fs.renameSync(join(disk, format), join(disk, renamedFormat));
    await syncFolder(has(disk, system) ? join(disk, system) : disk);
  }
  let isComplete = true;
  for (const top of [...buckets, system])
    for (const disk of disks) {
      // Some file systems skip entries of a folder that changes while it is read.
      while (deleteFiles(disk, top, events.onDeleted));
      let isEmpty = true;
      for (const { path, type } of walk(disk, top)) {
        if (type === "folder" || path === plan || path === renamedFormat) continue;
        if (isEmpty || type === "link") events.onKept(join(disk, type === "link" ? path : top));
        isComplete &&= type !== "link";
        isEmpty = false;
      }
      // Beside other files, an empty folder may be another program's.
      if (isEmpty) for (const { path, type } of walk(disk, top)) if (type === "folder") removeEmpty(disk, path);
      await syncFolder(disk);
    }
  for (const disk of disks) {
    for (const path of [renamedFormat, plan]) fs.rmSync(join(disk, path), { force: true });
    removeEmpty(disk, system);
  }
  return isComplete;
}

/** Returns whether it deleted any. */
function deleteFiles(disk: string, top: string, onDeleted: () => void): boolean {
  let hasDeleted = false;
  for (const { path, type } of walk(disk, top)) {
    if (type !== "minio") continue;
    fs.unlinkSync(join(disk, path));
    for (let folder = dirname(path); folder !== top && removeEmpty(disk, folder);) folder = dirname(folder);
    hasDeleted = true;
    onDeleted();
  }
  return hasDeleted;
}

function removeEmpty(disk: string, folder: string): boolean {
  try {
    fs.rmdirSync(join(disk, folder));
    return true;
  } catch (error) {
    // EBUSY: a folder of the same file system is mounted there.
    if (/^(?:ENOTEMPTY|EEXIST|ENOENT|EBUSY)$/.test((error as NodeJS.ErrnoException).code ?? "")) return false;
    throw error;
  }
}

/** Unlike `existsSync`, does not take a file that cannot be reached for a missing one. */
function has(disk: string, path: string): boolean {
  return fs.lstatSync(join(disk, path), { throwIfNoEntry: false }) !== undefined;
}
