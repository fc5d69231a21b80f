import assert from "node:assert/strict";
import { test } from "node:test";
import { SessionTokens, type SessionTokensOptions } from "../../../node/api/admission/session-tokens.ts";
import { systemRandom } from "../../../node/base/random-source.ts";

const owner = { type: "client", id: "ann" } as const;
const session = { fingerprint: "0123456789abcdef", expiresAtMs: 1000 };

function nodeWith(options: Partial<SessionTokensOptions>): SessionTokens {
  return new SessionTokens({ secret: "old", clusterId: "one", random: systemRandom, ...options });
}

test("Session tokens: they work while a node knows the cluster secret that sealed them, and in no other cluster", async () => {
  const token = await nodeWith({}).issue(owner, session);

  assert.deepEqual(await nodeWith({ secret: "new", otherSecret: "old" }).open(owner, token, 0), session);
  await assert.rejects(nodeWith({ secret: "new" }).open(owner, token, 0), { code: "unauthenticated" });
  await assert.rejects(nodeWith({ clusterId: "restored" }).open(owner, token, 0), { code: "unauthenticated" });
});
