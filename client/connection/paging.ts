/** Builds query strings, and follows the cursors of the API's paged responses. */

import type { PartialMark } from "../wire.ts";

export type Query = Readonly<Record<string, string | number | boolean | undefined>>;

/** Returns `?name=value&…` without the undefined values, or an empty string if none is left. */
export function queryOf(query: Query): string {
  const given = Object.entries(query).filter(([, value]) => value !== undefined);
  const text = new URLSearchParams(given.map(([key, value]) => [key, String(value)])).toString();
  return text === "" ? "" : `?${text}`;
}

/** The path of one page of the users, keys, groups or policies. Without a limit, the node would send the whole list. */
export function pagePath(path: string, { limit = 100, ...query }: Query): string {
  return `${path}${queryOf({ ...query, limit })}`;
}

export interface Paged {
  readonly next?: string | null | undefined;
}

/** Yields one page after another. `read` gets the `next` of the previous page, or `after` for the first. */
export async function* pagesOf<Page extends Paged>(
  read: (after: string | undefined) => Promise<Page>,
  after?: string | null,
): AsyncGenerator<Page> {
  while (after !== null) {
    const page = await read(after);
    after = page.next ?? null;
    yield page;
  }
}

export interface PartialListener {
  /** Called before the entries of each page that may omit names, because the key may not list the whole prefix. */
  readonly onPartial?: ((mark: PartialMark) => void) | undefined;
}

/** The mark of a page, for a total over several pages. Empty if the page is whole. */
export function markOf({ isPartial, fixedFolders, hasWholeFolders }: PartialMark): PartialMark {
  return isPartial === true ? { isPartial, fixedFolders, hasWholeFolders } : {};
}
