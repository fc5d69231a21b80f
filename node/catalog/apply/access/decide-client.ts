/**
 * Decides the commands that register, edit and remove clients (accounts) and change their secrets. Also holds
 * `refuseByClient`, the authentication check that other commands run first.
 */

import type { ClientId } from "../../../base/ids.ts";
import type { CommandOf } from "../../commands/command-types.ts";
import { forgetBucket } from "../../folders/deleted-buckets.ts";
import { readKeptPeriods } from "../../folders/kept-periods.ts";
import { refuse } from "../../model/preconditions.ts";
import { type SecretFingerprint, secretFingerprint } from "../../model/secret-fingerprint.ts";
import { refuseClientWithBuckets, refuseClientWithFiles } from "../../model/stored-refusals.ts";
import type { CatalogView, ClientRecord, Outcome } from "../../model/types.ts";
import { readAccessKey, readRootKey } from "../../tables/access-keys.ts";
import type { Draft } from "../../tables/draft.ts";
import { isClientIdTaken, readClient } from "../../tables/read-rows.ts";
import { addToClient, noClientTotals } from "../../tables/totals.ts";

export function decideRegisterClient(
  draft: Draft,
  { clientId, secretHash, label, at, sealedSecret }: CommandOf<"register-client">,
): Outcome {
  // A second client with the same id would take over the first one's files.
  if (isClientIdTaken(draft, clientId) || readAccessKey(draft, clientId) !== undefined)
    return refuse("unauthenticated", "this client id is taken: register again");
  const empty = { files: 0, bytes: 0, replicaBytes: 0, createdAt: at };
  draft.putClient({ clientId, secretHash, label, ...empty, sealedSecret });
  return { type: "done" };
}

export function decideRotateSecret(draft: Draft, rotation: CommandOf<"rotate-secret">): Outcome {
  const { clientId, secretHash, sealedSecret } = rotation;
  const client = readClient(draft, clientId);
  const refusal = refuseByClient(client, rotation);
  if (client === undefined || refusal !== undefined) return refusal ?? refuseUnknownClient();
  draft.putClient({ ...client, secretHash, sealedSecret });
  return { type: "done" };
}

export function decideSealSecret(
  draft: Draft,
  { clientId, secretHash, sealedSecret }: CommandOf<"seal-secret">,
): Outcome {
  const client = readClient(draft, clientId);
  if (client?.secretHash === secretHash) draft.putClient({ ...client, sealedSecret });
  const key = readAccessKey(draft, clientId);
  if (key?.secretHash === secretHash) draft.putAccessKey({ ...key, sealedSecret });
  return { type: "done" };
}

export function decideEditClient(draft: Draft, edit: CommandOf<"edit-client">): Outcome {
  const client = readClient(draft, edit.clientId);
  if (client === undefined) return refuseUnknownClient();
  const refusal = edit.isDisabled === true ? refuseRootClient(draft, edit.clientId) : undefined;
  if (refusal !== undefined) return refusal;
  const { label = client.label, quotaBytes = client.quotaBytes, isDisabled = client.isDisabled } = edit;
  draft.putClient({
    ...client,
    label: label === "" ? undefined : label,
    quotaBytes: quotaBytes === 0 ? undefined : quotaBytes,
    isDisabled: isDisabled ? true : undefined,
  });
  return { type: "done" };
}

/**
 * Removes a client that has no files or buckets. Its keys are removed beforehand; a leftover key grants no access,
 * because the client id is never reused.
 */
export function decideRemoveClient(draft: Draft, { clientId, at }: CommandOf<"remove-client">): Outcome {
  const client = readClient(draft, clientId);
  if (client === undefined) return { type: "done" };
  const refusal = refuseRootClient(draft, clientId);
  if (refusal !== undefined) return refusal;
  const { files, noncurrent } = addToClient(client, draft.totalsDelta.clients.get(clientId) ?? noClientTotals, 1);
  const totalFiles = files + (noncurrent?.files ?? 0);
  if (totalFiles > 0) return refuseClientWithFiles(totalFiles);
  if ((client.folders?.count ?? 0) > 0) return refuseClientWithBuckets();
  for (const { prefix } of readKeptPeriods(draft, clientId)) forgetBucket(draft, clientId, prefix);
  draft.removeClient(client, at);
  return { type: "done" };
}

/**
 * Refuses a command if its client is unknown or disabled, or if the secret that authenticated it has since been
 * replaced.
 */
export function refuseByClient(
  client: ClientRecord | undefined,
  { provenBy }: { readonly provenBy?: SecretFingerprint | undefined },
): Outcome | undefined {
  if (client === undefined) return refuseUnknownClient();
  if (provenBy === undefined) return undefined;
  const isProven = secretFingerprint(client.secretHash) === provenBy && client.isDisabled !== true;
  return isProven ? undefined : refuseUnknownClient();
}

/** Refuses to disable or remove the client that has the root key, which the next start of a server relies on. */
export function refuseRootClient(
  view: CatalogView,
  clientId: ClientId,
): Extract<Outcome, { type: "refused" }> | undefined {
  if (readRootKey(view)?.clientId !== clientId) return undefined;
  return refuse(
    "forbidden",
    "this client has the root key, so it cannot be disabled or removed: delete its files instead",
  );
}

function refuseUnknownClient(): Outcome {
  return refuse("unauthenticated", "give the id and the secret of a registered client");
}
