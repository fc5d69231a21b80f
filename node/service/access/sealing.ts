import { createCipheriv, createDecipheriv, scrypt } from "node:crypto";
import { promisify } from "node:util";
import type { RandomSource } from "../../base/random-source.ts";

const algorithm = "aes-256-gcm";
const keyBytes = 32;
const nonceBytes = 12;
const tagBytes = 16;
/** The cost of guessing the cluster's secret if it is a phrase and not random. */
const cost = { N: 2 ** 15, r: 8, p: 1, maxmem: 64 * 1024 * 1024 };

/** The secret that only nodes have, and the second one that is valid while it is being changed. */
export interface ClusterSecrets {
  readonly secret: string;
  readonly otherSecret?: string | undefined;
}

/** A key for one purpose from each secret of the cluster, the present one first. Each takes a tenth of a second. */
export function deriveKeys({ secret, otherSecret }: ClusterSecrets, purpose: string): Promise<readonly Buffer[]> {
  const derive = promisify<string, string, number, typeof cost, Buffer>(scrypt);
  const secrets = otherSecret === undefined ? [secret] : [secret, otherSecret];
  return Promise.all(secrets.map((each) => derive(each, purpose, keyBytes, cost)));
}

/** `nonce tag ciphertext`; only the same `associatedData` opens it. */
export function seal(key: Uint8Array, text: string, random: Pick<RandomSource, "secret">, associatedData = ""): Buffer {
  const nonce = random.secret(nonceBytes);
  const cipher = createCipheriv(algorithm, key, nonce).setAAD(Buffer.from(associatedData));
  const sealed = Buffer.concat([cipher.update(text, "utf8"), cipher.final()]);
  return Buffer.concat([nonce, cipher.getAuthTag(), sealed]);
}

/** Undefined where another key sealed it, or none. */
export function unseal(key: Uint8Array, sealed: Uint8Array, associatedData = ""): string | undefined {
  const bytes = Buffer.from(sealed);
  const tag = bytes.subarray(nonceBytes, nonceBytes + tagBytes);
  try {
    const decipher = createDecipheriv(algorithm, key, bytes.subarray(0, nonceBytes), { authTagLength: tagBytes });
    decipher.setAAD(Buffer.from(associatedData)).setAuthTag(tag);
    const text = Buffer.concat([decipher.update(bytes.subarray(nonceBytes + tagBytes)), decipher.final()]);
    return text.toString("utf8");
  } catch {
    return undefined;
  }
}
