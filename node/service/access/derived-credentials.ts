/**
 * Derives new ids and secrets from a request's `Idempotency-Key`, so that a retry on any node gets the same credentials
 * even if the first response was lost.
 *
 * The HMAC inputs in this file determine those credentials and must never change.
 */

import { createHmac } from "node:crypto";
import { encodeSecret } from "../../base/encode-secret.ts";
import { uuidFrom } from "../../catalog/codec/uuid-bytes.ts";
import type { Credentials } from "../request/grant.ts";

/**
 * Only a random UUID is accepted, because it cannot be guessed. With any other key, each attempt gets new random
 * credentials.
 */
const randomUuidPattern = /^[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/i;

/** Whether the key is a random UUID. */
export function isRandomKey(key: string | undefined): key is string {
  return key !== undefined && randomUuidPattern.test(key);
}

/** Derives the credentials of a new client from the idempotency key. */
export function deriveClientCredentials(key: string | undefined): Credentials | undefined {
  return deriveCredentials(key, "client", "secret");
}

/** Derives the credentials of a client's new access key from the idempotency key. */
export function deriveKeyCredentials(key: string | undefined, clientId: string): Credentials | undefined {
  return deriveCredentials(key, `key of ${clientId}`, `secret of a key of ${clientId}`);
}

function deriveCredentials(key: string | undefined, idPurpose: string, secretPurpose: string): Credentials | undefined {
  if (!isRandomKey(key)) return undefined;
  const derive = (purpose: string) => createHmac("sha256", key).update(purpose).digest();
  return { clientId: uuidFrom(derive(idPurpose)), secret: encodeSecret(derive(secretPurpose)) };
}

/** Derives the credentials that replace the given ones when a client rotates its secret. */
export function deriveRotatedCredentials(
  key: string | undefined,
  { clientId, secret }: Credentials,
): Credentials | undefined {
  if (!isRandomKey(key)) return undefined;
  return { clientId, secret: encodeSecret(createHmac("sha256", secret).update(`${clientId} ${key}`).digest()) };
}

/** Derives the secret that a client gets when an operator resets it. */
export function deriveResetSecret(key: string | undefined, clientId: string): string | undefined {
  if (!isRandomKey(key)) return undefined;
  return encodeSecret(createHmac("sha256", key).update(`new secret of ${clientId}`).digest());
}
