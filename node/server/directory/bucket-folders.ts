/**
 * Removes the empty folders that ask for buckets. The server's user may not remove those that root has made, so root
 * moves them to `DIR/.deposito/new-buckets/` before it becomes that user.
 */

import { existsSync, mkdirSync, readdirSync } from "node:fs";
import { readdir, rmdir } from "node:fs/promises";
import { join } from "node:path";
import type { Inspection } from "./inspect-directory.ts";
import type { ServerLayout } from "./server-directory.ts";

const movedFolder = ({ state }: ServerLayout) => join(state, "new-buckets");

/** `asUser` runs the writes in `.deposito`, where the user may have planted links. */
export async function moveBucketFolders(
  layout: ServerLayout,
  names: readonly string[],
  asUser: (work: () => void) => void,
): Promise<void> {
  for (const name of names) {
    try {
      asUser(() => mkdirSync(join(movedFolder(layout), name), { recursive: true, mode: 0o700 }));
    } catch {
      continue; // as on a full disk; the folder still asks where it is
    }
    await removeIfEmpty(join(layout.root, name));
  }
}

export function movedBucketFolders(layout: ServerLayout): readonly string[] {
  return existsSync(movedFolder(layout)) ? readdirSync(movedFolder(layout)) : [];
}

/** A folder stays if it is a mount point, or holds a file such as `.gitkeep`. It then asks again at the next start. */
export async function removeBucketFolder(
  { layout, hasMinioFiles }: Pick<Inspection, "layout" | "hasMinioFiles">,
  name: string,
): Promise<void> {
  if (!hasMinioFiles) await removeIfEmpty(join(layout.root, name));
  await removeIfEmpty(join(movedFolder(layout), name));
}

async function removeIfEmpty(path: string): Promise<void> {
  for (const entry of await readdir(path, { withFileTypes: true }).catch(() => []))
    if (entry.isDirectory()) await removeIfEmpty(join(path, entry.name));
  await rmdir(path).catch(() => undefined);
}
