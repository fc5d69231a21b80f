/**
 * The printed form of a remote's newest master key: eight groups of eight characters in Crockford's base 32.
 *
 *   key's number (2, big-endian) | key (32) | start of the SHA-256 of both (6)
 */

import { hash } from "node:crypto";
import { DepositoError } from "../../base/errors.ts";
import { type Keyring, type MasterKey, masterKeyBytes, newestKey } from "./keyring.ts";

const alphabet = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";
const keyCharacters = 64;
const bodyBytes = 2 + masterKeyBytes;
const checksumBytes = 6;
const maxTextLength = 16 * 1024;

export function formatRecoveryKey(keys: Keyring): string {
  const { number, key } = newestKey(keys);
  const body = Buffer.concat([Buffer.of(number >> 8, number & 0xff), key]);
  const value = BigInt(`0x${Buffer.concat([body, checksumOf(body)]).toString("hex")}`);
  const digits = value.toString(32).padStart(keyCharacters, "0");
  return digits.replace(/./g, (digit) => alphabet.charAt(Number.parseInt(digit, 32))).replace(/.{8}(?!$)/g, "$&-");
}

/**
 * Finds the recovery key in `text` by its checksum. Case, separators, line breaks, a byte order mark and surrounding
 * words do not matter, and O, I and L are read as digits.
 * @throws {DepositoError} `config-invalid`
 */
export function parseRecoveryKey(text: string): MasterKey {
  if (text.length > maxTextLength) throw invalid("is in a text of more than 16 KiB: give only the key");
  const characters = text.toUpperCase().replaceAll("O", "0").replace(/[IL]/g, "1");
  const digits = Array.from(characters, (character) => alphabet.indexOf(character)).filter((digit) => digit >= 0);
  const found = new Map<bigint, MasterKey>();
  let value = 0n;
  for (const digit of digits) {
    value = BigInt.asUintN(5 * keyCharacters, (value << 5n) | BigInt(digit));
    const bytes = Buffer.from(value.toString(16).padStart(2 * (bodyBytes + checksumBytes), "0"), "hex");
    if (checksumOf(bytes.subarray(0, bodyBytes)).equals(bytes.subarray(bodyBytes)))
      found.set(value, { number: bytes.readUInt16BE(0), key: bytes.subarray(2, bodyBytes) });
  }
  const [key, other] = found.values();
  if (other !== undefined) throw invalid("is ambiguous, because the text has several keys: give only one");
  if (key !== undefined) return key;
  throw invalid(
    digits.length < keyCharacters
      ? `is incomplete: it has ${digits.length} of ${keyCharacters} characters`
      : "has a wrong checksum: check it for a typing mistake",
  );
}

function checksumOf(body: Uint8Array): Buffer {
  return hash("sha256", body, "buffer").subarray(0, checksumBytes);
}

function invalid(why: string): DepositoError {
  return new DepositoError("config-invalid", `the recovery key ${why}`);
}
