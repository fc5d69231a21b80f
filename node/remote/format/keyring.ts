/**
 * A remote's numbered master keys. The newest encrypts, and is the recovery key; older ones open what was written
 * before a rotation.
 */

import { createHmac } from "node:crypto";
import { DepositoError } from "../../base/errors.ts";
import { invariant } from "../../base/invariant.ts";
import type { RandomSource } from "../../base/random-source.ts";

export interface MasterKey {
  /** Counts from 1. */
  readonly number: number;
  readonly key: Uint8Array;
}

/** Oldest first, and never empty. */
export type Keyring = readonly MasterKey[];

export const masterKeyBytes = 32;
/** Bounds the remote's row in the catalog, and the `owner` object. */
const maxKeys = 1000;

export function newKeyring(random: Pick<RandomSource, "secret">): Keyring {
  return [{ number: 1, key: random.secret(masterKeyBytes) }];
}

/** Adds a random key, which becomes the recovery key. @throws {DepositoError} `limit-reached` */
export function rotateKeyring(keys: Keyring, random: Pick<RandomSource, "secret">): Keyring {
  if (keys.length >= maxKeys)
    throw new DepositoError("limit-reached", `a remote has at most ${maxKeys} keys: move its files to a new remote`);
  return [...keys, { number: newestKey(keys).number + 1, key: random.secret(masterKeyBytes) }];
}

export function newestKey(keys: Keyring): MasterKey {
  const newest = keys.at(-1);
  invariant(newest !== undefined, () => "a keyring is empty");
  return newest;
}

/** A public fingerprint of the recovery key: 16 hex digits. */
export function keyCheckOf(keys: Keyring): string {
  return createHmac("sha256", newestKey(keys).key).update("deposito remote 1 key check").digest("hex").slice(0, 16);
}

export function encodeKeyring(keys: Keyring): string {
  return keys.map(({ number, key }) => `${number}:${Buffer.from(key).toString("base64")}`).join(",");
}

/** `text` must be an authenticated result of `encodeKeyring`. */
export function decodeKeyring(text: string): Keyring {
  return text.split(",").map((each) => {
    const [number, key = ""] = each.split(":");
    return { number: Number(number), key: Buffer.from(key, "base64") };
  });
}
