/** An in-memory catalog that counts its reads. */

import { CommandIndex } from "../../node/catalog/journal/command-index.ts";
import type { CatalogReader, KeyGroups, Write } from "../../node/catalog/model/types.ts";
import { keyText } from "../../node/catalog/tables/keys.ts";
import type { CatalogSnapshot } from "../../node/storage/types.ts";

export class MapCatalog implements CatalogReader {
  readonly commands = new CommandIndex();
  readonly #rows = new Map<string, { readonly key: Uint8Array; readonly value: Uint8Array }>();
  /** The keys of `#rows` in order. Their texts have one character per byte, so they sort like the bytes. */
  #sorted: readonly string[] | undefined;
  /** How many rows `range` has returned, to measure the cost of a read. */
  rowsRead = 0;
  /** How many times `get` was called. */
  gets = 0;

  get(key: Uint8Array): Uint8Array | undefined {
    this.gets += 1;
    return this.#rows.get(keyText(key))?.value;
  }

  async range({ from, before, limit, groups }: Parameters<CatalogReader["range"]>[0]) {
    const sorted = (this.#sorted ??= [...this.#rows.keys()].sort());
    const end = countBelow(sorted, keyText(before));
    const texts: string[] = [];
    for (let at = countBelow(sorted, keyText(from)); at < end && texts.length < limit; ) {
      const text = sorted[at] as string;
      texts.push(text);
      const group = groups && groupOf(text, groups);
      at = group === undefined ? at + 1 : countBelow(sorted, `${group}\uffff`);
    }
    this.rowsRead += texts.length;
    return texts.flatMap((text) => this.#rows.get(text) ?? []);
  }

  snapshot(): CatalogSnapshot {
    const frozen = new MapCatalog();
    frozen.write([...this.#rows.values()]);
    return { get: (key) => frozen.get(key), range: (bounds) => frozen.range(bounds), close: async () => undefined };
  }

  write(writes: readonly Write[]): void {
    for (const { key, value } of writes) {
      this.commands.onWrite(key, value);
      if (value === undefined) this.#rows.delete(keyText(key));
      else this.#rows.set(keyText(key), { key, value });
    }
    this.#sorted = undefined;
  }
}

function groupOf(text: string, { headBytes, prefix, delimiter }: KeyGroups): string | undefined {
  const wanted = keyText(Buffer.from(delimiter));
  const at = text.indexOf(wanted, headBytes + Buffer.byteLength(prefix));
  return at === -1 ? undefined : text.slice(0, at + wanted.length);
}

function countBelow(sorted: readonly string[], text: string): number {
  let [low, high] = [0, sorted.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((sorted[middle] ?? "") < text) low = middle + 1;
    else high = middle;
  }
  return low;
}
