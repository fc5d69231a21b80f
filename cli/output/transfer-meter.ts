/**
 * Measures the combined transfer rate of a command over a sliding window, and estimates the remaining time for the
 * progress display.
 */

/** The combined progress of all transfers of a command. */
export interface MeterReading {
  readonly bytes: number;
  readonly bytesPerSecond: number;
  /** Undefined if the total is unknown or the rate is zero. */
  readonly remainingSeconds: number | undefined;
}

/** The rate covers only the last few seconds, so that a stalled transfer shows as stalled. */
const windowMs = 4000;
const sampleMs = 200;

/** Sums the transferred bytes and computes the rate. */
export class TransferMeter {
  readonly #now: () => number;
  readonly #samples: { readonly atMs: number; readonly bytes: number }[] = [];
  #bytes = 0;

  constructor(now: () => number = () => performance.now()) {
    this.#now = now;
  }

  /** Adds transferred bytes. The count is negative when a transfer restarts. */
  add(bytes: number): void {
    this.#bytes += bytes;
    this.#sample();
  }

  read(total: number | undefined): MeterReading {
    this.#sample();
    const first = this.#samples[0] ?? { atMs: this.#now(), bytes: this.#bytes };
    const elapsedMs = this.#now() - first.atMs;
    const bytesPerSecond = elapsedMs < sampleMs ? 0 : (1000 * Math.max(0, this.#bytes - first.bytes)) / elapsedMs;
    const isKnown = total !== undefined && bytesPerSecond > 0;
    return {
      bytes: this.#bytes,
      bytesPerSecond,
      remainingSeconds: isKnown ? Math.max(0, total - this.#bytes) / bytesPerSecond : undefined,
    };
  }

  #sample(): void {
    const atMs = this.#now();
    const last = this.#samples.at(-1);
    if (last === undefined || atMs - last.atMs >= sampleMs) this.#samples.push({ atMs, bytes: this.#bytes });
    while ((this.#samples[1]?.atMs ?? atMs) < atMs - windowMs) this.#samples.shift();
  }
}
