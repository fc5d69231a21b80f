/** Lists of checkboxes that choose users, groups or policies. */

import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import type { DepositoClient, User } from "../../client/index.ts";
import { hasText, type List, only, policyList, userList } from "../../client/operations/lists.ts";
import { Choice } from "../components/form-fields.tsx";
import { PagedList } from "../components/paged-list.tsx";
import { text } from "../text/text.ts";

const pageSize = 10;

interface NameChoicesProps {
  readonly field: string;
  readonly label: string;
  readonly list: List<{ readonly name: string }>;
  /** What is chosen at first. */
  readonly chosen: readonly string[];
  readonly none?: ComponentChildren;
}

/** The form gets every chosen name, also those on other pages and while the list loads. */
export function NameChoices({ field, label, list, chosen: initial, none }: NameChoicesProps) {
  const [chosen, setChosen] = useState(new Set(initial));
  // The first page also shows these two, wherever they are in the list, so that it tells what will be saved.
  const pinned = initial.slice(0, pageSize);
  const [toggled, setToggled] = useState<readonly string[]>([]);
  const toggle = (name: string) => {
    const changed = new Set(chosen);
    if (!changed.delete(name)) changed.add(name);
    setChosen(changed);
    setToggled([...toggled, name]);
  };
  return (
    <>
      {[...chosen].map((name) => (
        <input key={name} type="hidden" name={field} value={name} />
      ))}
      <PagedList label={label} read={list} pageSize={pageSize} none={none}>
        {({ entries, next }, { search, after }) => {
          const extra = (names: readonly string[]) =>
            names.filter((name) => after === undefined && hasText([name], search));
          const names = new Set([...extra(pinned), ...entries.map(({ name }) => name), ...extra(toggled)]);
          return (
            <div class="fields">
              {[...names].map((name) => (
                <Choice
                  key={name}
                  label={escapeUnprintable(name)}
                  checked={chosen.has(name)}
                  onChange={() => toggle(name)}
                />
              ))}
              {(next ?? after ?? search) !== undefined && <p class="dim">{text.value.lists.chosen(chosen.size)}</p>}
            </div>
          );
        }}
      </PagedList>
    </>
  );
}

interface ChoicesProps extends Pick<NameChoicesProps, "chosen"> {
  readonly client: DepositoClient;
}

/** The field `policy`. It is folded away while no policy is attached. */
export function PolicyChoices({ client, chosen, except }: ChoicesProps & { readonly except?: string | undefined }) {
  const { users: strings, policies } = text.value.access;
  const list = only(policyList(client), ({ name }) => name !== except);
  return (
    <details open={chosen.length > 0}>
      <summary>{strings.policies}</summary>
      <div class="fields">
        <p class="dim">{strings.policiesHelp}</p>
        <NameChoices field="policy" label={policies.title} list={list} chosen={chosen} />
      </div>
    </details>
  );
}

/** The field `user`. It omits the people from the provider, which decides their policies. */
export function UserChoices({ client, label, chosen }: ChoicesProps & Pick<NameChoicesProps, "label">) {
  const list = only(userList(client), ({ person }: User) => person === undefined);
  const none = <p class="dim">{text.value.access.users.none}</p>;
  return (
    <fieldset class="fields field-group">
      <legend>{label}</legend>
      <NameChoices field="user" {...{ label, list, chosen, none }} />
    </fieldset>
  );
}

export function chosenNames(form: HTMLFormElement, field: string): string[] {
  return new FormData(form).getAll(field).filter((value) => typeof value === "string");
}
