/**
 * Merges two sorted, paged streams of blob ids. The blob store uses it to list the blobs in segments and in shards as
 * one sequence.
 */

import type { BlobId } from "../../base/ids.ts";

type IdPages = AsyncGenerator<readonly BlobId[], void, void>;

/** Yields the ids of both streams in order, without duplicates. Fetches a page only when it is needed. */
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

/** One stream, with the ids that were fetched from it but not yet yielded. */
class IdCursor {
  ids: readonly BlobId[] = [];
  readonly #source: IdPages;

  constructor(source: IdPages) {
    this.#source = source;
  }

  /** Fetches pages until some ids are buffered or the stream ends. */
  async fill(): Promise<void> {
    while (this.ids.length === 0) {
      const next = await this.#source.next();
      if (next.done === true) return;
      this.ids = next.value;
    }
  }

  /** Removes and returns the buffered ids up to and including `last`. */
  takeThrough(last: BlobId): readonly BlobId[] {
    const count = this.ids.findLastIndex((blobId) => blobId <= last) + 1;
    const taken = this.ids.slice(0, count);
    this.ids = this.ids.slice(count);
    return taken;
  }
}
