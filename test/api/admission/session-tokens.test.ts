import assert from "node:assert/strict";
import { test } from "node:test";
import { SessionTokens, type SessionTokensOptions } from "../../../node/api/admission/session-tokens.ts";
import { systemRandom } from "../../../node/base/random-source.ts";
import { useCheapKeyDerivation } from "../../support/cheap-key-derivation.ts";

useCheapKeyDerivation();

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

test("Session tokens: a temporary key opens after a restart and during a change of the cluster secret", async () => {
  const key = { ...session, id: "ann", limits: { policyNames: ["readonly"] } };
  const { accessKeyId, secret, token } = await nodeWith({}).issueKey(key);

  assert.deepEqual(await nodeWith({ secret: "new", otherSecret: "old" }).openKey(accessKeyId, token), {
    ...key,
    secret,
  });
  assert.equal(await nodeWith({ secret: "new" }).openKey(accessKeyId, token), undefined);
});

test("Session tokens: a session keeps its limits, also after many others have been opened", async () => {
  const node = nodeWith({});
  const limited = { ...session, limits: { policyNames: ["readonly"] } };
  const token = await node.issue(owner, limited);
  const first = await node.open(owner, token, 0);
  assert.equal(await node.open(owner, token, 0), first);

  for (let count = 0; count < 1000; count++) await node.open(owner, await node.issue(owner, session), 0);
  const again = await node.open(owner, token, 0);
  assert.notEqual(again, first);
  assert.deepEqual(again, limited);
});
