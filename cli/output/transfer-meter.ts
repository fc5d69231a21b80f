/** How far all transfers of a command are together. */
export interface MeterReading {
  readonly bytes: number;
  readonly bytesPerSecond: number;
  /** Undefined where the total is not known, or nothing moves. */
  readonly remainingSeconds: number | undefined;
}

/** The rate is that of the last seconds: a transfer that stands still says so. */
const windowMs = 4000;
const sampleMs = 200;

/** Adds up the bytes of transfers, and says how fast they move. */
export class TransferMeter {
  readonly #now: () => number;
  readonly #samples: { readonly atMs: number; readonly bytes: number }[] = [];
  #bytes = 0;

  constructor(now: () => number = () => performance.now()) {
    this.#now = now;
  }

  /** So many more bytes are through; less than 0 where a transfer began anew. */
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
