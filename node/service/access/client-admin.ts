/** Operator actions on clients (accounts): lists them, changes their label or quota, and disables or enables them. */

import { DepositoError } from "../../base/errors.ts";
import type { ClientId } from "../../base/ids.ts";
import { refuseRootClient } from "../../catalog/apply/prechecks.ts";
import type { CommandOf } from "../../catalog/commands/command-types.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import { isRecentCommand } from "../../catalog/journal/recent-commands.ts";
import type { ClientRecord } from "../../catalog/model/types.ts";
import { clientRange, parseClientKey } from "../../catalog/tables/keys.ts";
import { readClient } from "../../catalog/tables/read-rows.ts";
import type { Requester } from "../../consensus/types.ts";
import type { ServiceOptions } from "../options.ts";

export interface ClientPageRequest {
  readonly after: ClientId | undefined;
  readonly limit: number;
}

export interface ClientPage {
  readonly clients: readonly ClientRecord[];
  readonly next: ClientId | undefined;
}

export type ClientEdit = Pick<CommandOf<"edit-client">, "label" | "quotaBytes" | "isDisabled">;

type Options = Pick<ServiceOptions, "replication">;

/** Returns a page of registered clients in id order, after a read barrier. @throws {DepositoError} `no-quorum` */
export async function listClients({ replication }: Options, { after, limit }: ClientPageRequest): Promise<ClientPage> {
  await replication.barrier();
  const { catalog } = replication;
  const rows = await catalog.range({ ...clientRange(after), limit: limit + 1 });
  const ids = rows.slice(0, limit).map(({ key }) => parseClientKey(key));
  const clients = ids.flatMap((clientId) => readClient(catalog, clientId) ?? []);
  return { clients, next: rows.length > limit ? ids.at(-1) : undefined };
}

/** Changes a client's label, quota or whether it is disabled. @throws {DepositoError} `client-not-found`, `forbidden` */
export async function editClient(
  { replication }: Options,
  clientId: ClientId,
  edit: ClientEdit,
  requester: Requester = {},
): Promise<ClientRecord> {
  // A retry must not apply the edit again, because another operator may have changed the client in the meantime.
  if (requester.id !== undefined) await replication.barrier();
  const isDone = requester.id !== undefined && isRecentCommand(replication.catalog, requester.id);
  if (!isDone) await replication.propose({ type: "edit-client", clientId, ...edit, requester });
  const client = readClient(replication.catalog, clientId);
  if (client === undefined) throw clientNotFound(clientId);
  // Read from the catalog, because a retry gets no outcome.
  const refusal = edit.isDisabled === true ? refuseRootClient(replication.catalog, clientId) : undefined;
  if (refusal !== undefined) throw refusalError(refusal);
  return client;
}

export function clientNotFound(clientId: ClientId): DepositoError {
  return new DepositoError("client-not-found", `no client is registered as ${clientId}`);
}
