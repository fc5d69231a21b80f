/** The part of a confirmation that names the keys which would outlast a user's access, and offers to remove them. */

import type { User, UserEdit } from "../../client/index.ts";
import { Choice } from "../components/form-fields.tsx";
import { text } from "../text/text.ts";

export function LastingKeys({ user: { lastingKeys } }: { readonly user: User }) {
  const strings = text.value.access.administrators;
  if (lastingKeys === undefined) return null;
  return (
    <>
      <p>
        {strings.keysStay} <span class="mono">{lastingKeys.join(", ")}</span>
      </p>
      <Choice label={strings.removeKeys} name="removeKeys" />
    </>
  );
}

export function keyChoiceIn(form: HTMLFormElement): Pick<UserEdit, "removeKeys"> {
  // A form without the choice has shown no keys, so the server must ask about any that were made since.
  return form.elements.namedItem("removeKeys") === null ? {} : { removeKeys: new FormData(form).has("removeKeys") };
}
