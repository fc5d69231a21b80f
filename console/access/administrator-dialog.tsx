/** Confirms that a user becomes an administrator, or stops being one. */

import type { DepositoClient, User } from "../../client/index.ts";
import { Confirm } from "../components/dialog.tsx";
import { refreshAccount, session } from "../state/session.ts";
import { text } from "../text/text.ts";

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
      onConfirm={async () => {
        await client.setUser(user.name, { admin });
        // Administrators can demote themselves.
        await refreshAccount();
        onSaved();
      }}
    />
  );
}
