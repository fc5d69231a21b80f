import assert from "node:assert/strict";
import { test } from "node:test";
import { systemRandom } from "../../../node/base/random-source.ts";
import { newSecret } from "../../../node/service/access/authentication.ts";
import {
  deriveClientCredentials,
  deriveKeyCredentials,
  deriveResetSecret,
  deriveRotatedCredentials,
} from "../../../node/service/access/derived-credentials.ts";

test("Secrets: no secret starts with a dash, which command lines would parse as an option", () => {
  // 0xf8 is the lowest first byte that base64url encodes as a leading dash.
  const secrets = [newSecret({ ...systemRandom, secret: (sizeBytes) => Buffer.alloc(sizeBytes, 0xf8) })];
  for (let count = 0; count < 500; count++) {
    const key = `00000000-0000-4000-8000-${String(count).padStart(12, "0")}`;
    const derived = [
      deriveClientCredentials(key),
      deriveKeyCredentials(key, "id"),
      deriveRotatedCredentials(key, { clientId: "id", secret: "old" }),
    ];
    secrets.push(...derived.map((each) => each?.secret ?? ""), deriveResetSecret(key, "id") ?? "");
  }
  assert.deepEqual(
    secrets.filter((secret) => !/^\w[\w-]{42}$/.test(secret)),
    [],
  );
});
