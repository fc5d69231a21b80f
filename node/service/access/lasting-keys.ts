/**
 * Finds and removes a user's lasting keys: those that the user made as an administrator, and that do not end with the
 * user. They are plain keys, and the service accounts of others.
 */

import { DepositoError } from "../../base/errors.ts";
import { type AccessKey, publicIdOf } from "../../catalog/tables/access-keys.ts";
import type { ServiceOptions } from "../options.ts";
import { type Consent, consequence, requireConsent } from "../request/consent.ts";
import type { Grant } from "../request/grant.ts";
import { removeWithAccounts } from "./access-keys.ts";
import { AccessLists, type ListingOptions } from "./lists.ts";

const maxPasses = 5;

/** Oldest first. */
export function readLastingKeys(options: ListingOptions, user: AccessKey): Promise<readonly AccessKey[]> {
  return Array.fromAsync(new AccessLists(options, user.clientId).keys(`lasting,${user.keyId}`));
}

const maxNamedKeys = 20;

/**
 * For a change that takes a user's access. Removing the keys unasked could stop an application, and keeping them leaves
 * the user a way in. @throws {ConsentRequired}
 */
export async function requireConsentToKeep(
  options: ListingOptions,
  user: AccessKey,
  consent: Consent | undefined,
): Promise<void> {
  const keys = (await readLastingKeys(options, user)).map(publicIdOf);
  requireConsent(consent, [
    consequence("keys-stay", publicIdOf(user), keys.length, { keys: keys.slice(0, maxNamedKeys) }),
  ]);
}

/** A caller that ended its own credentials halfway would leave the other keys. @throws {DepositoError} `forbidden` */
export function requireMayRemoveLastingKeys(grant: Grant, user: AccessKey): void {
  if (grant.keyId !== user.keyId && grant.key?.madeBy?.keyId !== user.keyId) return;
  throw new DepositoError(
    "forbidden",
    `only somebody else can remove all keys that ${publicIdOf(user)} made: sign in as root or as another administrator`,
  );
}

/** Looks again after each pass, because a key can make others until it is removed. */
export async function removeLastingKeys(options: ListingOptions, grant: Grant, user: AccessKey): Promise<void> {
  for (let pass = 0; pass < maxPasses; pass++) {
    const keys = await readLastingKeys(options, user);
    if (keys.length === 0) return;
    for (const key of keys) await removeWithAccounts(options, grant, key, {});
  }
  throw new DepositoError(
    "precondition-failed",
    `${publicIdOf(user)} or their keys keep making new keys: disable the user, and try again`,
  );
}

/** The responses of MinIO's admin API have no place for a warning, so the node's log names the keys too. */
export async function logLastingKeys(
  options: ListingOptions & Pick<ServiceOptions, "logger">,
  user: AccessKey,
): Promise<void> {
  const keys = (await readLastingKeys(options, user)).map(publicIdOf);
  if (keys.length === 0) return;
  options.logger.warn(
    { user: publicIdOf(user), keys },
    "this user has lost access, but the keys that the user made stay: end each with `deposito key remove ID`",
  );
}
