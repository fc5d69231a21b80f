/** The table of a client's policies on the Access page, with the actions that manage them. */

import { useState } from "preact/hooks";
import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import type { DepositoClient } from "../../client/index.ts";
import { bucketPolicyList, policyList } from "../../client/operations/lists.ts";
import type { Policy } from "../../client/wire/policy.ts";
import { ActionTable } from "../components/action-table.tsx";
import { useAction } from "../components/async-hooks.ts";
import { Button } from "../components/button.tsx";
import { Confirm } from "../components/dialog.tsx";
import { ErrorMessage } from "../components/error-message.tsx";
import { MenuButton } from "../components/menu.tsx";
import { PagedList } from "../components/paged-list.tsx";
import { text } from "../text/text.ts";
import { AttachDialog } from "./attach-dialog.tsx";
import { BucketPolicyDialog, PolicyDialog } from "./policy-dialog.tsx";
import { holdersText } from "./policy-fields.tsx";
import { PolicyRights } from "./rights-list.tsx";

type Verb = "edit" | "attach" | "remove";
type Task =
  | { readonly type: "add" }
  | { readonly type: Verb; readonly policy: Policy }
  | { readonly type: "bucket"; readonly bucket: string };

interface PoliciesProps {
  readonly client: DepositoClient;
  /** Counts the changes to users, groups, policies and keys. */
  readonly changes: number;
  readonly onChange: () => void;
}

export function Policies({ client, changes, onChange }: PoliciesProps) {
  const { access } = text.value;
  const { policies: strings } = access;
  const [task, setTask] = useState<Task>();
  const { error: actionError, run } = useAction();
  const [isOpen, setOpen] = useState(false);
  // The list may be hours old, and a dialog must start from the present policy.
  const start = (type: Verb, name: string) =>
    void run(async () => setTask({ type, policy: await client.policies.get(name) }));
  const rowOf = (policy: Policy) => (
    <PolicyRow key={policy.name} policy={policy} onTask={(type) => start(type, policy.name)} />
  );
  const titles = [access.label, access.users.rights, strings.holders];
  const tablesOf = (policies: readonly Policy[], search: string | undefined) => {
    const { shown = [], folded = [] } = Object.groupBy(policies, (policy) =>
      search === undefined && policy.builtIn && holdersText(policy) === "" ? "folded" : "shown",
    );
    return (
      <>
        {shown.length > 0 && (
          <ActionTable label={strings.title} titles={titles}>
            {shown.map(rowOf)}
          </ActionTable>
        )}
        {folded.length > 0 && (
          <details>
            <summary>{strings.showBuiltIn}</summary>
            <ActionTable label={strings.showBuiltIn} titles={titles}>
              {folded.map(rowOf)}
            </ActionTable>
          </details>
        )}
      </>
    );
  };
  const dialog = { client, onClose: () => setTask(undefined) };
  const offerToAttach = (name: string) => {
    onChange();
    start("attach", name);
  };
  return (
    <details onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
      <summary>
        <h1>{strings.title}</h1>
      </summary>
      <div class="section-head">
        <p class="dim">{strings.help}</p>
        <Button onClick={() => setTask({ type: "add" })}>{strings.add}</Button>
      </div>
      <ErrorMessage error={actionError} />
      {isOpen && (
        <>
          <PagedList label={strings.title} read={policyList(client)} version={changes}>
            {({ entries }, { search }) => tablesOf(entries, search)}
          </PagedList>
          <PagedList label={strings.ofBuckets} read={bucketPolicyList(client)} version={changes}>
            {({ entries }) =>
              entries.length > 0 && (
                <ActionTable label={strings.ofBuckets} titles={[strings.ofBuckets]}>
                  {entries.map(({ bucket }) => (
                    <BucketRow key={bucket} bucket={bucket} onEdit={() => setTask({ type: "bucket", bucket })} />
                  ))}
                </ActionTable>
              )
            }
          </PagedList>
        </>
      )}
      {task?.type === "add" && <PolicyDialog {...dialog} policy={undefined} onSaved={offerToAttach} />}
      {task?.type === "edit" && <PolicyDialog {...dialog} policy={task.policy} onSaved={onChange} />}
      {task?.type === "attach" && <AttachDialog {...dialog} policy={task.policy} onChange={onChange} />}
      {task?.type === "bucket" && <BucketPolicyDialog {...dialog} bucket={task.bucket} onSaved={onChange} />}
      {task?.type === "remove" && (
        <Confirm
          title={strings.remove(escapeUnprintable(task.policy.name))}
          detail={strings.removeDetail}
          action={access.remove}
          isDestructive
          onClose={dialog.onClose}
          onConfirm={() => client.policies.remove(task.policy.name).then(onChange)}
        />
      )}
    </details>
  );
}

function PolicyRow({ policy, onTask }: { readonly policy: Policy; readonly onTask: (verb: Verb) => void }) {
  const { access } = text.value;
  const { policies: strings } = access;
  const name = escapeUnprintable(policy.name);
  const items = [
    { label: strings.attach, run: () => onTask("attach") },
    ...(policy.builtIn ? [] : [{ label: access.remove, isDestructive: true, run: () => onTask("remove") }]),
  ];
  return (
    <tr>
      <th scope="row">
        {name}
        {policy.builtIn && <small>{strings.builtIn}</small>}
      </th>
      <td class="wide">
        <PolicyRights policy={policy} />
      </td>
      <td data-title={strings.holders}>{holdersText(policy) || strings.nobody}</td>
      <td class="act">
        <Button class="quiet" aria-label={strings.editPolicy(name)} onClick={() => onTask("edit")}>
          {access.groups.edit}
        </Button>
        <MenuButton label={strings.actionsFor(name)} icon="more" isIconOnly class="quiet" groups={[items]} />
      </td>
    </tr>
  );
}

function BucketRow({ bucket, onEdit }: { readonly bucket: string; readonly onEdit: () => void }) {
  const { policies: strings, groups } = text.value.access;
  const title = strings.ofBucket(escapeUnprintable(bucket));
  return (
    <tr>
      <th scope="row">{title}</th>
      <td class="act">
        <Button class="quiet" aria-label={`${groups.edit}: ${title}`} onClick={onEdit}>
          {groups.edit}
        </Button>
      </td>
    </tr>
  );
}
