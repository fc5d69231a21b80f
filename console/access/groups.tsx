/** The table of a client's groups on the Access page, with the dialogs that manage them. */

import { useState } from "preact/hooks";
import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import type { DepositoClient, Group, PageRequest } from "../../client/index.ts";
import { groupList } from "../../client/operations/lists.ts";
import type { Policy } from "../../client/wire/policy.ts";
import { ActionTable } from "../components/action-table.tsx";
import { useAction } from "../components/async-hooks.ts";
import { Button } from "../components/button.tsx";
import { Confirm } from "../components/dialog.tsx";
import { ErrorMessage } from "../components/error-message.tsx";
import { Choice, Field, fieldValue } from "../components/form-fields.tsx";
import { PagedList } from "../components/paged-list.tsx";
import { confirmMissingBuckets } from "../state/access/missing-buckets.ts";
import { foldersOf, rowsOfFolders, withNewRow } from "../state/access/rights-draft.ts";
import { folderPolicyOf, readGroupPolicies, saveGroup, without } from "../state/access/save-policy.ts";
import { text } from "../text/text.ts";
import { chosenNames, PolicyChoices, UserChoices } from "./name-choices.tsx";
import { namesText, policyMessageOf } from "./policy-fields.tsx";
import { RightsFields } from "./rights-fields.tsx";
import { PolicyRights, RightsList } from "./rights-list.tsx";

type Task =
  | { readonly type: "edit"; readonly group: Group | undefined; readonly policies: readonly Policy[] }
  | { readonly type: "remove"; readonly group: Group };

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
  const { error: actionError, run } = useAction();
  const read = async (request: PageRequest & { readonly signal: AbortSignal }) => {
    const page = await groupList(client)(request);
    return { ...page, policies: await readGroupPolicies(client, page.entries, request.signal) };
  };
  // The list may be hours old, and the dialog must show the members whom a change of folders affects.
  const edit = ({ name }: Group) =>
    void run(async () => {
      const group = await client.group(name);
      setTask({ type: "edit", group, policies: await readGroupPolicies(client, [group]) });
    });
  const close = () => setTask(undefined);
  return (
    <section>
      <div class="section-head">
        <h1>{strings.title}</h1>
        <Button onClick={() => setTask({ type: "edit", group: undefined, policies: [] })}>{strings.add}</Button>
      </div>
      <p class="dim">{strings.help}</p>
      <ErrorMessage error={actionError} />
      <PagedList label={strings.title} read={read} version={changes} none={<p>{strings.none}</p>}>
        {({ entries: groups, policies }) =>
          groups.length > 0 && (
            <ActionTable
              label={strings.title}
              titles={[access.label, access.users.rights, strings.members, access.state]}
            >
              {groups.map((group) => (
                <GroupRow
                  key={group.name}
                  group={group}
                  policies={policies}
                  onEdit={() => edit(group)}
                  onRemove={() => setTask({ type: "remove", group })}
                />
              ))}
            </ActionTable>
          )
        }
      </PagedList>
      {task?.type === "edit" && (
        <GroupDialog client={client} group={task.group} policies={task.policies} onClose={close} onSaved={onChange} />
      )}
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

interface GroupRowProps {
  readonly group: Group;
  readonly policies: readonly Policy[];
  readonly onEdit: () => void;
  readonly onRemove: () => void;
}

function GroupRow({ group, policies, onEdit, onRemove }: GroupRowProps) {
  const { access } = text.value;
  const { groups: strings } = access;
  // Several policies can override each other. The row of each member shows the result.
  const only = group.policies.length === 1 ? policies.find((policy) => policy.name === group.policies[0]) : undefined;
  const own = folderPolicyOf(group.name, policies);
  const shown = own ?? only;
  const others = group.policies.filter((each) => each !== own?.name);
  const name = escapeUnprintable(group.name);
  return (
    <tr>
      <th scope="row">{name}</th>
      <td class="wide">
        {shown !== undefined && <PolicyRights policy={shown} />}
        {group.policies.length === 0 && <RightsList rights={[]} />}
        {others.length > 0 && <small>{access.users.withPolicies(escapeUnprintable(others.join(", ")))}</small>}
      </td>
      <td data-title={strings.members}>{namesText(group.members)}</td>
      <td>{group.disabled ? <em>{access.states.disabled}</em> : access.states.active}</td>
      <td class="act">
        <Button class="quiet" aria-label={strings.editGroup(name)} onClick={onEdit}>
          {strings.edit}
        </Button>
        <Button class="quiet" aria-label={strings.remove(name)} onClick={onRemove}>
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
  readonly policies: readonly Policy[];
  readonly onClose: () => void;
  readonly onSaved: () => void;
}

function GroupDialog({ client, group, policies, onClose, onSaved }: GroupDialogProps) {
  const { access } = text.value;
  const { groups: strings } = access;
  const folderPolicy = group && folderPolicyOf(group.name, policies);
  const shownAsFolders = folderPolicy === undefined ? [] : [folderPolicy.name];
  const [initialRows] = useState(group === undefined ? withNewRow([]) : rowsOfFolders(folderPolicy?.folders));
  const [rows, setRows] = useState(initialRows);
  const save = (form: HTMLFormElement) =>
    saveGroup(
      client,
      { group, policies },
      {
        name: group?.name ?? fieldValue(form, "name"),
        members: chosenNames(form, "user"),
        policies: [...shownAsFolders, ...chosenNames(form, "policy")],
        disabled: new FormData(form).has("disabled"),
        folders: rows === initialRows ? undefined : foldersOf(rows),
      },
    );
  return (
    <Confirm
      title={group === undefined ? strings.add : strings.editGroup(escapeUnprintable(group.name))}
      detail={access.users.editDetail}
      action={group === undefined ? strings.add : access.users.save}
      onClose={onClose}
      messageOf={policyMessageOf}
      onConfirm={async (form) => {
        await confirmMissingBuckets(client, rows);
        await save(form).finally(onSaved);
      }}
    >
      {group === undefined && (
        <Field label={access.label} name="name" required maxLength={128} spellcheck={false} autocapitalize="none" />
      )}
      <RightsFields rows={rows} holder="policy" onChange={setRows} />
      <PolicyChoices
        client={client}
        except={folderPolicy?.name}
        chosen={without(group?.policies ?? [], shownAsFolders)}
      />
      <UserChoices client={client} label={strings.members} chosen={group?.members ?? []} />
      {group !== undefined && <Choice label={strings.disabled} name="disabled" defaultChecked={group.disabled} />}
    </Confirm>
  );
}
