/**
 * Reserves disk space for blob writes so that `minFreeBytes` always stay free: LevelDB shares the disk and must never
 * run out of space. `BlobHolder` takes a reservation for every write.
 */

import { approximateBytes } from "../../base/approximate-bytes.ts";
import { DepositoError } from "../../base/errors.ts";
import type { SpaceTerms } from "../../storage/types.ts";
import { fitsInto, headroomBytes, reserveNote, reserveRefusal, usableBytesOf } from "./capacity.ts";

export interface SpaceBudgetOptions {
  /** As last measured, so it may be about a second old. */
  readonly freeBytes: () => number;
  readonly minFreeBytes: number;
  /** The size of the replicas that this node has, and of those that it must still create. */
  readonly replicaBytes: () => { readonly usedBytes: number; readonly missingBytes: number };
}

/** Disk space reserved for one blob. */
export interface Reservation {
  /**
   * Accounts for bytes that are about to be written.
   * @throws {DepositoError} `not-enough-space` at the low-water mark, or with `sparesUndo` at the undo reserve.
   */
  take(bytes: number): void;
  /** Accounts for the rest of the reservation as written. */
  spend(): void;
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
  /** What unfinished writes have written. It is neither free nor part of a replica yet. */
  #stagedBytes = 0;

  constructor(options: SpaceBudgetOptions) {
    this.#options = options;
    this.#measuredBytes = options.freeBytes();
  }

  /** @throws {DepositoError} `not-enough-space` */
  reserve(expectedBytes: number | undefined, { sparesUndo }: SpaceTerms = {}): Reservation {
    const wantedBytes = expectedBytes ?? 0;
    const usableBytes = this.#usableBytes() - this.#reservedBytes;
    if (!fitsInto(usableBytes, wantedBytes))
      throw new DepositoError(
        "not-enough-space",
        `${wantedBytes} bytes needed, but only ${approximateBytes(Math.max(0, usableBytes))} available; ${reserveNote(this.#options)}`,
      );
    if (sparesUndo === true && !fitsInto(usableBytes - this.#undoReserveBytes(), wantedBytes)) throw reserveRefusal();
    this.#reservedBytes += wantedBytes;
    let remainingBytes = wantedBytes;
    let takenBytes = 0;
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
        const mayEvict = sparesUndo === true && bytes > remainingBytes;
        if (mayEvict && this.#usableBytes() - reservedByOthers - this.#undoReserveBytes() < bytes)
          throw reserveRefusal();
        this.#takenSinceMeasured += bytes;
        this.#stagedBytes += bytes;
        takenBytes += bytes;
        unreserve(bytes);
      },
      spend: () => {
        this.#noteMeasurement();
        this.#takenSinceMeasured += remainingBytes;
        unreserve(remainingBytes);
      },
      release: () => {
        unreserve(remainingBytes);
        this.#stagedBytes -= takenBytes;
        takenBytes = 0;
      },
    };
  }

  /** The free space that remains when the writes in flight have ended. */
  freeBytes(): number {
    return this.#usableBytes() + this.#options.minFreeBytes - this.#reservedBytes;
  }

  #undoReserveBytes(): number {
    const { usedBytes, missingBytes } = this.#options.replicaBytes();
    return missingBytes + headroomBytes({ freeBytes: this.#measuredBytes, usedBytes: usedBytes + this.#stagedBytes });
  }

  #usableBytes(): number {
    this.#noteMeasurement();
    return usableBytesOf(this.#measuredBytes, this.#options) - this.#takenSinceMeasured;
  }

  #noteMeasurement(): void {
    const freeBytes = this.#options.freeBytes();
    if (freeBytes === this.#measuredBytes) return;
    this.#measuredBytes = freeBytes;
    this.#takenSinceMeasured = 0;
  }
}
