/** An in-memory catalog that counts its reads. */

import { CommandIndex } from "../../node/catalog/journal/command-index.ts";
import type { CatalogReader, KeyGroups, Write } from "../../node/catalog/model/types.ts";
import { keyText } from "../../node/catalog/tables/keys.ts";
import type { CatalogSnapshot } from "../../node/storage/types.ts";

type Bounds = Parameters<CatalogReader["range"]>[0];

interface Row {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

export class MapCatalog implements CatalogReader {
  readonly commands = new CommandIndex();
  #rows = new Rows();
  /** Whether a snapshot reads `#rows`, so that the next write must copy them first. */
  #isShared = false;
  /** How many rows `range` has returned, to measure the cost of a read. */
  rowsRead = 0;
  /** How many times `get` was called. */
  gets = 0;

  get(key: Uint8Array): Uint8Array | undefined {
    this.gets += 1;
    return this.#rows.get(key);
  }

  async range(bounds: Bounds): Promise<Row[]> {
    const rows = this.#rows.range(bounds);
    this.rowsRead += rows.length;
    return rows;
  }

  snapshot(): CatalogSnapshot {
    const rows = this.#rows;
    this.#isShared = true;
    return { get: (key) => rows.get(key), range: async (bounds) => rows.range(bounds), close: async () => undefined };
  }

  write(writes: readonly Write[]): void {
    if (this.#isShared) this.#rows = this.#rows.copy();
    this.#isShared = false;
    for (const write of writes) {
      this.commands.onWrite(write.key, write.value);
      this.#rows.write(write);
    }
  }
}

/** Each write moves the sorted keys behind it, so after so many without a scan it is cheaper to sort anew. */
const maxWritesBetweenScans = 2000;

class Rows {
  #byKey = new Map<string, Row>();
  /** The keys of `#byKey` in order. Their texts have one character per byte, so they sort like the bytes. */
  #sorted: string[] | undefined;
  #writesSinceScan = 0;

  get(key: Uint8Array): Uint8Array | undefined {
    return this.#byKey.get(keyText(key))?.value;
  }

  range({ from, before, limit, groups }: Bounds): Row[] {
    this.#writesSinceScan = 0;
    const sorted = (this.#sorted ??= [...this.#byKey.keys()].sort());
    const end = countBelow(sorted, keyText(before));
    const rows: Row[] = [];
    for (let at = countBelow(sorted, keyText(from)); at < end && rows.length < limit;) {
      const text = sorted[at] as string;
      rows.push(this.#byKey.get(text) as Row);
      const group = groups && groupOf(text, groups);
      at = group === undefined ? at + 1 : countBelow(sorted, `${group}\uffff`);
    }
    return rows;
  }

  write({ key, value }: Write): void {
    if (++this.#writesSinceScan > maxWritesBetweenScans) this.#sorted = undefined;
    const text = keyText(key);
    if (value === undefined) {
      if (this.#byKey.delete(text)) this.#sorted?.splice(countBelow(this.#sorted, text), 1);
      return;
    }
    if (!this.#byKey.has(text)) this.#sorted?.splice(countBelow(this.#sorted, text), 0, text);
    this.#byKey.set(text, { key, value });
  }

  copy(): Rows {
    const copy = new Rows();
    copy.#byKey = new Map(this.#byKey);
    copy.#sorted = this.#sorted?.slice();
    return copy;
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
