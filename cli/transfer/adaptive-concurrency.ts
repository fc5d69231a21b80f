/**
 * Chooses how many files the CLI transfers concurrently: a fixed high number for small files, which are batched, and
 * otherwise a limit that adapts to the measured throughput.
 */

import { smallBytes } from "../../client/batch/upload-archive.ts";

/** Batched changes (`Session.batch()`) get cheaper with batch size. This many fill one listing page and one request. */
export const batchConcurrency = 1000;

/** Returns the concurrency for uploading or downloading a set of files. */
export function concurrencyFor(files: number, totalBytes: number | undefined): number | AdaptiveConcurrency {
  const areSmall = totalBytes !== undefined && totalBytes <= files * smallBytes;
  return areSmall ? batchConcurrency : new AdaptiveConcurrency();
}

const minConcurrency = 4;
const maxConcurrency = 64;
/** The smallest ratio between two throughputs that counts as a change. */
const significantRatio = 1.1;

/** A concurrency limit that doubles while the throughput rises significantly, and halves when it falls. */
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

  /** Records a completed task. Adjusts the limit after every four completions per slot. */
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
