/** Checks what a request says about a user. */

import { DepositoError } from "../../base/errors.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import { type KeyName, keyNameRule, parseKeyName } from "../../catalog/model/key-names.ts";
import { isHidden, maxNameBytes, prefixOfFolder } from "../../catalog/model/names.ts";
import { maxRights, maxRightsBytes, normalizeRights, type Right, type Rights } from "../../catalog/model/rights.ts";
import type { AccessKey } from "../../catalog/tables/access-keys.ts";
import type { PolicyFolders } from "../policy/folder-policy.ts";
import { isValidSecret, secretRule } from "./chosen-secrets.ts";

/** @throws {DepositoError} `invalid-body` */
export function checkUserName(text: string): KeyName {
  const name = parseKeyName(text);
  if (name === undefined) throw new DepositoError("invalid-body", `a user's name ${keyNameRule}`);
  return name;
}

/** @throws {DepositoError} `invalid-body`, which never quotes the password */
export function checkPassword(password: string): void {
  if (!isValidSecret(password)) throw new DepositoError("invalid-body", `a password ${secretRule}`);
}

/**
 * Whether these are the credentials of MinIO's Helm chart. The chart creates the user unless its values say otherwise,
 * and has the service account as an example.
 */
export function isPublishedPassword(name: string | undefined, password: string | undefined): boolean {
  return password === "console123" && (name === "console" || name === "console-svcacct");
}

/** Returns the mark for a published password, and warns about it. */
export function markIfPublished(
  logger: Logger,
  name: string | undefined,
  password: string | undefined,
): Pick<AccessKey, "hasPublishedPassword"> {
  if (!isPublishedPassword(name, password)) return {};
  const step = name === "console" ? "set another with `deposito user set console --password`" : "replace the key";
  logger.warn({ id: name }, `this id has the default password of MinIO's Helm chart, and so gets no rights: ${step}`);
  return { hasPublishedPassword: true };
}

/** @throws {DepositoError} `invalid-body` */
export function checkRights(given: readonly Right[]): Rights {
  const rights = normalizeRights(given.map((right) => ({ ...right, prefix: prefixOfFolder(right.prefix) })));
  const bytes = rights.reduce((sum, { prefix }) => sum + Buffer.byteLength(prefix), 0);
  if (rights.length > maxRights || bytes > maxRightsBytes)
    throw new DepositoError(
      "invalid-body",
      `rights can name at most ${maxRights} prefixes, of ${maxRightsBytes} bytes together: give a folder above them`,
    );
  const invalid = rights.find(
    ({ prefix }) => isHidden(prefix) || /^\/|[\0\p{Cs}]/u.test(prefix) || Buffer.byteLength(prefix) > maxNameBytes,
  );
  if (invalid === undefined) return rights;
  throw new DepositoError(
    "invalid-body",
    `no name can begin with ${JSON.stringify(invalid.prefix.slice(0, 100))}: give a prefix such as photos/, without a slash in front`,
  );
}

/** Like `checkRights`, for rights with denied folders. */
export function checkFolders({ rights, denied }: PolicyFolders): PolicyFolders {
  const checked = checkRights(denied.map((prefix) => ({ prefix, actions: ["get"] })));
  return { rights: checkRights(rights), denied: checked.map(({ prefix }) => prefix) };
}
