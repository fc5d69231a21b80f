import { smallBytes } from "../../client/batch/upload-archive.ts";

/** Changes that travel together (`Session.together`) cost less the more there are: so many are a page of a list, and a full request. */
export const batchConcurrency = 1000;

/** For files that go to the cluster or come from it. */
export function concurrencyFor(files: number, totalBytes: number | undefined): number | AdaptiveConcurrency {
  const areSmall = totalBytes !== undefined && totalBytes <= files * smallBytes;
  return areSmall ? batchConcurrency : new AdaptiveConcurrency();
}

const minConcurrency = 4;
const maxConcurrency = 64;
/** A change counts from here on. */
const significantRatio = 1.1;

/** How many things are done at once, by what comes of it: twice as many as long as that brings noticeably more, and back where it brings less. */
export class AdaptiveConcurrency {
  readonly #now: () => number;
  #limit = minConcurrency;
  #completed = 0;
  #windowStartMs: number;
  #throughput = 0;

  constructor(now: () => number = () => performance.now()) {
    this.#now = now;
    this.#windowStartMs = now();
  }

  get limit(): number {
    return this.#limit;
  }

  /** One more is done. After several of each that run beside each other it shows how well they go. */
  recordCompletion(): void {
    this.#completed += 1;
    if (this.#completed < 4 * this.#limit) return;
    const nowMs = this.#now();
    const throughput = this.#completed / Math.max(1, nowMs - this.#windowStartMs);
    if (throughput > significantRatio * this.#throughput) this.#limit = Math.min(maxConcurrency, 2 * this.#limit);
    else if (significantRatio * throughput < this.#throughput) this.#limit = Math.max(minConcurrency, this.#limit / 2);
    this.#throughput = throughput;
    this.#windowStartMs = nowMs;
    this.#completed = 0;
  }
}
