/** Keeps the secrets in files that only root can read, for a process that gives up root. */

import { isDeepStrictEqual } from "node:util";
import { DepositoError } from "../../base/errors.ts";
import {
  type EncryptionSettings,
  encryptionKeyVariables,
  readEncryptionSettings,
} from "../settings/encryption-variables.ts";
import { openidSecretFileVariables, readOpenidSecret } from "../settings/openid-variables.ts";
import { type RootKey, readRootKey, rootKeyVariables } from "../settings/root-key.ts";
import { readVariables, type Variables } from "../settings/variables.ts";
import { becomeUser } from "./become-user.ts";
import type { User } from "./users.ts";

export function becomeUserWithSecrets(user: User): void {
  const secrets = readSecretFiles();
  becomeUser(user);
  if (secrets !== undefined && !isDeepStrictEqual(readSecretFiles(), secrets)) moveToEnvironment(secrets);
}

interface Secrets {
  readonly variables: Variables;
  readonly rootKey: RootKey | undefined;
  readonly encryption: EncryptionSettings;
  readonly openidSecret: string | undefined;
}

/** Reads `MINIO_CONFIG_ENV_FILE` and the `_FILE` variables. A command that needs them reports their faults. */
function readSecretFiles(): Secrets | undefined {
  try {
    const variables = readVariables(process.env);
    return {
      variables,
      rootKey: readRootKey(variables),
      encryption: readEncryptionSettings(variables),
      openidSecret: readOpenidSecret(variables),
    };
  } catch (error) {
    if (error instanceof DepositoError) return undefined;
    throw error;
  }
}

/** Replaces the names of files that only root can read with their contents. */
function moveToEnvironment({ variables, rootKey, encryption, openidSecret }: Secrets): void {
  const { env } = process;
  for (const name of Object.keys(env)) if (/^(?:DEPOSITO|MINIO)_/.test(name) && env[name] !== "") delete env[name];
  Object.assign(env, variables);
  for (const name of [
    "MINIO_CONFIG_ENV_FILE",
    ...rootKeyVariables,
    ...encryptionKeyVariables,
    ...openidSecretFileVariables,
  ])
    delete env[name];
  if (openidSecret !== undefined) env["DEPOSITO_OPENID_CLIENT_SECRET"] = openidSecret;
  const { encryptionKey, otherEncryptionKey } = encryption;
  if (encryptionKey !== undefined) env["DEPOSITO_ENCRYPTION_KEY"] = encryptionKey;
  if (otherEncryptionKey !== undefined) env["DEPOSITO_OTHER_ENCRYPTION_KEY"] = otherEncryptionKey;
  if (rootKey !== undefined)
    Object.assign(env, { DEPOSITO_ROOT_USER: rootKey.id, DEPOSITO_ROOT_PASSWORD: rootKey.secret });
}
