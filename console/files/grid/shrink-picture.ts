/** Turns the bytes of a picture into a small, upright WebP image, with as little memory as the browser allows. */

/** A decoded pixel takes 4 bytes, and a small file can hold billions. This admits the 50 megapixels of phones. */
const maxPixels = 52_000_000;
/** The size of a photo follows its Exif data, which has at most 64 KiB. */
const headerBytes = 96 * 1024;

interface Size {
  readonly width: number;
  readonly height: number;
}

/** To be upright, a picture is rotated clockwise by some degrees, and then perhaps flipped horizontally. */
interface Orientation {
  readonly rotation: number;
  readonly flip: boolean;
}

interface Decoded extends Orientation {
  readonly bitmap: ImageBitmap;
}

/**
 * Shrinks the longer side to `sidePx`. Returns undefined for a picture with too many pixels.
 * @throws if the browser cannot decode the file.
 */
export async function shrinkPicture(bytes: Uint8Array<ArrayBuffer>, sidePx: number): Promise<Blob | undefined> {
  // The browser copies a blob to another process and back, so the header is tried alone first.
  const size = await sizeOf(bytes.subarray(0, headerBytes)).catch(() => sizeOf(bytes));
  if (size.width * size.height > maxPixels) return undefined;
  const scale = Math.min(sidePx / Math.max(size.width, size.height), 1);
  const width = Math.max(Math.round(size.width * scale), 1);
  const height = Math.max(Math.round(size.height * scale), 1);
  const { bitmap, rotation, flip } = canDecodeReduced(bytes)
    ? await decodeReduced(bytes, size, scale)
    : await decodeWhole(bytes, { width, height });
  const canvas = new OffscreenCanvas(width, height);
  try {
    const context = canvas.getContext("2d", { willReadFrequently: true });
    if (context === null) return undefined;
    context.imageSmoothingQuality = "medium";
    // The canvas becomes a unit square around the origin, which every orientation maps onto itself.
    context.setTransform(flip ? -width : width, 0, 0, height, width / 2, height / 2);
    context.rotate((rotation * Math.PI) / 180);
    context.drawImage(bitmap, -0.5, -0.5, 1, 1);
    return await canvas.convertToBlob({ type: "image/webp", quality: 0.8 });
  } finally {
    bitmap.close();
    canvas.width = 0; // frees the pixels without waiting for the garbage collector
  }
}

/** The browser applies the Exif orientation itself. */
async function decodeWhole(bytes: Uint8Array<ArrayBuffer>, { width, height }: Size): Promise<Decoded> {
  const options = { resizeWidth: width, resizeHeight: height, resizeQuality: "medium" } as const;
  return { bitmap: await createImageBitmap(new Blob([bytes]), options), rotation: 0, flip: false };
}

/** `ImageDecoder` needs a secure context, and a frame without `rotation` would lose the photo's orientation. */
function canDecodeReduced(bytes: Uint8Array): boolean {
  const isJpeg = bytes[0] === 0xff && bytes[1] === 0xd8;
  return isJpeg && "ImageDecoder" in globalThis && "rotation" in VideoFrame.prototype;
}

/** A JPEG can be decoded at a number of eighths of its size, which saves most of the time and the memory. */
async function decodeReduced(data: Uint8Array<ArrayBuffer>, size: Size, scale: number): Promise<Decoded> {
  const reduced = (px: number) => Math.ceil((px * Math.ceil(8 * scale)) / 8);
  const decoder = new ImageDecoder({
    data,
    type: "image/jpeg",
    desiredWidth: reduced(size.width),
    desiredHeight: reduced(size.height),
  });
  const { image } = await decoder.decode().finally(() => decoder.close());
  try {
    // Chromium caches the pixels of every frame that is drawn, also after it is closed. A copy avoids that cache.
    const pixels = new ImageData(image.visibleRect?.width ?? 0, image.visibleRect?.height ?? 0);
    await image.copyTo(pixels.data, { format: "RGBA" });
    const { rotation, flip } = image as VideoFrame & Orientation;
    return { bitmap: await createImageBitmap(pixels), rotation, flip };
  } finally {
    image.close();
  }
}

/** Reads the upright size of a picture from its header. An image that is not displayed is not decoded. */
async function sizeOf(bytes: Uint8Array<ArrayBuffer>): Promise<Size> {
  const image = new Image();
  // A type that browsers neither display nor run, because the URL has the console's origin.
  const url = URL.createObjectURL(new Blob([bytes], { type: "application/octet-stream" }));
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
