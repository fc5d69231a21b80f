import type { Brand } from "../base/brand.ts";
import type { Sha256 } from "../base/ids.ts";
import { HexBytes } from "./field-writer.ts";
import { malformed } from "./fields.ts";

/** The first 8 bytes of a secret's hash, in hexadecimal: enough to distinguish the secrets of one client. */
export type SecretMark = Brand<string, "SecretMark">;

const markBytes = 8;

export function secretMark(secretHash: Sha256): SecretMark {
  return secretHash.slice(0, 2 * markBytes) as SecretMark;
}

/** The mark among the optional fields of a command. */
export const provenBy = {
  level: 1,
  write: (mark: SecretMark) => new HexBytes(mark),
  read: (value: unknown): SecretMark => {
    if (!Buffer.isBuffer(value) || value.length !== markBytes) throw malformed("the mark of a secret", value);
    return value.toString("hex") as SecretMark;
  },
} as const;
