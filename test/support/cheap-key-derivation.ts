/**
 * scrypt and Argon2 are slow on purpose. Every start of a node derives several keys at 100 ms each, and so does every
 * chosen password and every encrypted call of MinIO's admin API. That is most of what such tests cost.
 */

import crypto from "node:crypto";
import { syncBuiltinESMExports } from "node:module";
import { after, before } from "node:test";

const { scrypt, argon2 } = crypto;

type Done = (error: Error | null, key: Buffer) => void;

/**
 * Makes key derivation fast for the tests of the calling file. The keys differ from the real ones, so they fit neither
 * other processes, nor recorded data, nor what the file has set up at its top level.
 */
export function useCheapKeyDerivation(): void {
  const cheap = {
    scrypt: (secret: string, salt: string, length: number, _cost: unknown, done: Done) =>
      scrypt(secret, salt, length, { N: 16 }, done),
    argon2: (algorithm: crypto.Argon2Algorithm, parameters: crypto.Argon2Parameters, done: Done) =>
      argon2(algorithm, { ...parameters, memory: 8 * parameters.parallelism }, done),
  };
  before(() => use(cheap));
  after(() => use({ scrypt, argon2 }));
}

function use(functions: Readonly<Record<"scrypt" | "argon2", unknown>>): void {
  Object.assign(crypto, functions);
  syncBuiltinESMExports();
}
