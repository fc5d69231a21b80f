/** Generates a password that a person can read out and type. */

/** 32 characters, so that each is equally likely. `l`, `o`, `0` and `1` are left out, because they look alike. */
const alphabet = "abcdefghijkmnpqrstuvwxyz23456789";

/** Returns 100 random bits, as four groups of five characters. */
export function generatePassword(): string {
  const group = () => Array.from(crypto.getRandomValues(new Uint8Array(5)), (byte) => alphabet[byte % 32]).join("");
  return Array.from({ length: 4 }, group).join("-");
}
