/** Deterministic random numbers for the simulator. */

import type { RandomSource } from "../../../node/base/random-source.ts";

/**
 * Each purpose has its own stream, so that an extra draw for one purpose leaves the others unchanged. For example,
 * omitting a fault does not change the workload.
 */
export class SeededRandom {
  #state: number;

  constructor(seed: number, purpose: string) {
    let mixed = seed | 0;
    for (let index = 0; index < purpose.length; index += 1)
      mixed = Math.imul(mixed ^ purpose.charCodeAt(index), 0x01000193);
    this.#state = mixed >>> 0;
    for (let warm = 0; warm < 4; warm += 1) this.next();
  }

  /** Uniform in [0, 1) (mulberry32). */
  next(): number {
    this.#state = (this.#state + 0x6d2b79f5) >>> 0;
    let mixed = Math.imul(this.#state ^ (this.#state >>> 15), this.#state | 1);
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32;
  }

  /** An integer in [0, bound). */
  int(bound: number): number {
    return Math.floor(this.next() * bound);
  }

  between(from: number, to: number): number {
    return from + (to - from) * this.next();
  }

  happens(probability: number): boolean {
    return this.next() < probability;
  }

  pick<T>(from: readonly T[]): T {
    const chosen = from[this.int(from.length)];
    if (chosen === undefined) throw new RangeError("nothing to pick from");
    return chosen;
  }

  /** A long-tailed value with median `typical`, and at most a hundred times that. */
  skewed(typical: number): number {
    const offset = 2 * this.next() - 1;
    return typical * Math.exp(4.6 * offset * offset * offset);
  }

  shuffled<T>(items: readonly T[]): T[] {
    const result = [...items];
    for (let index = result.length - 1; index > 0; index -= 1) {
      const other = this.int(index + 1);
      [result[index], result[other]] = [result[other] as T, result[index] as T];
    }
    return result;
  }
}

/** The source from which a simulated node draws its identifiers and delays. */
export function toRandomSource(random: SeededRandom): RandomSource {
  const bytes = (count: number) => {
    const drawn = Buffer.allocUnsafe(count);
    for (let index = 0; index < count; index += 1) drawn[index] = random.int(256);
    return drawn;
  };
  return {
    random: () => random.next(),
    uuid: () => {
      const hex = bytes(16).toString("hex");
      const variant = "89ab"[random.int(4)];
      return `${hex.slice(0, 8)}-${hex.slice(8, 12)}-4${hex.slice(13, 16)}-${variant}${hex.slice(17, 20)}-${hex.slice(20)}`;
    },
    secret: bytes,
  };
}
