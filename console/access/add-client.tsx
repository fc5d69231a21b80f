/** The operator's button and dialogs that add a client, and show its secret once. */

import { useState } from "preact/hooks";
import type { OperatorClient, RegisteredClient } from "../../client/index.ts";
import { Confirm, Dialog } from "../components/dialog.tsx";
import { fieldValue } from "../components/form-fields.ts";
import { baseUrl } from "../state/base-url.ts";
import { text } from "../text/text.ts";
import { ShownOnce } from "./shown-once.tsx";

export function AddClient({ operator, onAdded }: { readonly operator: OperatorClient; readonly onAdded: () => void }) {
  const { access, signIn } = text.value;
  const [isAsking, setAsking] = useState(false);
  const [added, setAdded] = useState<RegisteredClient>();
  const add = async (form: HTMLFormElement) => {
    setAdded(await operator.addClient({ label: fieldValue(form, "label") }));
    onAdded();
  };
  return (
    <>
      <button type="button" class="button" onClick={() => setAsking(true)}>
        {access.addClient}
      </button>
      {isAsking && (
        <Confirm
          title={access.addClient}
          detail={access.clientsHelp}
          action={access.addClient}
          onClose={() => setAsking(false)}
          onConfirm={add}
        >
          <label>
            <span>{access.label}</span>
            <input name="label" required maxLength={200} />
          </label>
        </Confirm>
      )}
      {added !== undefined && !isAsking && (
        <Dialog title={signIn.registered} onClose={() => setAdded(undefined)}>
          <p>{access.clientAdded}</p>
          <ShownOnce
            values={[
              [access.consoleAddress, `${baseUrl}/console`],
              [signIn.clientId, added.clientId],
              [signIn.secret, added.secret],
            ]}
          />
          <div class="dialog-actions">
            <button type="button" class="button primary" onClick={() => setAdded(undefined)}>
              {access.secretSaved}
            </button>
          </div>
        </Dialog>
      )}
    </>
  );
}
