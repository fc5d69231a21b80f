/** Makes sealed and salted bytes repeatable, so that they can be pinned. */
import crypto from "node:crypto";
import { syncBuiltinESMExports } from "node:module";
import type { TestContext } from "node:test";
import { type RandomSource, systemRandom } from "../../../node/base/random-source.ts";
import { id } from "../../catalog/support/fixture.ts";

export const fixedRandom: RandomSource = {
  ...systemRandom,
  secret: (sizeBytes) => Buffer.alloc(sizeBytes, 7),
  uuid: () => id(77),
};

/**
 * Fixes `randomBytes` and replaces scrypt until the test ends. The real scrypt takes 100 ms for each key. Its stand-in
 * hashes the secret, the salt and the cost, so a change of any of them still changes the key.
 */
export function useFixedCrypto(t: TestContext): void {
  const { scrypt, randomBytes } = crypto;
  const use = (functions: object): void => {
    Object.assign(crypto, functions);
    syncBuiltinESMExports();
  };
  type Done = (error: null, key: Buffer) => void;
  use({
    randomBytes: fixedRandom.secret,
    scrypt: (secret: string, salt: string, length: number, { N, r, p }: crypto.ScryptOptions, done: Done) =>
      done(null, Buffer.from(crypto.hkdfSync("sha256", secret, salt, `${N} ${r} ${p}`, length))),
  });
  t.after(() => use({ scrypt, randomBytes }));
}
