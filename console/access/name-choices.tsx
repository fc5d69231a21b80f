/** Lists of checkboxes that choose users, groups or policies. */

import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import type { User } from "../../client/index.ts";
import { Choice } from "../components/form-fields.tsx";
import { text } from "../text/text.ts";

interface NameChoicesProps {
  /** Undefined while the list loads. The chosen names are shown meanwhile, so that saving early does not remove them. */
  readonly all: readonly { readonly name: string }[] | undefined;
  readonly chosen: readonly string[];
}

export function NameChoices({ field, all = [], chosen }: NameChoicesProps & { readonly field: string }) {
  return (
    <>
      {[...new Set([...chosen, ...all.map(({ name }) => name)])].map((name) => (
        <Choice
          key={name}
          label={escapeUnprintable(name)}
          name={field}
          value={name}
          defaultChecked={chosen.includes(name)}
        />
      ))}
    </>
  );
}

/** The field `policy`. It is folded away while no policy is attached. */
export function PolicyChoices(props: NameChoicesProps) {
  const { users: strings } = text.value.access;
  return (
    <details open={props.chosen.length > 0}>
      <summary>{strings.policies}</summary>
      <div class="fields">
        <p class="dim">{strings.policiesHelp}</p>
        <NameChoices field="policy" {...props} />
      </div>
    </details>
  );
}

export function chosenNames(form: HTMLFormElement, field: string): string[] {
  return new FormData(form).getAll(field).filter((value) => typeof value === "string");
}

/** The provider decides the policies of the other users. */
export function isLocal({ person }: User): boolean {
  return person === undefined;
}
