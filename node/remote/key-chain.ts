/**
 * The object `key-chain`, with which a replaced recovery key finds the keys before it. `owner` has them too, but only
 * the newest key opens that, and whoever has rotated the key may keep the new one to themselves.
 *
 *   one line for each key from the second on: the key before it, sealed under this one, in Base64
 */

import { createHmac } from "node:crypto";
import { ByteReader } from "../base/byte-reader.ts";
import { hasCode } from "../base/errors.ts";
import type { RandomSource } from "../base/random-source.ts";
import { seal, unseal } from "../base/sealing.ts";
import type { Keyring, MasterKey } from "./format/keyring.ts";
import { keyChainKey } from "./layout.ts";
import type { RemoteStore } from "./types.ts";

const maxChainBytes = 128 * 1024;

function linkKey({ key }: MasterKey): Buffer {
  return createHmac("sha256", key).update("deposito remote 1 key chain").digest();
}

/** Of two keys, the first has no earlier one, and the second opens `owner`. @throws the errors of `RemoteStore` */
export async function writeKeyChain(
  store: RemoteStore,
  keys: Keyring,
  random: RandomSource,
  signal: AbortSignal,
): Promise<void> {
  if (keys.length <= 2) return;
  const texts = keys.map(({ key }) => Buffer.from(key).toString("base64"));
  const lines = keys.slice(1).map((key, at) => seal(linkKey(key), texts[at] ?? "", random).toString("base64"));
  await store.put(keyChainKey, Buffer.from(lines.join("\n")), signal);
}

/** `newest` and the keys before it, as far as the chain is intact. @throws the errors of `RemoteStore` */
export async function readKeyChain(store: RemoteStore, newest: MasterKey, signal: AbortSignal): Promise<Keyring> {
  const lines = newest.number > 1 ? await readLines(store, signal) : [];
  const keys = [newest];
  for (let last = newest; ; keys.unshift(last)) {
    const text = unseal(linkKey(last), Buffer.from(lines[last.number - 2] ?? "", "base64"));
    if (text === undefined) return keys;
    last = { number: last.number - 1, key: Buffer.from(text, "base64") };
  }
}

async function readLines(store: RemoteStore, signal: AbortSignal): Promise<readonly string[]> {
  try {
    await using reader = new ByteReader(store.get(keyChainKey, undefined, signal));
    return Buffer.from(await reader.take(maxChainBytes))
      .toString()
      .split("\n");
  } catch (error) {
    if (hasCode(error, "remote-not-found")) return [];
    throw error;
  }
}
