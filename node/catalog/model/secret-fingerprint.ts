import type { Brand, Sha256 } from "../../base/ids.ts";
import { HexBytes } from "../codec/field-writer.ts";
import { malformed } from "../codec/fields.ts";

/** The first 8 bytes of a secret's hash, in hexadecimal: enough to distinguish the secrets of one client. */
export type SecretFingerprint = Brand<string, "SecretMark">;

const fingerprintBytes = 8;

export function secretFingerprint(secretHash: Sha256): SecretFingerprint {
  return secretHash.slice(0, 2 * fingerprintBytes) as SecretFingerprint;
}

/** The mark among the optional fields of a command. */
export const provenByField = {
  level: 1,
  write: (fingerprint: SecretFingerprint) => new HexBytes(fingerprint),
  read: (value: unknown): SecretFingerprint => {
    if (!Buffer.isBuffer(value) || value.length !== fingerprintBytes) throw malformed("the mark of a secret", value);
    return value.toString("hex") as SecretFingerprint;
  },
} as const;
