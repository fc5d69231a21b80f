/**
 * A short fingerprint of a client's secret. A command carries it to name the secret that authenticated the request, so
 * that the catalog can check that the secret is still valid when the command is applied.
 */

import type { Brand, Sha256 } from "../../base/ids.ts";
import { HexBytes } from "../codec/field-writer.ts";
import { malformed } from "../codec/fields.ts";
import { firstLevel } from "./level.ts";

/** The first 8 bytes of a secret's hash, in hexadecimal: enough to distinguish the secrets of one client. */
export type SecretFingerprint = Brand<string, "SecretMark">;

const fingerprintBytes = 8;

export function secretFingerprint(secretHash: Sha256): SecretFingerprint {
  return secretHash.slice(0, 2 * fingerprintBytes) as SecretFingerprint;
}

/** Encodes a command's optional `provenBy` field: the fingerprint of the secret that authenticated the request. */
export const provenByField = {
  level: firstLevel,
  write: (fingerprint: SecretFingerprint) => new HexBytes(fingerprint),
  read: (value: unknown): SecretFingerprint => {
    if (!Buffer.isBuffer(value) || value.length !== fingerprintBytes) throw malformed("a secret's fingerprint", value);
    return value.toString("hex") as SecretFingerprint;
  },
} as const;
