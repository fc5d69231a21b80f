/**
 * The grid's thumbnails. The page downloads a picture and shrinks it, so nodes never decode what users deposit. A
 * thumbnail holds only pixels, whatever the file contained.
 */

import { effect } from "@preact/signals";
import { may } from "../../state/access/own-key.ts";
import type { Entry, FileEntry } from "../../state/files/entries.ts";
import { isBitmap } from "../../state/files/file-kind.ts";
import { tilePx } from "../../state/files/grid-geometry.ts";
import { ThumbnailStore } from "../../state/files/thumbnail-store.ts";
import { client, owner } from "../../state/session.ts";
import { shrinkPicture } from "./shrink-picture.ts";

const maxFileBytes = 32 * 1024 * 1024;

/** Browsers open six connections to a node, which the event stream, the listing and uploads also need. */
export const thumbnails = new ThumbnailStore<FileEntry>({ make, concurrency: 2, budgetBytes: 32 * 1024 * 1024 });

// The next client that signs in must not see the previous client's pictures.
effect(() => {
  void owner.value;
  thumbnails.clear();
});

export function hasThumbnail(entry: Entry): entry is FileEntry {
  if (entry.type !== "file" || entry.size === 0 || entry.size > maxFileBytes) return false;
  const { name, contentType, health } = entry;
  return may("get", name) && health.state !== "lost" && health.state !== "unreachable" && isBitmap(name, contentType);
}

/** Pictures are decoded one at a time, because a photo of 12 megapixels takes up to 46 MiB meanwhile. */
let lastDecoding: Promise<unknown> = Promise.resolve();

async function make({ name, etag }: FileEntry, signal: AbortSignal): Promise<Blob | undefined> {
  const retrieval = await client.peek()?.get(name, { signal });
  if (retrieval?.etag !== etag) {
    await retrieval?.stream.cancel();
    throw new Error("the listing is out of date");
  }
  // Do not free these bytes early. They trigger the garbage collections that also free the browser's own copies.
  const bytes = await retrieval.bytes();
  const sidePx = devicePixelRatio > 1 ? 2 * tilePx : tilePx;
  const decoding = lastDecoding
    .then(() => (signal.aborted ? undefined : shrinkPicture(bytes, sidePx)))
    .catch(() => undefined);
  lastDecoding = decoding;
  return await decoding;
}
