/** Checks the id, secret and folders that a user chose for an access key, and computes what the catalog stores of them. */

import { DepositoError } from "../../base/errors.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import { type KeyName, keyNameRule, parseKeyName } from "../../catalog/model/key-names.ts";
import { compareNames } from "../../catalog/model/names.ts";
import { type AccessKey, foldersOf } from "../../catalog/tables/access-keys.ts";
import { hashSecret } from "../request/grant.ts";
import { type ChosenSecrets, isValidSecret, secretRule } from "./chosen-secrets.ts";
import type { Signers } from "./signers.ts";
import { checkPassword, markIfPublished } from "./user-input.ts";

/** What a user chose for a key. The rest is generated. */
export interface ChosenCredentials {
  readonly id?: string | undefined;
  readonly secret?: string | undefined;
}

export interface KeySecretOptions {
  readonly signers: Signers;
  readonly chosenSecrets: ChosenSecrets;
}

/** Returns the chosen id, if there is one. @throws {DepositoError} `invalid-body`, which never quotes the secret */
export function checkChosen({ id, secret }: ChosenCredentials): KeyName | undefined {
  const name = id === undefined ? undefined : parseKeyName(id);
  if (id !== undefined && name === undefined) throw new DepositoError("invalid-body", `a key's id ${keyNameRule}`);
  if (secret === undefined) return name;
  // `GuessLimit` limits guesses at every id that looks chosen, whether or not a key has it. An unknown UUID has no
  // limit, so limiting guesses at a key with a generated id would reveal that the key exists.
  if (name === undefined) throw new DepositoError("invalid-body", "a chosen secret needs a chosen id: give both");
  if (!isValidSecret(secret)) throw new DepositoError("invalid-body", `a key's secret ${secretRule}`);
  return name;
}

type KeyFolders = Pick<AccessKey, "folder" | "otherFolders">;

/** Sorts the folders, and drops those that lie inside another, so that a scan meets each name once and in order. */
export function normalizeFolders(key: KeyFolders): KeyFolders {
  const all = [...new Set(foldersOf(key))];
  const [folder = "", ...others] = all
    .filter((inner) => !all.some((outer) => outer !== inner && inner.startsWith(outer)))
    .sort(compareNames);
  return { folder, otherFolders: others.length === 0 ? undefined : others };
}

/** Returns the fields that stand for the secret in the key's command and row. */
export async function secretFields(
  { signers, chosenSecrets }: Pick<KeySecretOptions, "chosenSecrets"> & { readonly signers: Pick<Signers, "seal"> },
  key: Pick<AccessKey, "keyId" | "clientId">,
  { secret, isChosen }: { readonly secret: string; readonly isChosen: boolean },
): Promise<Pick<AccessKey, "secretHash" | "isSecretChosen" | "sealedSecret">> {
  const [secretHash, sealed] = await Promise.all([
    isChosen ? chosenSecrets.hash(key, secret) : hashSecret(secret),
    signers.seal(key.keyId, secret),
  ]);
  return { secretHash, ...(isChosen && { isSecretChosen: true }), ...sealed };
}

/** Like `secretFields`, for a user's password or the new secret of a service account. */
export async function passwordFields(
  options: KeySecretOptions & { readonly logger: Logger },
  ids: Pick<AccessKey, "keyId" | "clientId">,
  name: string,
  password: string,
): Promise<Pick<AccessKey, "secretHash" | "sealedSecret" | "hasPublishedPassword">> {
  checkPassword(password);
  const { secretHash, sealedSecret } = await secretFields(options, ids, { secret: password, isChosen: true });
  return { secretHash, sealedSecret, ...markIfPublished(options.logger, name, password) };
}
