/**
 * Removes a client (an account) and everything it owns, at an operator's request. The client is disabled first, so that
 * nothing new arrives. Then its files, version histories, folder settings and keys are deleted, and finally the client
 * itself.
 */

import type { ClientId } from "../../base/ids.ts";
import type { Command, CommandOf, FileCommand } from "../../catalog/commands/command-types.ts";
import { configuredBuckets, readPrefixes } from "../../catalog/folders/read-folders.ts";
import { hiddenPrefix } from "../../catalog/model/names.ts";
import type { ClientRecord } from "../../catalog/model/types.ts";
import { decodeKeyId } from "../../catalog/tables/access-keys.ts";
import { fileRange, groupRange, keyBySecretRange, policyRange, textAfterClient } from "../../catalog/tables/keys.ts";
import { listedFile } from "../../catalog/tables/listed-file.ts";
import { isClientIdTaken, type Row, readClient } from "../../catalog/tables/read-rows.ts";
import { eventRange } from "../../catalog/tables/version-keys.ts";
import { eventOfRow } from "../../catalog/versions/history-entries.ts";
import { type ThrottledCatalog, throttledScan } from "../../maintenance/holder/throttled-scan.ts";
import type { ServiceOptions } from "../options.ts";
import type { ChangeListener } from "../request/audit-changes.ts";
import { LockedFiles } from "../request/locked-files.ts";
import { proposeAudited } from "../request/propose.ts";
import type { RequestContext } from "../types.ts";
import { clientNotFound, editClient } from "./client-admin.ts";

export interface RemoveClientContext extends Pick<RequestContext, "isAborted"> {
  readonly onChange?: ChangeListener | undefined;
}

/** How long one call works before it returns what is left. */
const timeBudgetMs = 2000;
/** If more buckets remain, the catalog refuses to remove the client, and another pass follows. */
const bucketsPerPass = 1000;

/**
 * Removes as much of a client as the time budget allows. Call it again to resume an unfinished or interrupted removal.
 * @returns the client with what remains of its data; undefined once it is removed, also if an earlier call removed it
 * @throws {DepositoError} `client-not-found`, `no-quorum`; `forbidden` if only locked files remain (see `locks.ts`)
 */
export async function removeClient(
  options: Pick<ServiceOptions, "replication" | "clock"> & ThrottledCatalog,
  clientId: ClientId,
  { isAborted, onChange }: RemoveClientContext = {},
): Promise<ClientRecord | undefined> {
  const { replication, clock } = options;
  const { catalog } = replication;
  const propose = (command: Command) => proposeAudited(onChange, replication, { ...command, requester: { isAborted } });
  const removal = { type: "remove-client", clientId, at: clock.wallMs() } as const;
  const deadlineMs = clock.monotonicMs() + timeBudgetMs;
  await replication.barrier();
  if (!isClientIdTaken(catalog, clientId)) throw clientNotFound(clientId);
  const client = readClient(catalog, clientId);
  if (client !== undefined && client.isDisabled !== true) await editClient(options, clientId, { isDisabled: true });
  while (readClient(catalog, clientId) !== undefined && clock.monotonicMs() < deadlineMs)
    for await (const command of removalCommands(options, removal)) {
      await propose(command);
      if (clock.monotonicMs() >= deadlineMs) break;
    }
  return readClient(catalog, clientId);
}

/**
 * Yields the commands that remove the client's files, histories, folders, keys, groups and policies, and then the client.
 * @throws {DepositoError} `forbidden` if some files are locked
 */
async function* removalCommands(
  options: Pick<ServiceOptions, "replication"> & ThrottledCatalog,
  removal: CommandOf<"remove-client">,
): AsyncGenerator<Command> {
  const { clientId, at } = removal;
  const preconditions = { ifMatch: undefined, ifNoneMatch: undefined };
  const fields = { type: "remove", clientId, at, preconditions, isPermanent: true } as const;
  const locked = new LockedFiles(at);
  const remove = (row: Row): FileCommand | undefined => {
    const file = listedFile(clientId, row);
    return locked.addIfLocked(file) ? undefined : { ...fields, name: file.name };
  };
  for (const prefix of ["", hiddenPrefix])
    for await (const commands of throttledScan(options, {
      range: fileRange(clientId, prefix, undefined),
      read: remove,
    }))
      yield { type: "batch", commands };
  const refusal = locked.refusal("the client stays disabled and can be removed once the locks have ended");
  if (refusal !== undefined) throw refusal;
  for await (const events of throttledScan(options, { range: eventRange(clientId, ""), read: eventOfRow }))
    yield* splitIntoBatches(
      events.map(({ name, type, position }) => ({
        type: "remove-entry",
        clientId,
        name,
        entry: { type, position },
        at,
      })),
    );
  yield* folderRemovals(options, removal);
  const keyOf = ({ value }: Row) => decodeKeyId(value);
  for await (const keys of throttledScan(options, { range: keyBySecretRange(clientId), read: keyOf }))
    for (const keyId of keys) yield { type: "remove-key", clientId, keyId };
  const nameOf = ({ key }: Row) => textAfterClient(key);
  for await (const names of throttledScan(options, { range: groupRange(clientId), read: nameOf }))
    for (const group of names) yield { type: "remove-group", clientId, group };
  for await (const names of throttledScan(options, { range: policyRange(clientId), read: nameOf }))
    for (const policy of names) yield { type: "remove-policy", clientId, policy };
  yield removal;
}

/** A batch can change each name only once, so further commands for the same name go into later batches. */
function* splitIntoBatches(all: readonly FileCommand[]): Generator<Command> {
  const batches: FileCommand[][] = [];
  for (const ofName of Map.groupBy(all, ({ name }) => name).values())
    for (const [at, command] of ofName.entries()) {
      batches[at] ??= [];
      batches[at].push(command);
    }
  for (const commands of batches) yield { type: "batch", commands };
}

/** A disabled client cannot add files, so its buckets need no second scan to confirm that they are empty. */
async function* folderRemovals(
  { replication }: Pick<ServiceOptions, "replication">,
  { clientId, at }: CommandOf<"remove-client">,
): AsyncGenerator<Command> {
  const { catalog } = replication;
  const buckets = await configuredBuckets(catalog, clientId, { prefix: "", after: undefined, limit: bucketsPerPass });
  // The bucket "" represents the folders that are not inside any bucket.
  for (const folder of readPrefixes(catalog, clientId, "").length > 0 ? ["", ...buckets] : buckets) {
    yield { type: "delete-bucket", clientId, folder, at };
    yield { type: "delete-bucket", clientId, folder, at, emptyAt: replication.applied };
  }
}
