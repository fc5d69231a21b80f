import { approximateBytes } from "../../base/approximate-bytes.ts";
import { DepositoError } from "../../base/errors.ts";
import { fitsInto, usableBytesOf } from "./capacity.ts";

export interface SpaceBudgetOptions {
  /** As last measured; may be about a second old. */
  readonly freeBytes: () => number;
  readonly minFreeBytes: number;
}

/** Room set aside for one blob. */
export interface Reservation {
  /** Bytes of it are about to be written. @throws {DepositoError} `not-enough-space` below the low-water mark. */
  take(bytes: number): void;
  /** Gives back what was not taken. May be called twice. */
  release(): void;
}

/**
 * Keeps `minFreeBytes` free, because LevelDB on the same disk must never meet its end: sizes that are known are reserved
 * before anything moves, sizes that are not are refused when the mark is reached. What was written since the last
 * measurement counts as taken, so that a fast upload cannot run past the mark within the second.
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
        `${wantedBytes} bytes wanted, room for ${approximateBytes(Math.max(0, usableBytes))}`,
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
        // What was not announced must leave the room that is set aside for others.
        const reservedByOthers = bytes > remainingBytes ? this.#reservedBytes - remainingBytes : 0;
        if (this.#usableBytes() - reservedByOthers < bytes)
          throw new DepositoError("not-enough-space", `the low-water mark of ${this.#options.minFreeBytes} is reached`);
        this.#takenSinceMeasured += bytes;
        unreserve(bytes);
      },
      release: () => unreserve(remainingBytes),
    };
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
