/** Tells a user without rights why there are no files. */

import { text } from "../text/text.ts";

/** Takes the place of the pages that show files. */
export function NoRights() {
  const { users: strings } = text.value.access;
  return (
    <section class="need-client">
      <h1>{strings.noRightsTitle}</h1>
      <p>{strings.noRightsDetail}</p>
    </section>
  );
}
