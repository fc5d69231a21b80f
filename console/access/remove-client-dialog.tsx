/** The operator's dialog that removes a client. It deletes no more files than it has shown. */

import { useState } from "preact/hooks";
import { hasGrown } from "../../client/base/client-usage.ts";
import type { ClientEntry, OperatorClient } from "../../client/index.ts";
import { Confirm } from "../components/dialog.tsx";
import { text } from "../text/text.ts";

class ClientHasGrown extends Error {}

interface RemoveClientProps {
  readonly operator: OperatorClient;
  /** As read when the dialog was opened. */
  readonly client: ClientEntry;
  /** The client's name, ready to display. */
  readonly name: string;
  readonly onClose: () => void;
}

export function RemoveClientDialog({ operator, client, name, onClose }: RemoveClientProps) {
  const { access: strings } = text.value;
  const [shown, setShown] = useState(client);
  const [remainingFiles, setRemainingFiles] = useState<number>();
  const remove = async () => {
    const now = await operator.client(client.clientId);
    setShown(now);
    if (hasGrown(shown, now)) throw new ClientHasGrown();
    for (let isRemoved = false; !isRemoved;) {
      const { removed, files } = await operator.removeClient(client.clientId);
      isRemoved = removed;
      setRemainingFiles(files);
    }
  };
  return (
    <Confirm
      title={strings.removeClient(name)}
      detail={strings.removeClientDetail(shown.files, shown.bytes)}
      action={strings.remove}
      isDestructive
      messageOf={(error) => (error instanceof ClientHasGrown ? strings.clientHasGrown : undefined)}
      onClose={onClose}
      onConfirm={remove}
    >
      {remainingFiles !== undefined && <p role="status">{strings.removing(remainingFiles)}</p>}
    </Confirm>
  );
}
