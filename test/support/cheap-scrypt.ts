/** Every start of a node derives several keys at 100 ms each, which is half of what a test of its start costs. */

import crypto from "node:crypto";
import { syncBuiltinESMExports } from "node:module";
import { after, before } from "node:test";

const { scrypt } = crypto;

/** Makes scrypt fast for the tests of the calling file. Other processes cannot use the keys that their nodes store. */
export function useCheapScrypt(): void {
  const use = (replacement: unknown): void => {
    Object.assign(crypto, { scrypt: replacement });
    syncBuiltinESMExports();
  };
  const cheap = (secret: string, salt: string, length: number, _cost: unknown, done: () => void) =>
    scrypt(secret, salt, length, { N: 16 }, done);
  before(() => use(cheap));
  after(() => use(scrypt));
}
