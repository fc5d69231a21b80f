import type { Command } from "../commands/command-types.ts";
import { refuse } from "../model/preconditions.ts";
import { secretFingerprint } from "../model/secret-fingerprint.ts";
import type { Actor, CatalogView, Outcome } from "../model/types.ts";
import { isFullAccess, readAccessKey, readKeyBySecret } from "../tables/access-keys.ts";
import type { Draft } from "../tables/draft.ts";
import { readClient } from "../tables/read-rows.ts";
import { isClientIdTaken, refuseByClient } from "./decide-client.ts";

/** The same request may come again: then its key is there, or was removed since, and is not made again. */
export function decideAddKey(draft: Draft, command: Extract<Command, { type: "add-key" }>): Outcome {
  const { keyId, clientId, secretHash, label, can, folder, endsAt, at, sealedSecret } = command;
  const client = readClient(draft, clientId);
  const refusal = refuseByClient(client, command);
  if (refusal !== undefined) return refusal;
  const existing = readAccessKey(draft, keyId);
  if (existing?.clientId === clientId && existing.secretHash === secretHash) return { type: "done" };
  const fingerprint = secretFingerprint(secretHash);
  const isTaken =
    existing !== undefined ||
    isClientIdTaken(draft, keyId) ||
    readKeyBySecret(draft, clientId, fingerprint) !== undefined ||
    (client !== undefined && secretFingerprint(client.secretHash) === fingerprint);
  if (isTaken) return refuse("unauthenticated", "this key's id is taken: ask for another key");
  draft.putAccessKey({ keyId, clientId, secretHash, label, can, folder, endsAt, createdAt: at, sealedSecret });
  return { type: "done" };
}

/** One that is not there is removed already. */
export function decideRemoveKey(draft: Draft, command: Extract<Command, { type: "remove-key" }>): Outcome {
  const refusal = refuseByClient(readClient(draft, command.clientId), command);
  if (refusal !== undefined) return refusal;
  const existing = readAccessKey(draft, command.keyId);
  if (existing?.clientId === command.clientId) draft.removeAccessKey(existing);
  return { type: "done" };
}

/** Later uses than those that are known. Doors leave most out, so that each key costs a row an hour at most. */
export function decideNoteUses(draft: Draft, { uses }: Extract<Command, { type: "note-uses" }>): Outcome {
  for (const { keyId, at: usedAt } of uses) {
    const key = readAccessKey(draft, keyId);
    if (key !== undefined && usedAt > (key.usedAt ?? 0)) draft.putAccessKey({ ...key, usedAt });
    const client = readClient(draft, keyId);
    if (client !== undefined && usedAt > (client.usedAt ?? 0)) draft.putClient({ ...client, usedAt });
  }
  return { type: "done" };
}

/**
 * A command that a key has proved is as good as one of the client's own secret while the key is there: its door has seen
 * to what the key may do. Only the own secret replaces itself.
 */
export function resolveActor<C extends Command>(
  view: CatalogView,
  command: C,
): { readonly command: C; readonly actor: Actor } {
  const unchanged = { command, actor: owner };
  if (!("provenBy" in command) || command.provenBy === undefined || command.type === "rotate-secret") return unchanged;
  const client = readClient(view, command.clientId);
  if (client === undefined) return unchanged;
  const clientFingerprint = secretFingerprint(client.secretHash);
  const key =
    clientFingerprint === command.provenBy ? undefined : readKeyBySecret(view, command.clientId, command.provenBy);
  if (key === undefined || (fullAccessCommands.includes(command.type) && !isFullAccess(key))) return unchanged;
  return {
    command: { ...command, provenBy: clientFingerprint },
    actor: { isLimited: !isFullAccess(key), mayOnlyAdd: key.can !== "write" },
  };
}

const owner: Actor = { isLimited: false, mayOnlyAdd: false };
const fullAccessCommands: readonly Command["type"][] = [
  "add-key",
  "remove-key",
  "set-rules",
  "replace-rules",
  "set-bucket-rules",
  "set-publication",
];
