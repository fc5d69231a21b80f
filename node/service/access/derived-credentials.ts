import { createHmac } from "node:crypto";
import { encodeSecret } from "../../base/encode-secret.ts";
import { uuidFrom } from "../../catalog/codec/uuid-bytes.ts";
import type { Credentials } from "../request/grant.ts";

/**
 * Credentials that a request makes, the same however often it is sent, and to any node, because the response may be
 * lost. They are derived from its `Idempotency-Key`, which must be random so that it cannot be guessed; with other keys
 * each request makes new ones.
 */
const randomUuidPattern = /^[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/i;

/** Whether the key is a random UUID. */
export function isRandomKey(key: string | undefined): key is string {
  return key !== undefined && randomUuidPattern.test(key);
}

/** The credentials that a registration with this key makes. */
export function deriveClientCredentials(key: string | undefined): Credentials | undefined {
  return deriveCredentials(key, ["client", "secret"]);
}

/** The credentials of the further key that a client's request with this key makes. */
export function deriveKeyCredentials(key: string | undefined, clientId: string): Credentials | undefined {
  return deriveCredentials(key, [`key of ${clientId}`, `secret of a key of ${clientId}`]);
}

function deriveCredentials(
  key: string | undefined,
  purposes: readonly [id: string, secret: string],
): Credentials | undefined {
  if (!isRandomKey(key)) return undefined;
  const [id, secret] = purposes.map((purpose) => createHmac("sha256", key).update(purpose).digest());
  if (id === undefined || secret === undefined) return undefined;
  return { clientId: uuidFrom(id), secret: encodeSecret(secret) };
}

/** The credentials after the secret is replaced by a request with this key. */
export function deriveRotatedCredentials(
  key: string | undefined,
  { clientId, secret }: Credentials,
): Credentials | undefined {
  if (!isRandomKey(key)) return undefined;
  return { clientId, secret: encodeSecret(createHmac("sha256", secret).update(`${clientId} ${key}`).digest()) };
}

/** The secret that an operator's request with this key gives a client. */
export function deriveResetSecret(key: string | undefined, clientId: string): string | undefined {
  if (!isRandomKey(key)) return undefined;
  return encodeSecret(createHmac("sha256", key).update(`new secret of ${clientId}`).digest());
}
