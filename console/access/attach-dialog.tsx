/** The dialog that chooses the users and groups that have a policy. */

import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import type { DepositoClient } from "../../client/index.ts";
import { groupList } from "../../client/operations/lists.ts";
import type { Policy } from "../../client/wire/policy.ts";
import { Confirm } from "../components/dialog.tsx";
import { without } from "../state/access/save-policy.ts";
import { text } from "../text/text.ts";
import { chosenNames, NameChoices, UserChoices } from "./name-choices.tsx";
import { PolicyRights } from "./rights-list.tsx";

interface AttachDialogProps {
  readonly client: DepositoClient;
  readonly policy: Policy;
  readonly onClose: () => void;
  /** Also called after a failure, because each user and group takes a request of its own. */
  readonly onChange: () => void;
}

export function AttachDialog({ client, policy, onClose, onChange }: AttachDialogProps) {
  const { access } = text.value;
  const save = async (form: HTMLFormElement) => {
    const [users, groups] = [chosenNames(form, "user"), chosenNames(form, "group")];
    // Attaching comes first, so that a denial that moves from a user to their group holds throughout.
    for (const name of without(users, policy.users)) await client.setUser(name, { attach: [policy.name] });
    for (const name of without(groups, policy.groups)) await client.setGroup(name, { attach: [policy.name] });
    for (const name of without(policy.users, users)) await client.setUser(name, { detach: [policy.name] });
    for (const name of without(policy.groups, groups)) await client.setGroup(name, { detach: [policy.name] });
  };
  return (
    <Confirm
      title={access.policies.attachPolicy(escapeUnprintable(policy.name))}
      detail={access.users.editDetail}
      action={access.users.save}
      onClose={onClose}
      onConfirm={(form) => save(form).finally(onChange)}
    >
      <PolicyRights policy={policy} />
      <UserChoices client={client} label={access.users.title} chosen={policy.users} />
      <fieldset class="fields field-group">
        <legend>{access.groups.title}</legend>
        <NameChoices
          field="group"
          label={access.groups.title}
          list={groupList(client)}
          chosen={policy.groups}
          none={<p class="dim">{access.groups.none}</p>}
        />
      </fieldset>
    </Confirm>
  );
}
