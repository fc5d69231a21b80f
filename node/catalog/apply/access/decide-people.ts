/** Decides the commands that write and remove the rows of people from an identity provider. */

import type { CommandOf } from "../../commands/command-types.ts";
import { isOlderToken } from "../../model/people.ts";
import { refuse } from "../../model/preconditions.ts";
import { secretFingerprint } from "../../model/secret-fingerprint.ts";
import type { Outcome, WallMs } from "../../model/types.ts";
import { type AccessKey, readAccessKey, readKeyBySecret } from "../../tables/access-keys.ts";
import type { Draft } from "../../tables/draft.ts";
import { isClientIdTaken, readClient } from "../../tables/read-rows.ts";
import { refuseByClient } from "./decide-client.ts";

/**
 * Creates or updates a person. The person's policies do not count as attached, because an attached policy cannot be
 * removed, and the operator cannot detach what the provider names at each sign-in. A token older than the one that the
 * row was written from can extend `endsAt`, but changes neither claims nor policies.
 */
export function decideSetPerson(draft: Draft, command: CommandOf<"set-person">): Outcome {
  const { clientId, keyId, secretHash, person, policies, issuedAt, authority, endsAt, at } = command;
  const refusal = refuseByClient(readClient(draft, clientId), {});
  if (refusal !== undefined) return refusal;
  const known = readAccessKey(draft, keyId);
  const isTaken =
    known === undefined
      ? isClientIdTaken(draft, keyId) || readKeyBySecret(draft, clientId, secretFingerprint(secretHash)) !== undefined
      : known.person === undefined || known.clientId !== clientId;
  if (isTaken) return refuse("forbidden", "a key has this person's id");
  const fresh = { keyId, clientId, secretHash, label: undefined, can: "read", folder: "", createdAt: at } as const;
  const ofToken = { person, policies: policies.length === 0 ? undefined : policies, issuedAt, authority };
  draft.putAccessKey({
    ...(known ?? fresh),
    isUser: true,
    isExternal: true,
    ...(known !== undefined && isOlderToken(command, known, at) ? {} : ofToken),
    endsAt: Math.max(endsAt, known?.endsAt ?? 0),
  });
  return { type: "done" };
}

/**
 * Whether the row of a person, or of a person's key, has expired and may be removed. A disabled person's row never
 * lapses, because the next sign-in would create a new row that is enabled. An administrator's row stays too.
 */
export function hasLapsed({ isExternal, person, isDisabled, isAdministrator, endsAt }: AccessKey, at: WallMs): boolean {
  const isKept = person !== undefined && (isDisabled ?? isAdministrator);
  return isExternal === true && !isKept && endsAt !== undefined && endsAt <= at;
}

/** Removes lapsed rows. Each is checked again, because the person may have signed in since the command was proposed. */
export function decideRemoveLapsed(draft: Draft, { keyIds, at }: CommandOf<"remove-lapsed">): Outcome {
  for (const keyId of keyIds) {
    const key = readAccessKey(draft, keyId);
    if (key !== undefined && hasLapsed(key, at)) removeExternal(draft, key);
  }
  return { type: "done" };
}

/**
 * Removes a person with all the person's keys, or one such key. A person gets the same id at the next sign-in, so a key
 * that was left behind would work again.
 */
export function removeExternal(draft: Draft, key: AccessKey): void {
  for (const keyId of key.madeKeys ?? []) {
    const made = readAccessKey(draft, keyId);
    if (made !== undefined) draft.removeAccessKey(made);
  }
  draft.removeAccessKey(key);
}
