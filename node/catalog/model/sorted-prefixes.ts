/** Searches lists of prefixes in logarithmic time. They are in the order of `<`, which compares UTF-16. */

import { partitionPoint } from "../../base/partition-point.ts";

/** Drops each prefix that begins with another. It works on UTF-8 order too. */
export function outermost(sorted: readonly string[]): readonly string[] {
  const prefixes: string[] = [];
  for (const prefix of sorted) {
    const last = prefixes.at(-1);
    if (last === undefined || !prefix.startsWith(last)) prefixes.push(prefix);
  }
  return prefixes;
}

/** The one of the `outermost` prefixes that the name begins with. */
export function enclosingIn(prefixes: readonly string[], name: string): string | undefined {
  // Whatever sorts between a name and its prefix begins with that prefix too, and the list has no such entry.
  const nearest = prefixes[partitionPoint(prefixes, (prefix) => prefix <= name) - 1];
  return nearest !== undefined && name.startsWith(nearest) ? nearest : undefined;
}

/** The first text that is not before `prefix`. If any text begins with the prefix, this one does. */
export function firstFrom(sorted: readonly string[], prefix: string): string | undefined {
  return sorted[partitionPoint(sorted, (text) => text < prefix)];
}

/** The texts that begin with the prefix. */
export function allUnder(sorted: readonly string[], prefix: string): readonly string[] {
  return sorted.slice(
    partitionPoint(sorted, (text) => text < prefix),
    partitionPoint(sorted, (text) => text < prefix || text.startsWith(prefix)),
  );
}

/** For two `outermost` lists, the one of the names that both contain. */
export function intersectPrefixes(one: readonly string[], other: readonly string[]): readonly string[] {
  const within = (inner: readonly string[], outer: readonly string[]) =>
    inner.filter((prefix) => enclosingIn(outer, prefix) !== undefined);
  return outermost([...within(one, other), ...within(other, one)].sort());
}
