/** Finds out whether a server's directory needs `minio-import/`, with a few system calls and without loading it. */

import type { Dirent } from "node:fs";
import { lstat, opendir } from "node:fs/promises";
import { join } from "node:path";
import { shellQuote } from "../../../client/display/shell-quote.ts";
import { refusal } from "../refusal.ts";
import type { ServerManifest } from "./server-directory.ts";

export const minioFolder = ".minio.sys";
/** MinIO ignores other folders, such as `lost+found` and `.deposito`. */
export const minioBucketName = /^(?!minio$)[a-z\d][\w.:-]{1,61}[a-z\d]$/i;

/** Ends the search for an object in a large folder of other files. */
const maxSearchedEntries = 10_000;

/** `unimported`: the server must not serve. `touched`: MinIO has run since the import, and may have written. */
export type MinioState = "unimported" | "touched" | undefined;

export async function minioStateOf(
  root: string,
  manifest: ServerManifest | undefined,
  hasMinioFiles: boolean,
): Promise<MinioState> {
  const record = manifest?.minioImport;
  // Read first, because it fails on a dying disk, which must not take replicas.
  const stamp = await minioStamp(root);
  if (record === undefined) return hasMinioFiles ? "unimported" : undefined;
  if (!record.isFinished) return "unimported";
  return stamp === undefined || stamp === record.stamp ? undefined : "touched";
}

/**
 * A text that changes whenever MinIO starts or writes, because it replaces `tmp/` at each start and moves every file
 * through it. Undefined if the directory is not one of MinIO's disks.
 */
export async function minioStamp(root: string): Promise<string | undefined> {
  const paths = ["format.json", "", "tmp", "tmp/.trash"];
  const times = await Promise.all(paths.map((path) => modifiedAtNs(root, path)));
  return times[0] === undefined ? undefined : times.join(" ");
}

/** In a store that no import has founded, folders without `.minio.sys` are stray files, whatever they hold. */
export async function findsMinioFiles(root: string, manifest: ServerManifest | undefined): Promise<boolean> {
  if (await hasMinioEntry(root)) return true;
  return (manifest === undefined || manifest.minioImport !== undefined) && (await hasBareBuckets(root));
}

/**
 * Whether a folder of the directory is a bucket with an object. Not so if the directory is one level off: if it is a
 * bucket itself, or has MinIO's directory inside.
 */
export async function hasBareBuckets(root: string): Promise<boolean> {
  let isFound = false;
  for await (const bucket of entriesIn(root)) {
    if (!bucket.isDirectory() || !minioBucketName.test(bucket.name)) continue;
    const found = await findMinioFile(join(root, bucket.name), { entries: maxSearchedEntries });
    if (found?.endsWith(minioFolder) || found === join(root, bucket.name, "xl.meta")) return false;
    isFound ||= found !== undefined;
  }
  return isFound;
}

/** The path of the first `.minio.sys` or `xl.meta` in the folder or below. */
async function findMinioFile(folder: string, budget: { entries: number }): Promise<string | undefined> {
  for (const path of [join(folder, minioFolder), join(folder, "xl.meta")])
    if (await lstat(path).then(Boolean, () => false)) return path;
  for await (const entry of entriesIn(folder)) {
    if (--budget.entries < 0) break;
    const found = entry.isDirectory() ? await findMinioFile(join(folder, entry.name), budget) : undefined;
    if (found !== undefined) return found;
  }
  return undefined;
}

/** A folder that cannot be read shows no object. `inspectDirectory` then names it among the files that it refuses. */
async function* entriesIn(folder: string): AsyncGenerator<Dirent> {
  yield* await opendir(folder).catch(() => []);
}

/** For a file of MinIO that is there, or may be. No flag skips it. */
export function unreadableRefusal(path: string, error: unknown): Error {
  const { code } = error as NodeJS.ErrnoException;
  const next =
    code === "EACCES"
      ? "Run deposito as the owner of MinIO's files, after giving .deposito to that user with chown -R. In a container " +
        'that is usually root: set user: "0:0", or in Kubernetes runAsUser: 0 and an empty DEPOSITO_RUN_AS. Or let ' +
        "every user read MinIO's files, with the secrets in them: run chmod -R a+rX * .minio.sys in its directory."
      : "Remove the cause, and start again.";
  return refusal(`MinIO's ${shellQuote(path)} cannot be read (${code ?? String(error)}). ${next}`, error);
}

/** Whether `.minio.sys/` has this path. */
export async function hasMinioEntry(root: string, ...path: readonly string[]): Promise<boolean> {
  return (await modifiedAtNs(root, join("", ...path))) !== undefined;
}

async function modifiedAtNs(root: string, name: string): Promise<bigint | undefined> {
  const path = join(root, minioFolder, name);
  try {
    return (await lstat(path, { bigint: true })).mtimeNs;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === "ENOENT" || code === "ENOTDIR") return undefined;
    throw code === "EACCES" ? unreadableRefusal(path, error) : error;
  }
}
