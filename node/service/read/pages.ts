/** Cuts a page out of a list of users, keys, groups or policies, while that list is read. */

/** About how many bytes of rights, documents or names end a page. */
export const maxPageBytes = 2 * 1024 * 1024;

export interface PageRequest {
  /** The `next` of the previous page. */
  readonly after?: string | undefined;
  readonly limit?: number | undefined;
  /** See `searchFor`. */
  readonly search?: string | undefined;
}

export interface Page<Item> {
  readonly items: AsyncIterable<Item>;
  /** Once `items` has ended: the `after` of the next page, if there is one. */
  readonly next: () => string | undefined;
}

interface PageRule<Item> {
  /** Undefined for the whole list, whatever its size. */
  readonly limit: number | undefined;
  readonly positionOf: (item: Item) => string;
  readonly bytesOf: (item: Item) => number;
}

export function pageOf<Item>(all: AsyncIterable<Item>, { limit, positionOf, bytesOf }: PageRule<Item>): Page<Item> {
  let next: string | undefined;
  async function* first(maxCount: number): AsyncGenerator<Item, void> {
    let count = 0;
    let bytes = 0;
    let last: Item | undefined;
    for await (const item of all) {
      if (last !== undefined && (count === maxCount || bytes >= maxPageBytes)) {
        next = positionOf(last);
        return;
      }
      count += 1;
      bytes += bytesOf(item);
      last = item;
      yield item;
    }
  }
  return { items: limit === undefined ? all : first(limit), next: () => next };
}

/** Returns a test of whether any of an entry's texts contains `search`. */
export function searchFor(search = ""): (...texts: readonly (string | undefined)[]) => boolean {
  const wanted = search.toLowerCase();
  return (...texts) => texts.some((text) => text?.toLowerCase().includes(wanted));
}
