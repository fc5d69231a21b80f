/** Names who made a version, a deletion or a move. */

import { authorText } from "../../client/display/author.ts";
import type { AuthorJson } from "../../client/index.ts";
import { locale } from "../state/preferences.ts";

export function Author({ author }: { readonly author: AuthorJson }) {
  return <bdi class="author">{authorText(author, locale.value)}</bdi>;
}
