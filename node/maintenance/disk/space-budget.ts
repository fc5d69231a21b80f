/**
 * Reserves disk space for blob writes so that `minFreeBytes` always stay free: LevelDB shares the disk and must never
 * run out of space. `BlobHolder` takes a reservation for every write.
 */

import { approximateBytes } from "../../base/approximate-bytes.ts";
import { DepositoError } from "../../base/errors.ts";
import { fitsInto, reserveNote, usableBytesOf } from "./capacity.ts";

export interface SpaceBudgetOptions {
  /** As last measured, so it may be about a second old. */
  readonly freeBytes: () => number;
  readonly minFreeBytes: number;
}

/** Disk space reserved for one blob. */
export interface Reservation {
  /**
   * Accounts for bytes that are about to be written.
   * @throws {DepositoError} `not-enough-space` at the low-water mark.
   */
  take(bytes: number): void;
  /** Releases the unused part of the reservation. Idempotent. */
  release(): void;
}

/**
 * A write of known size is reserved before it starts. A write of unknown size fails when it reaches the low-water mark.
 * Bytes written since the last measurement count as used, so a fast upload cannot overshoot between two measurements.
 */
export class SpaceBudget {
  readonly #options: SpaceBudgetOptions;
  #reservedBytes = 0;
  #measuredBytes: number;
  #takenSinceMeasured = 0;

  constructor(options: SpaceBudgetOptions) {
    this.#options = options;
    this.#measuredBytes = options.freeBytes();
  }

  /** @throws {DepositoError} `not-enough-space` */
  reserve(expectedBytes: number | undefined): Reservation {
    const wantedBytes = expectedBytes ?? 0;
    const usableBytes = this.#usableBytes() - this.#reservedBytes;
    if (!fitsInto(usableBytes, wantedBytes))
      throw new DepositoError(
        "not-enough-space",
        `${wantedBytes} bytes needed, but only ${approximateBytes(Math.max(0, usableBytes))} available; ${reserveNote(this.#options)}`,
      );
    this.#reservedBytes += wantedBytes;
    let remainingBytes = wantedBytes;
    const unreserve = (bytes: number) => {
      const released = Math.min(bytes, remainingBytes);
      remainingBytes -= released;
      this.#reservedBytes -= released;
    };
    return {
      take: (bytes) => {
        // Bytes beyond this reservation must not use space that other writes have reserved.
        const reservedByOthers = bytes > remainingBytes ? this.#reservedBytes - remainingBytes : 0;
        if (this.#usableBytes() - reservedByOthers < bytes)
          throw new DepositoError("not-enough-space", `the file does not fit; ${reserveNote(this.#options)}`);
        this.#takenSinceMeasured += bytes;
        unreserve(bytes);
      },
      release: () => unreserve(remainingBytes),
    };
  }

  /** The free space that remains when the writes in flight have ended. */
  freeBytes(): number {
    return this.#usableBytes() + this.#options.minFreeBytes - this.#reservedBytes;
  }

  #usableBytes(): number {
    const freeBytes = this.#options.freeBytes();
    if (freeBytes !== this.#measuredBytes) {
      this.#measuredBytes = freeBytes;
      this.#takenSinceMeasured = 0;
    }
    return usableBytesOf(freeBytes, this.#options) - this.#takenSinceMeasured;
  }
}
