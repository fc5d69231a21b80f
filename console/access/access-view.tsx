/** The console's Access page. A signed-in client sees its keys and public folders; an operator sees all clients. */

import { useEffect } from "preact/hooks";
import { client, operator } from "../state/session.ts";
import { text } from "../text/text.ts";
import { Clients } from "./clients.tsx";
import { Keys } from "./keys.tsx";
import { PublicFolders } from "./public-folders.tsx";

export function AccessView() {
  const { access } = text.value;
  useEffect(() => {
    document.title = `${access.title} · deposito`;
  }, [access]);
  return (
    <div class="access">
      {client.value !== undefined && <Keys client={client.value} />}
      {client.value !== undefined && <PublicFolders />}
      {operator.value !== undefined && <Clients operator={operator.value} />}
    </div>
  );
}
