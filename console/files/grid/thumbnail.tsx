/**
 * Shows one thumbnail, on a canvas whose pixels are freed with its tile. With `<img>`, Chromium keeps the decoded pixels
 * of hundreds of thumbnails that have scrolled away: about 450 MiB.
 */

import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";

interface ThumbnailProps {
  readonly image: Blob | undefined;
  /** Shown until the image is decoded, and if there is none. */
  readonly children: ComponentChildren;
}

export function Thumbnail({ image, children }: ThumbnailProps) {
  const [bitmap, setBitmap] = useState<ImageBitmap>();
  useLayoutEffect(() => {
    if (image === undefined) return undefined;
    let isWanted = true;
    createImageBitmap(image).then(
      (decoded) => (isWanted ? setBitmap(decoded) : decoded.close()),
      () => undefined, // the tile keeps its icon
    );
    return () => {
      isWanted = false;
      setBitmap(undefined);
    };
  }, [image]);
  return bitmap === undefined ? children : <Pixels bitmap={bitmap} />;
}

/** Draws the bitmap and closes it. */
function Pixels({ bitmap }: { readonly bitmap: ImageBitmap }) {
  const ref = useRef<HTMLCanvasElement>(null);
  useLayoutEffect(() => {
    const canvas = ref.current;
    if (canvas === null) return undefined;
    [canvas.width, canvas.height] = [bitmap.width, bitmap.height];
    canvas.getContext("2d", { willReadFrequently: true })?.drawImage(bitmap, 0, 0);
    bitmap.close();
    return () => {
      canvas.width = 0; // frees the pixels without waiting for the garbage collector
    };
  }, [bitmap]);
  return <canvas ref={ref} />;
}
