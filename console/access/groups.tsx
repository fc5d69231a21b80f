/** The table of a client's groups on the Access page, with the dialogs that manage them. */

import { useState } from "preact/hooks";
import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import type { DepositoClient, Group } from "../../client/index.ts";
import { ActionTable } from "../components/action-table.tsx";
import { useQuery } from "../components/async-hooks.ts";
import { Button } from "../components/button.tsx";
import { Confirm } from "../components/dialog.tsx";
import { ErrorMessage } from "../components/error-message.tsx";
import { Choice, Field, fieldValue } from "../components/form-fields.tsx";
import { owner } from "../state/session.ts";
import { text } from "../text/text.ts";

type Task = { readonly type: "edit"; readonly group?: Group } | { readonly type: "remove"; readonly group: Group };

interface GroupsProps {
  readonly client: DepositoClient;
  /** Counts the changes to users, groups and keys. */
  readonly changes: number;
  readonly onChange: () => void;
}

export function Groups({ client, changes, onChange }: GroupsProps) {
  const { access } = text.value;
  const { groups: strings } = access;
  const [task, setTask] = useState<Task>();
  const { data: groups, error } = useQuery(`${owner.value} ${changes}`, (signal) => client.groups({ signal }));
  const close = () => setTask(undefined);
  return (
    <section>
      <div class="section-head">
        <h1>{strings.title}</h1>
        <Button onClick={() => setTask({ type: "edit" })}>{strings.add}</Button>
      </div>
      <p class="dim">{strings.help}</p>
      <ErrorMessage error={error} />
      {groups?.length === 0 && <p>{strings.none}</p>}
      {groups !== undefined && groups.length > 0 && (
        <ActionTable label={strings.title} titles={[access.label, strings.members, strings.policies, access.state]}>
          {groups.map((group) => (
            <GroupRow key={group.name} group={group} onTask={setTask} />
          ))}
        </ActionTable>
      )}
      {task?.type === "edit" && <GroupDialog client={client} group={task.group} onClose={close} onSaved={onChange} />}
      {task?.type === "remove" && (
        <Confirm
          title={strings.remove(escapeUnprintable(task.group.name))}
          detail={strings.removeDetail}
          action={access.remove}
          isDestructive
          onClose={close}
          onConfirm={async () => {
            await client.removeGroup(task.group.name);
            onChange();
          }}
        />
      )}
    </section>
  );
}

function GroupRow({ group, onTask }: { readonly group: Group; readonly onTask: (task: Task) => void }) {
  const { access } = text.value;
  const { groups: strings } = access;
  const name = escapeUnprintable(group.name);
  return (
    <tr>
      <th scope="row">{name}</th>
      <td data-title={strings.members}>{group.members.join(", ")}</td>
      <td data-title={strings.policies}>{group.policies.join(", ")}</td>
      <td>{group.disabled ? <em>{access.states.disabled}</em> : access.states.active}</td>
      <td class="act">
        <Button class="quiet" aria-label={strings.editGroup(name)} onClick={() => onTask({ type: "edit", group })}>
          {strings.edit}
        </Button>
        <Button class="quiet" aria-label={strings.remove(name)} onClick={() => onTask({ type: "remove", group })}>
          {access.remove}
        </Button>
      </td>
    </tr>
  );
}

interface GroupDialogProps {
  readonly client: DepositoClient;
  /** Undefined for a new group. */
  readonly group: Group | undefined;
  readonly onClose: () => void;
  readonly onSaved: () => void;
}

function GroupDialog({ client, group, onClose, onSaved }: GroupDialogProps) {
  const { access } = text.value;
  const { groups: strings } = access;
  const { data: users, error } = useQuery(owner.value ?? "", (signal) => client.users({ signal }));
  // The members are there before the users have loaded, so that saving early does not remove them.
  const candidates = [
    ...new Set([
      ...(group?.members ?? []),
      ...(users ?? []).flatMap(({ name, person }) => (person === undefined ? name : [])),
    ]),
  ];
  return (
    <Confirm
      title={group === undefined ? strings.add : strings.editGroup(escapeUnprintable(group.name))}
      detail={access.users.editDetail}
      action={group === undefined ? strings.add : access.users.save}
      onClose={onClose}
      onConfirm={async (form) => {
        await saveGroup(client, group, form);
        onSaved();
      }}
    >
      {group === undefined && (
        <Field label={access.label} name="name" required maxLength={128} spellcheck={false} autocapitalize="none" />
      )}
      <Field
        label={strings.policies}
        name="policies"
        defaultValue={group?.policies.join(", ") ?? ""}
        spellcheck={false}
        autocapitalize="none"
        aria-describedby="policies-help"
      />
      <p id="policies-help" class="dim">
        {strings.policiesHelp}
      </p>
      <fieldset class="fields field-group">
        <legend>{strings.members}</legend>
        <ErrorMessage error={error} />
        {users?.length === 0 && <p class="dim">{access.users.none}</p>}
        {candidates.map((name) => (
          <Choice
            key={name}
            label={name}
            name="member"
            value={name}
            defaultChecked={group?.members.includes(name) === true}
          />
        ))}
      </fieldset>
      {group !== undefined && <p class="dim">{access.users.narrowedByGroup}</p>}
      {group !== undefined && <Choice label={strings.disabled} name="disabled" defaultChecked={group.disabled} />}
    </Confirm>
  );
}

/** Sends only what was changed in the form, because the list that it was filled from may be hours old. */
function saveGroup(client: DepositoClient, before: Group | undefined, form: HTMLFormElement): Promise<Group> {
  const data = new FormData(form);
  const members = data.getAll("member").filter((value) => typeof value === "string");
  const policies = fieldValue(form, "policies")
    .split(/[\s,]+/)
    .filter(Boolean);
  if (before === undefined) return client.addGroup({ name: fieldValue(form, "name"), members, policies });
  const without = (all: readonly string[], some: readonly string[]) => all.filter((each) => !some.includes(each));
  const disabled = data.has("disabled");
  return client.setGroup(before.name, {
    addMembers: without(members, before.members),
    removeMembers: without(before.members, members),
    attach: without(policies, before.policies),
    detach: without(before.policies, policies),
    ...(disabled !== before.disabled && { disabled }),
  });
}
