/**
 * Decides who may learn the authors of versions, deletions and moves: those who may manage the file's folder. An author
 * names users and keys, so a response may have one only from here.
 */

import { filterPaced } from "../../base/flow/pacer.ts";
import type { Author, CatalogView } from "../../catalog/model/types.ts";
import { readAccessKey } from "../../catalog/tables/access-keys.ts";
import type { Grant } from "../request/grant.ts";

export interface ShownAuthor extends Author {
  /** The user or key no longer exists. One that has the same name now is another. */
  readonly isRemoved: boolean;
  readonly parent?: ShownAuthor | undefined;
}

/** Returns undefined if there is no author, or if the caller may not learn the authors of this name. */
export type AuthorFilter = (name: string, author: Author | undefined) => ShownAuthor | undefined;

/** The filter shows no authors of names outside the folders of `names`. */
export async function authorFilter(
  catalog: CatalogView,
  grant: Grant,
  names: readonly string[],
): Promise<AuthorFilter> {
  const folders = [...new Set(names.map(folderOf))];
  const mayManage = (folder: string): boolean =>
    grant.hasFullAccess || (grant.mayAlso("configure", folder) && !grant.isClosed(folder));
  const managed = new Set(grant.pacer ? await filterPaced(grant.pacer, folders, mayManage) : folders.filter(mayManage));
  return (name, author) => (author !== undefined && managed.has(folderOf(name)) ? shown(catalog, author) : undefined);
}

function folderOf(name: string): string {
  return name.slice(0, name.lastIndexOf("/") + 1);
}

function shown(catalog: CatalogView, author: Author): ShownAuthor {
  const { type, keyId, parent } = author;
  // A person's row lapses between sign-ins, and every link ends.
  const isLasting = type === "user" || type === "key";
  const isRemoved = isLasting && keyId !== undefined && readAccessKey(catalog, keyId) === undefined;
  return { ...author, isRemoved, parent: parent && shown(catalog, parent) };
}
