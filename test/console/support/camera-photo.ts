/** JPEG files like a camera's, for the tests and the benchmark of thumbnails. The browser encodes them. */

import type { Page } from "playwright-core";

/**
 * Returns a photo that is red at the left, blue at the right and greener at the bottom. It has grain, so that it
 * compresses like a real one.
 */
export async function cameraPhoto(page: Page, width: number, height: number): Promise<Buffer> {
  const url = await page.evaluate(
    (size) => {
      const canvas = Object.assign(document.createElement("canvas"), size);
      const image = new ImageData(size.width, size.height);
      for (let at = 0; at < image.data.length; at += 4) {
        const blue = (220 * ((at / 4) % size.width)) / size.width;
        const grain = 16 * Math.random();
        image.data[at] = 220 - blue + grain;
        image.data[at + 1] = (220 * at) / image.data.length + grain;
        image.data[at + 2] = blue + grain;
        image.data[at + 3] = 255;
      }
      canvas.getContext("2d")?.putImageData(image, 0, 0);
      return canvas.toDataURL("image/jpeg", 0.87);
    },
    { width, height },
  );
  return Buffer.from(url.slice(url.indexOf(",") + 1), "base64");
}

/** Adds an Exif orientation from 1 to 8. With 6, for example, a viewer must turn the photo clockwise. */
export function withOrientation(jpeg: Buffer, orientation: number): Buffer {
  // An APP1 segment, "Exif", a big-endian TIFF header, and one directory entry: Orientation (0x0112).
  const exif = `ffe10022 457869660000 4d4d002a00000008 0001 0112000300000001000${orientation}0000 00000000`;
  return Buffer.concat([jpeg.subarray(0, 2), Buffer.from(exif.replaceAll(" ", ""), "hex"), jpeg.subarray(2)]);
}
