/**
 * Chooses the size of each piece of a resumable upload, so that it passes a proxy's limits on size and time. The first
 * piece is small. The speed at which each piece is sent decides the size of the next.
 */

import { minBytes, safeBytes, smallerThan, targetMs } from "../connection/body-limit.ts";

/**
 * The largest piece, just below Cloudflare's limit of 100 MB. Each piece ends with a disk sync, so fewer pieces are
 * faster.
 */
const maxBytes = 96_000_000;
/** The factor by which `#ceilingBytes` rises with each piece that passes. */
const recovery = 1.25;

export class PieceSize {
  #fittingBytes = safeBytes;
  /** A limit that is lowered when a proxy refuses a size, and does not recover. */
  #allowedBytes = maxBytes;
  /**
   * A limit that is lowered when a piece breaks off, because a proxy may refuse a size by closing the connection. It
   * recovers with each piece that passes.
   */
  #ceilingBytes = maxBytes;

  get bytes(): number {
    return Math.floor(Math.max(Math.min(this.#fittingBytes, this.#ceilingBytes, this.#allowedBytes), minBytes));
  }

  passed(sizeBytes: number, elapsedMs: number): void {
    this.#fittingBytes = (sizeBytes * targetMs) / Math.max(elapsedMs, 1);
    this.#ceilingBytes *= recovery;
  }

  /** Notes that a piece broke off. The connection may have become slow, so a small piece measures it again. */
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
