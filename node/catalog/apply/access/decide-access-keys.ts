/** Decides the commands that add, edit and remove a client's access keys and record their last use. */

import type { CommandOf } from "../../commands/command-types.ts";
import { noExpiry } from "../../commands/user-commands.ts";
import { refuse } from "../../model/preconditions.ts";
import { secretFingerprint } from "../../model/secret-fingerprint.ts";
import {
  refuseMissingServiceAccount,
  refuseMissingUser,
  refuseTakenKeyName,
  refuseTakenSecret,
} from "../../model/stored-refusals.ts";
import type { Actor, CatalogView, Outcome } from "../../model/types.ts";
import { type AccessKey, readAccessKey, readKeyByName, readKeyBySecret } from "../../tables/access-keys.ts";
import type { Draft } from "../../tables/draft.ts";
import { isClientIdTaken, readClient } from "../../tables/read-rows.ts";
import { refuseByClient } from "./decide-client.ts";
import { leaveGroups } from "./decide-groups.ts";
import { removeExternal } from "./decide-people.ts";
import { countAttachments, nextEpoch, refuseMissingPolicy } from "./decide-users.ts";
import { canBeParent, countMadeKey } from "./service-accounts.ts";

/**
 * Adds an access key. A retry is idempotent: it does not create the key again, even if the key was removed in between.
 */
export function decideAddKey(draft: Draft, actor: Actor, command: CommandOf<"add-key">): Outcome {
  const { type: _, provenBy: __, storesResponse: ___, at: createdAt, ...key } = command;
  const { keyId, clientId, secretHash, name, parent, policies } = key;
  const refusal = refuseByClient(readClient(draft, clientId), command);
  if (refusal !== undefined) return refusal;

  const existing = readAccessKey(draft, keyId);
  if (existing?.clientId === clientId && existing.secretHash === secretHash) return { type: "done" };
  if (existing !== undefined || isClientIdTaken(draft, keyId) || isSecretTaken(draft, key))
    return refuse("unauthenticated", "this key's id is taken: request another key");
  if (name !== undefined && readKeyByName(draft, name) !== undefined) return refuseTakenKeyName(name);

  // The parent of a service account is the client itself, or one of its users or keys.
  const parentKey = parent === undefined ? undefined : readAccessKey(draft, parent);
  const hasParentKey = parentKey?.clientId === clientId && canBeParent(draft, parentKey);
  if (parent !== undefined && parent !== clientId && !hasParentKey) return refuseMissingUser();
  const missingPolicy = refuseMissingPolicy(draft, clientId, policies);
  if (missingPolicy !== undefined) return missingPolicy;

  // This check comes last, because it writes the parent's row, and a refused command must write nothing.
  const isCounted = hasParentKey && (actor.isLimited || parentKey.isExternal);
  const overLimit = isCounted ? countMadeKey(draft, parentKey, key) : undefined;
  if (overLimit !== undefined) return overLimit;

  draft.putAccessKey({ ...key, createdAt, isExternal: parentKey?.isExternal });
  countAttachments(draft, clientId, { after: policies });
  return { type: "done" };
}

/**
 * Edits a service account. Disabling the account or changing its secret ends its sessions and links permanently: they
 * stay invalid even if the account is enabled again or gets its old secret back.
 */
export function decideEditKey(draft: Draft, edit: CommandOf<"edit-key">): Outcome {
  const { clientId, secretHash, sealedSecret, hasPublishedPassword, policyDocument, rights = [] } = edit;
  const refusal = refuseByClient(readClient(draft, clientId), edit);
  if (refusal !== undefined) return refusal;
  const key = readAccessKey(draft, edit.keyId);
  if (key?.clientId !== clientId || key.parent === undefined || key.link !== undefined)
    return refuseMissingServiceAccount();
  const { label = key.label, description = key.description, isDisabled = key.isDisabled } = edit;
  const endsAt = edit.endsAt === noExpiry ? undefined : (edit.endsAt ?? key.endsAt);
  // The identity provider does not report that a person has left, so the expiry must remain to end that person's
  // access.
  if (key.isExternal && (endsAt === undefined || endsAt > (key.endsAt ?? 0)))
    return refuse("forbidden", "the key of a person from the identity provider cannot be extended: make a new key");
  const isNewSecret = secretHash !== undefined && secretHash !== key.secretHash;
  if (isNewSecret && isSecretTaken(draft, { clientId, secretHash })) return refuseTakenSecret();
  const endsTokens = isNewSecret || edit.isDisabled === true;
  draft.replaceAccessKey(key, {
    ...key,
    label,
    description,
    endsAt,
    isDisabled: isDisabled ? true : undefined,
    ...(edit.removesPolicy && { policyDocument: undefined, rights: undefined, isPolicyExact: undefined }),
    ...(policyDocument !== undefined && { policyDocument, rights, isPolicyExact: true }),
    ...(secretHash !== undefined && { secretHash, sealedSecret, hasPublishedPassword, isSecretChosen: true }),
    ...(endsTokens && { ...nextEpoch(key, "sessionEpoch"), ...nextEpoch(key, "linkEpoch") }),
  });
  return { type: "done" };
}

/** A command names its key only by the secret's fingerprint, so no two secrets of a client may share one. */
function isSecretTaken(
  view: CatalogView,
  { clientId, secretHash }: Pick<AccessKey, "clientId" | "secretHash">,
): boolean {
  const fingerprint = secretFingerprint(secretHash);
  if (readKeyBySecret(view, clientId, fingerprint) !== undefined) return true;
  const client = readClient(view, clientId);
  return client !== undefined && secretFingerprint(client.secretHash) === fingerprint;
}

/** Removes an access key. Succeeds if the key does not exist. */
export function decideRemoveKey(draft: Draft, command: CommandOf<"remove-key">): Outcome {
  const refusal = refuseByClient(readClient(draft, command.clientId), command);
  if (refusal !== undefined) return refusal;
  const existing = readAccessKey(draft, command.keyId);
  if (existing?.clientId !== command.clientId) return { type: "done" };
  if (existing.isRoot)
    return refuse("forbidden", "the root key cannot be removed: start the server with another root user or password");
  if (existing.isExternal) {
    removeExternal(draft, existing);
    return { type: "done" };
  }
  draft.removeAccessKey(existing);
  leaveGroups(draft, existing);
  countAttachments(draft, existing.clientId, { before: existing.policies });
  return { type: "done" };
}

/**
 * Advances the last-use time of keys and clients. Coordinators report only a few uses, so a key in use costs about one
 * row write per hour.
 */
export function decideNoteUses(draft: Draft, { uses }: CommandOf<"note-uses">): Outcome {
  for (const { keyId, at: usedAt } of uses) {
    const key = readAccessKey(draft, keyId);
    if (key !== undefined && usedAt > (key.usedAt ?? 0)) draft.putAccessKey({ ...key, usedAt });
    const client = readClient(draft, keyId);
    if (client !== undefined && usedAt > (client.usedAt ?? 0)) draft.putClient({ ...client, usedAt });
  }
  return { type: "done" };
}
