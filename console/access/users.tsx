/** The table of a client's users on the Access page, with the actions that manage them. */

import { useState } from "preact/hooks";
import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import type { DepositoClient, FailedRequestJson, PageRequest, User } from "../../client/index.ts";
import { userList } from "../../client/operations/lists.ts";
import type { Policy } from "../../client/wire/policy.ts";
import { ActionTable } from "../components/action-table.tsx";
import { useAction } from "../components/async-hooks.ts";
import { Button } from "../components/button.tsx";
import { Confirm } from "../components/dialog.tsx";
import { ErrorMessage } from "../components/error-message.tsx";
import { MenuButton } from "../components/menu.tsx";
import { PagedList } from "../components/paged-list.tsx";
import { denialPolicyOf, readUserPolicies } from "../state/access/save-policy.ts";
import { text } from "../text/text.ts";
import { AdministratorDialog, DisableDialog } from "./administrator-dialog.tsx";
import { CheckAccessDialog } from "./check-access-dialog.tsx";
import { LastRefusal } from "./last-refusal.tsx";
import { lastUseText } from "./last-use.ts";
import { keyChoiceIn, LastingKeys } from "./lasting-keys.tsx";
import { UserRights } from "./rights-list.tsx";
import {
  AddUserDialog,
  EditRightsDialog,
  NewPasswordDialog,
  type UserCredentials,
  UserCredentialsDialog,
} from "./user-dialogs.tsx";

interface UserTask {
  readonly type: "rights" | "check" | "password" | "sign-out" | "admin" | "disable" | "remove";
  readonly user: User;
}
type Task = { readonly type: "add" } | (UserTask & { readonly policies?: readonly Policy[] });

interface UsersProps {
  readonly client: DepositoClient;
  /** Counts the changes. The keys depend on it too, because a user's service accounts follow their user. */
  readonly changes: number;
  /** The last refusal of each caller. */
  readonly refusals: ReadonlyMap<string, FailedRequestJson> | undefined;
  readonly onChange: () => void;
}

export function Users({ client, changes, refusals, onChange }: UsersProps) {
  const { access } = text.value;
  const { users: strings } = access;
  const [task, setTask] = useState<Task>();
  const [credentials, setCredentials] = useState<UserCredentials>();
  const { error: actionError, run } = useAction();
  const read = async (request: PageRequest & { readonly signal: AbortSignal }) => {
    const page = await userList(client)(request);
    return { ...page, policies: await readUserPolicies(client, page.entries, request.signal) };
  };
  const toggleDisabled = ({ name, disabled }: User) =>
    run(async () => {
      const user = await client.user(name);
      if (!disabled && user.lastingKeys !== undefined) {
        setTask({ type: "disable", user });
        return;
      }
      await client.setUser(name, { disabled: !disabled });
      onChange();
    });
  // The list may be hours old, and a dialog must show the rights that it saves or puts in force.
  const start = ({ type, user }: UserTask) =>
    run(async () => {
      const current = await client.user(user.name);
      setTask({ type, user: current, policies: await readUserPolicies(client, [current]) });
    });
  const dialog = { client, onClose: () => setTask(undefined) };
  const handOver = (saved: UserCredentials) => {
    onChange();
    setCredentials(saved);
  };
  return (
    <section>
      <div class="section-head">
        <h1>{strings.title}</h1>
        <Button onClick={() => setTask({ type: "add" })}>{strings.add}</Button>
      </div>
      <p class="dim">{strings.help}</p>
      <ErrorMessage error={actionError} />
      <PagedList label={strings.title} read={read} version={changes} none={<p>{strings.none}</p>}>
        {({ entries: users, policies }) =>
          users.length > 0 && (
            <ActionTable label={strings.title} titles={[access.label, strings.rights, access.lastUsed, access.state]}>
              {users.map((user) => (
                <UserRow
                  key={user.name}
                  user={user}
                  denials={denialPolicyOf(user.name, policies)}
                  refusal={refusals?.get(user.name)}
                  onTask={(chosen) => void start(chosen)}
                  onToggleDisabled={() => void toggleDisabled(user)}
                />
              ))}
            </ActionTable>
          )
        }
      </PagedList>
      {task?.type === "add" && <AddUserDialog {...dialog} onSaved={handOver} />}
      {task?.type === "rights" && (
        <EditRightsDialog {...dialog} policies={task.policies ?? []} user={task.user} onSaved={onChange} />
      )}
      {task?.type === "check" && <CheckAccessDialog {...dialog} name={task.user.name} />}
      {task?.type === "password" && <NewPasswordDialog {...dialog} user={task.user} onSaved={handOver} />}
      {task?.type === "admin" && (
        <AdministratorDialog {...dialog} user={task.user} name={nameOf(task.user)} onSaved={onChange} />
      )}
      {task?.type === "sign-out" && (
        <Confirm
          title={strings.signOutUser(nameOf(task.user))}
          detail={strings.signOutDetail}
          action={strings.signOut}
          onClose={dialog.onClose}
          onConfirm={async () => void (await client.setUser(task.user.name, { signOut: true }))}
        />
      )}
      {task?.type === "remove" && (
        <Confirm
          title={strings.remove(nameOf(task.user))}
          detail={task.user.person === undefined ? strings.removeDetail : strings.removePersonDetail}
          action={access.remove}
          isDestructive
          onClose={dialog.onClose}
          onConfirm={async (form) => {
            await client.removeUser(task.user.name, keyChoiceIn(form));
            const denials = denialPolicyOf(task.user.name, task.policies ?? []);
            // The user is gone either way, and an administrator who has removed themselves can no longer tidy up.
            if (denials !== undefined) await client.policies.remove(denials.name).catch(() => undefined);
            onChange();
          }}
        >
          <LastingKeys user={task.user} />
        </Confirm>
      )}
      {task?.type === "disable" && (
        <DisableDialog {...dialog} user={task.user} name={nameOf(task.user)} onSaved={onChange} />
      )}
      {credentials !== undefined && task === undefined && (
        <UserCredentialsDialog {...credentials} onClose={() => setCredentials(undefined)} />
      )}
    </section>
  );
}

function nameOf({ name, person }: User): string {
  return escapeUnprintable(person?.displayName ?? name);
}

interface UserRowProps {
  readonly user: User;
  readonly denials: Policy | undefined;
  readonly refusal: FailedRequestJson | undefined;
  readonly onTask: (task: UserTask) => void;
  readonly onToggleDisabled: () => void;
}

function UserRow({ user, denials, refusal, onTask, onToggleDisabled }: UserRowProps) {
  const { access } = text.value;
  const { users: strings } = access;
  const { person } = user;
  const name = nameOf(user);
  const groups = [
    [
      { label: strings.check.open, run: () => onTask({ type: "check", user }) },
      ...(person === undefined ? [{ label: strings.newPassword, run: () => onTask({ type: "password", user }) }] : []),
      {
        label: user.admin ? access.administrators.demote : access.administrators.promote,
        run: () => onTask({ type: "admin", user }),
      },
      { label: strings.signOut, run: () => onTask({ type: "sign-out", user }) },
      { label: user.disabled ? access.enable : access.disable, run: onToggleDisabled },
    ],
    [{ label: access.remove, isDestructive: true, run: () => onTask({ type: "remove", user }) }],
  ];
  return (
    <tr>
      <th scope="row">
        {name}
        {user.admin && <small>{access.administrators.role}</small>}
        {person !== undefined && <small class="mono">{user.name}</small>}
      </th>
      <td class="wide">
        {user.hasPublishedPassword && (
          <p>
            <em>{strings.publishedPassword}</em>
          </p>
        )}
        <UserRights user={user} denials={denials} />
        {person !== undefined && (
          <small>{escapeUnprintable(strings.fromProvider(person.issuer, person.subject))}</small>
        )}
      </td>
      <td data-title={access.lastUsed}>
        {lastUseText(user.lastUsedAt)}
        <LastRefusal refusal={refusal} />
      </td>
      <td>{user.disabled ? <em>{access.states.disabled}</em> : access.states.active}</td>
      <td class="act">
        {person === undefined && (
          <Button
            class="quiet"
            aria-label={`${strings.editRights}: ${name}`}
            onClick={() => onTask({ type: "rights", user })}
          >
            {strings.editRights}
          </Button>
        )}
        <MenuButton label={strings.actionsFor(name)} icon="more" isIconOnly class="quiet" groups={groups} />
      </td>
    </tr>
  );
}
