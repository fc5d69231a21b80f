/** Converts the author of a version, a deletion or a move to the JSON that the HTTP API returns. */

import type { AuthorJson } from "../../../../client/wire/author.ts";
import type { ShownAuthor } from "../../../service/versions/authors.ts";

/** The field `name` of a response; no field without an author. */
export function authorFieldJson<Name extends string>(
  name: Name,
  author: ShownAuthor | undefined,
): Partial<Record<Name, AuthorJson>> {
  return (author === undefined ? {} : { [name]: authorJson(author) }) as Partial<Record<Name, AuthorJson>>;
}

function authorJson({ type, keyId, name, label, isRemoved, parent }: ShownAuthor): AuthorJson {
  return {
    type,
    ...(keyId !== undefined && { id: name ?? keyId }),
    ...(label !== undefined && { label }),
    ...(isRemoved && { removed: true }),
    ...authorFieldJson("parent", parent),
  };
}
