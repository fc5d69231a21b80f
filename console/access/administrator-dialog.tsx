/** Confirms that a user becomes an administrator, stops being one, or is disabled after making keys as one. */

import type { DepositoClient, User } from "../../client/index.ts";
import { Confirm } from "../components/dialog.tsx";
import { refreshAccount, session } from "../state/session.ts";
import { text } from "../text/text.ts";
import { keyChoiceIn, LastingKeys } from "./lasting-keys.tsx";

interface Props {
  readonly client: DepositoClient;
  readonly user: User;
  readonly name: string;
  readonly onSaved: () => void;
  readonly onClose: () => void;
}

export function AdministratorDialog({ client, user, name, onSaved, onClose }: Props) {
  const strings = text.value.access.administrators;
  const admin = user.admin !== true;
  return (
    <Confirm
      title={admin ? strings.promoteTitle(name) : strings.demoteTitle(name)}
      detail={admin ? strings.promoteDetail(session.value.isRoot === true) : strings.demoteDetail}
      action={admin ? strings.promote : strings.demote}
      onClose={onClose}
      onConfirm={async (form) => {
        await client.setUser(user.name, { admin, ...keyChoiceIn(form) });
        // Administrators can demote themselves.
        await refreshAccount();
        onSaved();
      }}
    >
      {!admin && <LastingKeys user={user} />}
    </Confirm>
  );
}

export function DisableDialog({ client, user, name, onSaved, onClose }: Props) {
  const { disable, administrators: strings } = text.value.access;
  return (
    <Confirm
      title={strings.disableTitle(name)}
      detail={strings.disableDetail}
      action={disable}
      onClose={onClose}
      onConfirm={async (form) => {
        await client.setUser(user.name, { disabled: true, ...keyChoiceIn(form) });
        onSaved();
      }}
    >
      <LastingKeys user={user} />
    </Confirm>
  );
}
