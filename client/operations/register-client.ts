/** Registers a client, for `DepositoClient.register` and `OperatorClient.addClient`. */

import type { Abortable, Connection } from "../connection/connection.ts";
import { newSecret } from "../connection/response-checks.ts";
import type { RegisterClientRequest, RegisteredClient } from "../wire.ts";

export function registerClient(
  connection: Connection,
  { signal, ...json }: RegisterClientRequest & Abortable,
): Promise<RegisteredClient> {
  return connection.requestJson({ method: "POST", path: "/v1/clients", json, isChange: true, signal }, newSecret);
}
