/** Reproducible random numbers for tests. */

/** Uniform in [0, 1). */
export type Random = () => number;

/** A closed range of numbers. */
export interface Range {
  readonly from: number;
  readonly to: number;
}

/** The same numbers for the same seed (mulberry32). */
export function seededRandom(seed: number): Random {
  let state = seed >>> 0;
  return () => {
    state = (state + 0x6d2b79f5) >>> 0;
    let mixed = Math.imul(state ^ (state >>> 15), state | 1);
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32;
  };
}

export function pick<T>(from: readonly T[], random: Random): T {
  const chosen = from[Math.floor(random() * from.length)];
  if (chosen === undefined) throw new RangeError("nothing to pick from");
  return chosen;
}

export function between({ from, to }: Range, random: Random): number {
  return from + random() * (to - from);
}

/** A copy of `items` in random order. */
export function shuffled<T>(items: readonly T[], random: Random): T[] {
  return items
    .map((item) => ({ item, sortKey: random() }))
    .toSorted((one, other) => one.sortKey - other.sortKey)
    .map(({ item }) => item);
}
