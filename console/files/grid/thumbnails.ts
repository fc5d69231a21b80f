/**
 * The grid's thumbnails. The page downloads a picture and shrinks it, so nodes never decode what users deposit. A
 * thumbnail holds only pixels, whatever the file contained.
 */

import { effect } from "@preact/signals";
import type { Entry, FileEntry } from "../../state/files/entries.ts";
import { isBitmap } from "../../state/files/file-kind.ts";
import { ThumbnailStore } from "../../state/files/thumbnail-store.ts";
import { client, owner } from "../../state/session.ts";

const maxFileBytes = 32 * 1024 * 1024;
/** A decoded pixel takes 4 bytes, and a small file can hold billions. This admits the 50 megapixels of phones. */
const maxPixels = 52_000_000;
/** The longer side: twice the width of a tile, for dense screens. */
const sidePx = 320;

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
  return health.state !== "lost" && health.state !== "unreachable" && isBitmap(name, contentType);
}

/** Pictures are decoded one at a time, because a photo of 12 megapixels takes 46 MiB meanwhile. */
let lastDecoding: Promise<unknown> = Promise.resolve();

async function make({ name, etag }: FileEntry, signal: AbortSignal): Promise<Blob | undefined> {
  const retrieval = await client.peek()?.get(name, { signal });
  if (retrieval?.etag !== etag) {
    await retrieval?.stream.cancel();
    throw new Error("the listing is out of date");
  }
  // A type that browsers neither display nor run, because the blob gets a URL with the console's origin.
  const file = new Blob([await retrieval.bytes()], { type: "application/octet-stream" });
  const decoding = lastDecoding.then(() => (signal.aborted ? undefined : shrink(file))).catch(() => undefined);
  lastDecoding = decoding;
  return await decoding;
}

/** Returns undefined for a picture with too many pixels. @throws if the browser cannot decode the file. */
async function shrink(file: Blob): Promise<Blob | undefined> {
  const size = await sizeOf(file);
  if (size.width * size.height > maxPixels) return undefined;
  const scale = Math.min(sidePx / Math.max(size.width, size.height), 1);
  const width = Math.max(Math.round(size.width * scale), 1);
  const height = Math.max(Math.round(size.height * scale), 1);
  // By default, this turns the picture as its Exif orientation says.
  const bitmap = await createImageBitmap(file, { resizeWidth: width, resizeHeight: height, resizeQuality: "medium" });
  const canvas = new OffscreenCanvas(width, height);
  canvas.getContext("2d", { willReadFrequently: true })?.drawImage(bitmap, 0, 0, width, height);
  bitmap.close();
  return await canvas.convertToBlob({ type: "image/webp", quality: 0.8 });
}

/** Reads the upright size of a picture from its header. An image that is not displayed is not decoded. */
async function sizeOf(file: Blob): Promise<{ readonly width: number; readonly height: number }> {
  const image = new Image();
  const url = URL.createObjectURL(file);
  try {
    await new Promise((resolve, reject) => {
      image.addEventListener("load", resolve);
      image.addEventListener("error", () => reject(new Error("the file is not a picture")));
      image.src = url;
    });
    return { width: image.naturalWidth, height: image.naturalHeight };
  } finally {
    image.removeAttribute("src");
    URL.revokeObjectURL(url);
  }
}
