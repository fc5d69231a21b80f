/**
 * The account menu in the header. It shows who is signed in, and offers a second sign-in (client or operator),
 * a user's change of password, the address for file managers, preferences, keyboard shortcuts and sign-out.
 */

import { useEffect, useRef, useState } from "preact/hooks";
import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import { Button } from "../components/button.tsx";
import { Confirm } from "../components/dialog.tsx";
import { Icon } from "../components/icon.tsx";
import { bytes } from "../format.ts";
import { account, client, operator, refreshAccount, session, signOut } from "../state/session.ts";
import { isHelpOpen } from "../state/shortcuts.ts";
import { isSending } from "../state/transfers/deposits.ts";
import { text } from "../text/text.ts";
import { ChangePassword } from "./change-password.tsx";
import { ConnectDialog } from "./connect-dialog.tsx";
import { Preferences } from "./preference-menus.tsx";
import { ClientForm, OperatorForm } from "./sign-in.tsx";

const menuId = "session-menu";

export function SessionMenu() {
  const strings = text.value.session;
  const [isConfirmingSignOut, setConfirmingSignOut] = useState(false);
  const [isChangingPassword, setChangingPassword] = useState(false);
  const [isConnecting, setConnecting] = useState(false);
  const button = useRef<HTMLButtonElement>(null);
  const user = account.value?.user;
  useEffect(() => {
    if (client.value !== undefined && account.value === undefined) void refreshAccount().catch(() => undefined);
  }, [client.value]);
  // Set only for a person who signed in through the OpenID provider, and so has no password to change here.
  const personName = account.value?.displayName;
  // Despite its name, `isRoot` is also true for an administrator of root's client.
  const rootName = session.value.isRoot === true ? session.value.client?.clientId : undefined;
  const label = escapeUnprintable(personName ?? user ?? rootName ?? account.value?.label ?? strings.anonymous);
  // The root user and administrators are operators without a second sign-in.
  const hasAdminToken = operator.value !== undefined && rootName === undefined;
  const identities = [...(client.value === undefined ? [] : [label]), ...(hasAdminToken ? [strings.operator] : [])];
  const open = (setOpen: (isOpen: boolean) => void) => () => {
    // The menu closes, so the dialog must return the focus to the menu's button.
    button.current?.focus();
    setOpen(true);
  };
  return (
    <div class="session">
      <button
        ref={button}
        type="button"
        class="button quiet"
        popovertarget={menuId}
        aria-label={identities.join(" + ")}
      >
        <Icon name="user" />
        <span class="caption">{identities.join(" + ")}</span>
      </button>
      <div id={menuId} class="menu" popover="auto">
        {user !== undefined && (
          <section>
            <h2>{label}</h2>
            {personName === undefined && <Button onClick={open(setChangingPassword)}>{strings.changePassword}</Button>}
          </section>
        )}
        {client.value !== undefined && (
          <>
            {user === undefined && (
              <ClientSection title={rootName === undefined ? label : text.value.access.rootUser} />
            )}
            <section>
              <Button onClick={open(setConnecting)}>{text.value.connect.title}</Button>
            </section>
          </>
        )}
        {hasAdminToken && (
          <section>
            <h2>{strings.operator}</h2>
          </section>
        )}
        {client.value === undefined && (
          <details>
            <summary>{strings.addClient}</summary>
            <ClientForm />
          </details>
        )}
        {operator.value === undefined && user === undefined && (
          <details>
            <summary>{strings.addOperator}</summary>
            <OperatorForm />
          </details>
        )}
        <Preferences />
        {client.value !== undefined && <p class="dim">{strings.signOutScope}</p>}
        <div class="menu-actions">
          <Button
            popovertarget={menuId}
            onClick={() => {
              isHelpOpen.value = true;
            }}
          >
            {text.value.shortcuts.title}
          </Button>
          <Button onClick={() => (isSending.value ? setConfirmingSignOut(true) : signOut())}>{strings.signOut}</Button>
        </div>
      </div>
      {isChangingPassword && user !== undefined && (
        <ChangePassword user={user} onClose={() => setChangingPassword(false)} />
      )}
      {isConnecting && <ConnectDialog onClose={() => setConnecting(false)} />}
      {isConfirmingSignOut && (
        <Confirm
          title={strings.signOutTitle}
          detail={strings.signOutDetail}
          action={strings.signOut}
          isDestructive
          onClose={() => setConfirmingSignOut(false)}
          onConfirm={async () => signOut()}
        />
      )}
    </div>
  );
}

function ClientSection({ title }: { readonly title: string }) {
  return (
    <section>
      <h2>{title}</h2>
      <p class="mono dim">{session.value.client?.clientId}</p>
      {account.value !== undefined && <p>{text.value.nodes.stored(bytes(account.value.bytes))}</p>}
    </section>
  );
}
