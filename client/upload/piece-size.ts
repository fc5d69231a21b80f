/**
 * Chooses the size of each piece of a resumable upload, so that it passes a proxy's limits on size and time. The first
 * piece is small, and each piece measures the line for the next.
 */

import { minBytes, safeBytes, smallerThan, targetMs } from "../connection/body-limit.ts";

/** Cloudflare takes 100 MB. Each piece ends with a sync, so fewer pieces are faster. */
const maxBytes = 96_000_000;
/** How much the ceiling rises with each piece that passes. */
const recovery = 1.25;

export class PieceSize {
  #fittingBytes = safeBytes;
  /** Falls for good when a proxy refuses a size. */
  #allowedBytes = maxBytes;
  /** Falls after any failure, because a proxy may refuse a size by closing the connection. */
  #ceilingBytes = maxBytes;

  get bytes(): number {
    return Math.floor(Math.max(Math.min(this.#fittingBytes, this.#ceilingBytes, this.#allowedBytes), minBytes));
  }

  passed(sizeBytes: number, elapsedMs: number): void {
    this.#fittingBytes = (sizeBytes * targetMs) / Math.max(elapsedMs, 1);
    this.#ceilingBytes *= recovery;
  }

  /** The piece broke off. The line may have turned slow, so it is measured again. */
  failed(sizeBytes: number): void {
    this.#fittingBytes = smallerThan(sizeBytes);
    this.#ceilingBytes = sizeBytes / 2;
  }

  /** A proxy has refused the piece's size. Returns false if no smaller piece is worth trying. */
  refused(sizeBytes: number): boolean {
    this.#allowedBytes = sizeBytes / 2;
    return sizeBytes > minBytes;
  }
}
