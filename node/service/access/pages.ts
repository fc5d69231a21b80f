/** Cuts a page out of a list of users, keys, groups or policies. */

import type { PageRequest } from "../../../client/wire/list-page.ts";

/** Returns a test of whether any of an entry's texts contains `search`. */
export function searchFor(search = ""): (...texts: readonly (string | undefined)[]) => boolean {
  const wanted = search.toLowerCase();
  return (...texts) => texts.some((text) => text?.toLowerCase().includes(wanted));
}

/** `positionOf` gives the text that the list is sorted by. */
export function pageOf<Item>(
  all: readonly Item[],
  { after = "", limit = all.length }: PageRequest,
  positionOf: (item: Item) => string,
): { readonly items: readonly Item[]; readonly next: string | undefined } {
  const rest = all.filter((item) => positionOf(item) > after);
  const items = rest.slice(0, limit);
  const last = rest.length > limit ? items.at(-1) : undefined;
  return { items, next: last && positionOf(last) };
}
