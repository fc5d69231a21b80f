import { effect, signal } from "@preact/signals";
import type { PublicFolderJson, Publishing } from "../../../client/index.ts";
import { client, owner } from "../session.ts";

/** Those that have a public name; undefined where they are not known, as with a key that may not publish. */
export const publicFolders = signal<readonly PublicFolderJson[] | undefined>(undefined);

// The next client that signs in must not see this one's.
effect(() => {
  void owner.value;
  publicFolders.value = undefined;
});

/** How much of what a folder has is public, by itself or by folders around and in it; undefined: nothing that is known. */
export function publicCoverage(folder: string): "all" | "some" | undefined {
  const folders = publicFolders.value ?? [];
  if (folders.some((publication) => folder.startsWith(publication.folder) && publication.files === "all")) return "all";
  const overlaps = ({ folder: other }: PublicFolderJson) => folder.startsWith(other) || other.startsWith(folder);
  return folders.some((publication) => overlaps(publication) && (publication.files !== "none" || publication.list))
    ? "some"
    : undefined;
}

export async function readPublicFolders(signal?: AbortSignal): Promise<void> {
  const api = client.peek();
  const folders = await api?.publicFolders({ signal });
  if (client.peek() === api) publicFolders.value = folders;
}

export async function publish(folder: string, settings: Publishing): Promise<void> {
  await client.peek()?.publish(folder, settings);
  await readPublicFolders();
}

export async function unpublish(folder: string): Promise<void> {
  await client.peek()?.unpublish(folder);
  await readPublicFolders();
}

/** The public name that is offered for a folder: its own as far as it can be one. */
export function suggestedName(folder: string): string {
  return folder
    .normalize("NFKD")
    .replaceAll(/\p{Mark}/gu, "")
    .toLowerCase()
    .replaceAll(/[^a-z0-9.]+/g, "-")
    .replaceAll(/[-.]*\.[-.]*/g, ".")
    .slice(0, 63)
    .replaceAll(/^[-.]+|[-.]+$/g, "");
}
