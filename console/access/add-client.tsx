/** The operator's button and dialogs that add a client, and show its secret once. */

import { useState } from "preact/hooks";
import type { OperatorClient, RegisteredClient } from "../../client/index.ts";
import { Button } from "../components/button.tsx";
import { Confirm } from "../components/dialog.tsx";
import { Field, fieldValue } from "../components/form-fields.tsx";
import { baseUrl } from "../state/base-url.ts";
import { cluster } from "../state/cluster.ts";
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
      <Button onClick={() => setAsking(true)}>{access.addClient}</Button>
      {isAsking && (
        <Confirm
          title={access.addClient}
          detail={access.clientsHelp}
          action={access.addClient}
          onClose={() => setAsking(false)}
          onConfirm={add}
        >
          <Field label={access.label} name="label" required maxLength={200} />
        </Confirm>
      )}
      {added !== undefined && !isAsking && (
        <ShownOnce
          title={signIn.registered}
          onClose={() => setAdded(undefined)}
          detail={access.clientAdded}
          values={[
            [access.consoleAddress, `${cluster.value?.consoleUrl ?? baseUrl}/console`],
            [signIn.clientId, added.clientId],
            [signIn.secret, added.secret],
          ]}
        />
      )}
    </>
  );
}
