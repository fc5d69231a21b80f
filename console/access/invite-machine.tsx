/** The operator's button and dialogs that invite a machine: they issue a token, and show the line that uses it. */

import { useState } from "preact/hooks";
import { joinCommand } from "../../client/display/join-command.ts";
import type { InvitationJson, OperatorClient } from "../../client/index.ts";
import { Button } from "../components/button.tsx";
import { Confirm, Dialog } from "../components/dialog.tsx";
import { fieldValue, Select } from "../components/form-fields.tsx";
import { dateTime, list } from "../format.ts";
import { text } from "../text/text.ts";
import { ShellCommands } from "./shell-commands.tsx";

export function InviteMachine({ operator }: { readonly operator: OperatorClient }) {
  const { invite: strings, expires } = text.value.access;
  const [isAsking, setAsking] = useState(false);
  const [invitation, setInvitation] = useState<InvitationJson>();
  const invite = async (form: HTMLFormElement) =>
    setInvitation(await operator.invite({ expiresInSeconds: Number(fieldValue(form, "seconds")) }));
  return (
    <>
      <Button class="quiet invite" onClick={() => setAsking(true)}>
        {strings.title}
      </Button>
      {isAsking && (
        <Confirm
          title={strings.title}
          detail={strings.detail}
          action={strings.create}
          onClose={() => setAsking(false)}
          onConfirm={invite}
        >
          <Select label={expires} options={Object.entries(strings.expiryOptions)} name="seconds" />
        </Confirm>
      )}
      {invitation !== undefined && !isAsking && (
        <InvitationDialog invitation={invitation} onClose={() => setInvitation(undefined)} />
      )}
    </>
  );
}

function InvitationDialog({
  invitation,
  onClose,
}: {
  readonly invitation: InvitationJson;
  readonly onClose: () => void;
}) {
  const { access, close } = text.value;
  const { invite: strings } = access;
  const addresses = list(invitation.addresses);
  return (
    // The command has a token that cannot be shown again.
    <Dialog title={strings.created} onClose={undefined}>
      <div class="fields">
        <p>{strings.paste(dateTime(invitation.expiresAt))}</p>
        <ShellCommands commands={joinCommand(invitation)} label={strings.command} />
        <p>{strings.keepSecret}</p>
        {invitation.needsTls && <p>{strings.needsTls}</p>}
        <p>{invitation.isLocalOnly ? <em>{strings.localOnly(addresses)}</em> : strings.mustReach(addresses)}</p>
        <div class="dialog-actions">
          <Button class="primary" onClick={onClose}>
            {close}
          </Button>
        </div>
      </div>
    </Dialog>
  );
}
