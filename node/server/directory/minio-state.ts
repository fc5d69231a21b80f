/** Finds out whether a server's directory needs `minio-import/`, with a few system calls and without loading it. */

import { lstat } from "node:fs/promises";
import { join } from "node:path";
import type { ServerManifest } from "./server-directory.ts";

export const minioFolder = ".minio.sys";

/** `unimported`: the server must not serve. `touched`: MinIO has run since the import, and may have written. */
export type MinioState = "unimported" | "touched" | undefined;

export async function minioStateOf(root: string, manifest: ServerManifest | undefined): Promise<MinioState> {
  const record = manifest?.minioImport;
  if (record === undefined) return (await hasMinioEntry(root)) ? "unimported" : undefined;
  if (!record.isFinished) return "unimported";
  const stamp = await minioStamp(root);
  return stamp === undefined || stamp === record.stamp ? undefined : "touched";
}

/**
 * A text that changes whenever MinIO starts or writes, because it replaces `tmp/` at each start and moves every file
 * through it. Undefined if the directory is not one of MinIO's disks.
 */
export async function minioStamp(root: string): Promise<string | undefined> {
  const paths = ["format.json", "", "tmp", "tmp/.trash"];
  const times = await Promise.all(paths.map((path) => modifiedAtNs(join(root, minioFolder, path))));
  return times[0] === undefined ? undefined : times.join(" ");
}

/** Whether `.minio.sys/` has this path. */
export async function hasMinioEntry(root: string, ...path: readonly string[]): Promise<boolean> {
  return (await modifiedAtNs(join(root, minioFolder, ...path))) !== undefined;
}

async function modifiedAtNs(path: string): Promise<bigint | undefined> {
  try {
    return (await lstat(path, { bigint: true })).mtimeNs;
  } catch (error) {
    if (/^(?:ENOENT|ENOTDIR)$/.test((error as NodeJS.ErrnoException).code ?? "")) return undefined;
    throw error;
  }
}
