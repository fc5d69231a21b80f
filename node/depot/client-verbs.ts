import type { ClientId } from "../base/ids.ts";
import type { Pace } from "../base/spare-time.ts";
import { readClient } from "../catalog/tables.ts";
import type { ClientRecord } from "../catalog/types.ts";
import { type ClientRemoval, removeClient } from "./client-removal.ts";
import { clientNotFound } from "./client-terms.ts";
import type { DepotOptions } from "./options.ts";

/** What operators do with clients. */
export interface ClientVerbs {
  /** @throws {DepositoError} `client-not-found` */
  client(clientId: ClientId): Promise<ClientRecord>;
  /** As `removeClient` of `client-removal.ts`. */
  removeClient(clientId: ClientId, asked?: ClientRemoval): Promise<ClientRecord | undefined>;
}

type Options = Pick<DepotOptions, "replication" | "clock"> & { readonly pace: Pace };

export function clientVerbs(options: Options): ClientVerbs {
  return {
    client: (clientId) => readOne(options, clientId),
    removeClient: (clientId, asked) => removeClient(options, clientId, asked),
  };
}

async function readOne({ replication }: Options, clientId: ClientId): Promise<ClientRecord> {
  await replication.barrier();
  const client = readClient(replication.catalog, clientId);
  if (client === undefined) throw clientNotFound(clientId);
  return client;
}
