/**
 * The service operations that let an operator look up or remove one client (account). `KeyOperations` includes them.
 */

import type { Throttle } from "../../base/flow/background-throttle.ts";
import type { ClientId } from "../../base/ids.ts";
import type { ClientRecord } from "../../catalog/model/types.ts";
import { readClient } from "../../catalog/tables/read-rows.ts";
import type { ServiceOptions } from "../options.ts";
import { clientNotFound } from "./client-admin.ts";
import { type RemoveClientContext, removeClient } from "./remove-client.ts";

export interface ClientOperations {
  /** @throws {DepositoError} `client-not-found` */
  client(clientId: ClientId): Promise<ClientRecord>;
  /** See `removeClient` in `remove-client.ts`. */
  removeClient(clientId: ClientId, context?: RemoveClientContext): Promise<ClientRecord | undefined>;
}

type Options = Pick<ServiceOptions, "replication" | "clock"> & { readonly throttle: Throttle };

export function clientOperations(options: Options): ClientOperations {
  return {
    client: (clientId) => getClient(options, clientId),
    removeClient: (clientId, context) => removeClient(options, clientId, context),
  };
}

async function getClient({ replication }: Options, clientId: ClientId): Promise<ClientRecord> {
  await replication.barrier();
  const client = readClient(replication.catalog, clientId);
  if (client === undefined) throw clientNotFound(clientId);
  return client;
}
