/** Finds the entries of a list whose prefixes contain a name, in a time that does not grow with the list. */

/** A shorter list is searched faster than it is indexed. */
const minIndexedLength = 32;

interface PrefixIndex {
  readonly positions: ReadonlyMap<string, readonly number[]>;
  readonly lengths: readonly number[];
}

/**
 * Returns a function that selects the entries whose prefix `name` starts with, in the list's order. It indexes each
 * list once, by its identity, so a list must not change after its first use.
 */
export function prefixLookup<Entry>(
  prefixOf: (entry: Entry) => string,
): (entries: readonly Entry[], name: string) => readonly Entry[] {
  const indexes = new WeakMap<readonly Entry[], PrefixIndex>();
  const indexOf = (entries: readonly Entry[]): PrefixIndex => {
    const positions = Map.groupBy(entries.keys(), (at) => prefixOf(entries[at] as Entry));
    const index = { positions, lengths: [...new Set(positions.keys().map(({ length }) => length))] };
    indexes.set(entries, index);
    return index;
  };
  return (entries, name) => {
    if (entries.length === 0) return entries;
    if (entries.length < minIndexedLength) return entries.filter((entry) => name.startsWith(prefixOf(entry)));
    const { positions, lengths } = indexes.get(entries) ?? indexOf(entries);
    return lengths
      .flatMap((length) => (length <= name.length && positions.get(name.slice(0, length))) || [])
      .sort((one, other) => one - other)
      .map((at) => entries[at] as Entry);
  };
}
