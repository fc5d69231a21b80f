/** Loaded into the measured server. It makes scrypt cheap, which only the set-up uses, to hash each tenant's password. */

import crypto from "node:crypto";
import { syncBuiltinESMExports } from "node:module";

const { scrypt } = crypto;

type Done = (error: Error | null, key: Buffer) => void;

Object.assign(crypto, {
  scrypt: (secret: string, salt: string, length: number, _cost: unknown, done: Done) =>
    scrypt(secret, salt, length, { N: 16 }, done),
});
syncBuiltinESMExports();
