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

/** Pictures are decoded one at a time, because a photo of 12 megapixels takes up to 46 MiB meanwhile. */
let lastDecoding: Promise<unknown> = Promise.resolve();

async function make({ name, etag }: FileEntry, signal: AbortSignal): Promise<Blob | undefined> {
  const retrieval = await client.peek()?.get(name, { signal });
  if (retrieval?.etag !== etag) {
    await retrieval?.stream.cancel();
    throw new Error("the listing is out of date");
  }
  const bytes = await retrieval.bytes();
  const decoding = lastDecoding.then(() => (signal.aborted ? undefined : shrink(bytes))).catch(() => undefined);
  lastDecoding = decoding;
  return await decoding;
}

interface Size {
  readonly width: number;
  readonly height: number;
}

/** Returns undefined for a picture with too many pixels. @throws if the browser cannot decode the file. */
async function shrink(bytes: Uint8Array<ArrayBuffer>): Promise<Blob | undefined> {
  // A type that browsers neither display nor run, because the blob gets a URL with the console's origin.
  const file = new Blob([bytes], { type: "application/octet-stream" });
  const size = await sizeOf(file);
  if (size.width * size.height > maxPixels) return undefined;
  const scale = Math.min(sidePx / Math.max(size.width, size.height), 1);
  const width = Math.max(Math.round(size.width * scale), 1);
  const height = Math.max(Math.round(size.height * scale), 1);
  // Both kinds of picture are drawn as their Exif orientation says.
  const picture = canDecodeReduced(bytes)
    ? await decodeReduced(bytes, size, scale)
    : await createImageBitmap(file, { resizeWidth: width, resizeHeight: height, resizeQuality: "medium" });
  try {
    const canvas = new OffscreenCanvas(width, height);
    const context = canvas.getContext("2d", { willReadFrequently: true });
    if (context === null) return undefined;
    context.imageSmoothingQuality = "medium";
    context.drawImage(picture, 0, 0, width, height);
    return await canvas.convertToBlob({ type: "image/webp", quality: 0.8 });
  } finally {
    picture.close();
  }
}

/** `ImageDecoder` needs a secure context, and a frame without `rotation` would lose the photo's orientation. */
function canDecodeReduced(bytes: Uint8Array): boolean {
  const isJpeg = bytes[0] === 0xff && bytes[1] === 0xd8;
  return isJpeg && "ImageDecoder" in globalThis && "rotation" in VideoFrame.prototype;
}

/** A JPEG can be decoded at a number of eighths of its size, which saves most of the time and the memory. */
async function decodeReduced(data: Uint8Array<ArrayBuffer>, size: Size, scale: number): Promise<VideoFrame> {
  const reduced = (px: number) => Math.ceil((px * Math.ceil(8 * scale)) / 8);
  const decoder = new ImageDecoder({
    data,
    type: "image/jpeg",
    desiredWidth: reduced(size.width),
    desiredHeight: reduced(size.height),
  });
  try {
    return (await decoder.decode()).image;
  } finally {
    decoder.close();
  }
}

/** Reads the upright size of a picture from its header. An image that is not displayed is not decoded. */
async function sizeOf(file: Blob): Promise<Size> {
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
