/** The console's list of the client's public folders, and the calls that publish and unpublish a folder. */

import { effect, signal } from "@preact/signals";
import { publicPartOf } from "../../../client/display/public-parts.ts";
import type { PublicFolderJson, PublishOptions } from "../../../client/index.ts";
import { publicationsAround, refreshed } from "../../../client/operations/lists.ts";
import { needsS3Address, s3Address } from "../s3-address.ts";
import { client, owner } from "../session.ts";

/** The public folders that `readPublicFolders` has found. Undefined before its first answer. */
export const publicFolders = signal<readonly PublicFolderJson[] | undefined>(undefined);

// The next client that signs in must not see the previous client's folders.
effect(() => {
  void owner.value;
  publicFolders.value = undefined;
});

/**
 * Returns whether all or some of a folder is public, through its own settings or those of a parent or subfolder.
 * Returns undefined if no part is known to be public.
 */
export function publicCoverage(folder: string): "all" | "some" | undefined {
  const parts = (publicFolders.value ?? []).map((publication) => publicPartOf(publication, folder));
  return parts.includes("all") ? "all" : parts.find((part) => part !== undefined);
}

/** The URL under which a folder's files are public. Undefined if there is no S3, or its address is unknown. */
export function publicUrlOf({ url, name }: PublicFolderJson): string | undefined {
  if (!needsS3Address.value) return url ?? undefined;
  return s3Address.value === undefined ? undefined : `${s3Address.value}/${name}/`;
}

/** The URL of a public folder, if a browser gets a page there. Its files may be readable even if it does not. */
export function folderLinkOf(publication: PublicFolderJson): string | undefined {
  return (publication.frontPage ?? "none") === "none" ? undefined : publicUrlOf(publication);
}

/** Reads the public folders that reach `names`. Those of other top-level folders stay as they were read last. */
export async function readPublicFolders(names: readonly string[], signal?: AbortSignal): Promise<void> {
  const [id, api] = [owner.peek(), client.peek()];
  const folders = api && (await publicationsAround(api, names, { signal }));
  if (owner.peek() === id) publicFolders.value = folders && refreshed(publicFolders.peek(), names, folders);
}

/** Counts the console's changes to public folders. */
export const publishings = signal(0);

export async function publish(folder: string, settings: PublishOptions): Promise<void> {
  await client.peek()?.publish(folder, settings);
  publishings.value++;
  await readPublicFolders([folder]);
}

export async function unpublish(folder: string): Promise<void> {
  await client.peek()?.unpublish(folder);
  publishings.value++;
  await readPublicFolders([folder]);
}
