/** The Access page's dialogs that add a user, edit a user's rights, and set a new password. */

import { useId, useState } from "preact/hooks";
import { rightsToSend } from "../../client/base/rights.ts";
import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import type { DepositoClient, User } from "../../client/index.ts";
import type { Policy } from "../../client/wire/policy.ts";
import { Button } from "../components/button.tsx";
import { Confirm } from "../components/dialog.tsx";
import { Field, fieldValue } from "../components/form-fields.tsx";
import { generatePassword } from "../state/access/generate-password.ts";
import { confirmMissingBuckets } from "../state/access/missing-buckets.ts";
import { foldersOf, rowsOfFolders, withNewRow } from "../state/access/rights-draft.ts";
import { denialPolicyOf, saveUser } from "../state/access/save-policy.ts";
import { baseUrl } from "../state/base-url.ts";
import { cluster } from "../state/cluster.ts";
import { text } from "../text/text.ts";
import { chosenNames, PolicyChoices } from "./name-choices.tsx";
import { policyMessageOf } from "./policy-fields.tsx";
import { RightsFields } from "./rights-fields.tsx";
import { UserRights } from "./rights-list.tsx";
import { ShownOnce } from "./shown-once.tsx";

export interface UserCredentials {
  readonly name: string;
  readonly password: string;
}

interface DialogProps<Saved> {
  readonly client: DepositoClient;
  readonly onClose: () => void;
  readonly onSaved: (saved: Saved) => void;
}

export function AddUserDialog({ client, onClose, onSaved }: DialogProps<UserCredentials>) {
  const { users: strings, label } = text.value.access;
  const [rows, setRows] = useState(withNewRow([]));
  const add = async (form: HTMLFormElement) => {
    const credentials = { name: fieldValue(form, "name"), password: fieldValue(form, "password") };
    const { rights, denied } = foldersOf(rows);
    const chosen = { user: credentials.name, existing: undefined, denied, policies: chosenNames(form, "policy") };
    await confirmMissingBuckets(client, rows);
    await saveUser(client, chosen, async (policies) => {
      await client.addUser({ ...credentials, rights: rightsToSend(rights), policies });
    });
    onSaved(credentials);
  };
  return (
    <Confirm title={strings.add} detail={strings.addDetail} action={strings.add} onClose={onClose} onConfirm={add}>
      <Field label={label} name="name" required autocomplete="off" spellcheck={false} autocapitalize="none" />
      <PasswordField />
      <RightsFields rows={rows} holder="user" onChange={setRows} />
      <PolicyChoices client={client} chosen={[]} />
    </Confirm>
  );
}

interface EditRightsProps extends DialogProps<void> {
  readonly user: User;
  /** From `readUserPolicies`. */
  readonly policies: readonly Policy[];
}

export function EditRightsDialog({ client, user, policies: all, onClose, onSaved }: EditRightsProps) {
  const { users: strings } = text.value.access;
  const existing = denialPolicyOf(user.name, all);
  const [rows, setRows] = useState(rowsOfFolders({ rights: user.rights, denied: existing?.folders?.denied ?? [] }));
  const { rights, denied } = foldersOf(rows);
  const send = async (policies: readonly string[]) => {
    // Unchanged policies are not sent, so that one that was attached meanwhile stays.
    const isChanged = policies.toSorted().join() !== user.policies.toSorted().join();
    await client.setUser(user.name, {
      rights: rightsToSend(rights),
      ifRights: user.rights,
      ...(isChanged && { policies, ifPolicies: user.policies }),
    });
  };
  const save = async (form: HTMLFormElement) => {
    await confirmMissingBuckets(client, rows);
    await saveUser(client, { user: user.name, existing, denied, policies: chosenNames(form, "policy") }, send);
    onSaved();
  };
  return (
    <Confirm
      title={strings.rightsOf(escapeUnprintable(user.name))}
      detail={strings.editDetail}
      action={strings.save}
      onClose={onClose}
      messageOf={policyMessageOf}
      onConfirm={save}
    >
      <RightsFields rows={rows} holder="user" onChange={setRows} />
      <PolicyChoices
        client={client}
        except={existing?.name}
        chosen={user.policies.filter((name) => name !== existing?.name)}
      />
    </Confirm>
  );
}

export function NewPasswordDialog({
  client,
  user,
  onClose,
  onSaved,
}: DialogProps<UserCredentials> & { readonly user: User }) {
  const { users: strings } = text.value.access;
  const { name } = user;
  const save = async (form: HTMLFormElement) => {
    const password = fieldValue(form, "password");
    const shown = user.hasPublishedPassword && { ifRights: user.rights, ifPolicies: user.policies };
    await client.setUser(name, { password, ...shown });
    onSaved({ name, password });
  };
  return (
    <Confirm
      title={strings.newPasswordOf(escapeUnprintable(name))}
      detail={strings.newPasswordDetail}
      action={strings.save}
      onClose={onClose}
      onConfirm={save}
    >
      <PasswordField />
      {user.hasPublishedPassword && (
        <div>
          <p>{strings.gainsRights}</p>
          <UserRights user={user} />
        </div>
      )}
    </Confirm>
  );
}

/** The password is visible, because it is somebody else's: a password manager must not take it for the owner's. */
function PasswordField() {
  const { access, signIn } = text.value;
  const [password, setPassword] = useState("");
  const helpId = useId();
  return (
    <>
      <div class="field-with-button">
        <Field
          label={signIn.password}
          name="password"
          class="mono"
          required
          value={password}
          autocomplete="off"
          spellcheck={false}
          autocapitalize="none"
          aria-describedby={helpId}
          onInput={({ currentTarget }) => setPassword(currentTarget.value)}
        />
        <Button onClick={() => setPassword(generatePassword())}>{access.users.generate}</Button>
      </div>
      <p id={helpId} class="dim field-help">
        {access.users.passwordHelp}
      </p>
    </>
  );
}

/** Shows what the user needs to sign in, until the owner confirms that it is saved. */
export function UserCredentialsDialog({ name, password, onClose }: UserCredentials & { readonly onClose: () => void }) {
  const { access, signIn } = text.value;
  return (
    <ShownOnce
      title={access.users.handOver(escapeUnprintable(name))}
      onClose={onClose}
      detail={access.users.handOverDetail}
      values={[
        [access.consoleAddress, `${cluster.value?.consoleUrl ?? baseUrl}/console`],
        [signIn.user, name],
        [signIn.password, password],
      ]}
    />
  );
}
