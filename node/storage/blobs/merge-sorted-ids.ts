import type { BlobId } from "../../base/ids.ts";

type IdPages = AsyncGenerator<readonly BlobId[], void, void>;

/** Two walks in id order as one; an id that both have comes once. Neither is asked for more before it is needed. */
export async function* mergeSortedIds(left: IdPages, right: IdPages): IdPages {
  const cursors = [new IdCursor(left), new IdCursor(right)] as const;
  try {
    for (;;) {
      for (const cursor of cursors) await cursor.fill();
      const lasts = cursors.flatMap(({ ids }) => ids.at(-1) ?? []);
      if (lasts.length === 0) return;
      const through = lasts.reduce((low, last) => (last < low ? last : low));
      const [first, second] = cursors.map((cursor) => cursor.takeThrough(through)) as [BlobId[], BlobId[]];
      yield second.length === 0 ? first : first.length === 0 ? second : [...new Set([...first, ...second])].sort();
    }
  } finally {
    await Promise.all([left.return(), right.return()]);
  }
}

/** One of them, and what of it has come and was not yet passed on. */
class IdCursor {
  ids: readonly BlobId[] = [];
  readonly #source: IdPages;

  constructor(source: IdPages) {
    this.#source = source;
  }

  /** Asks for more, until there is something or nothing more comes. */
  async fill(): Promise<void> {
    while (this.ids.length === 0) {
      const next = await this.#source.next();
      if (next.done === true) return;
      this.ids = next.value;
    }
  }

  /** Up to `last`, this one included. */
  takeThrough(last: BlobId): readonly BlobId[] {
    const count = this.ids.findLastIndex((blobId) => blobId <= last) + 1;
    const taken = this.ids.slice(0, count);
    this.ids = this.ids.slice(count);
    return taken;
  }
}
