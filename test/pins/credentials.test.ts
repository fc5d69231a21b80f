/** Pins the tokens, cursors and secrets that outlive a process, or that another node opens. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { type Session, type SessionOwner, SessionTokens } from "../../node/api/admission/session-tokens.ts";
import type { Exchange } from "../../node/api/exchange.ts";
import { type PendingSignIn, SignInCookie } from "../../node/api/http/sign-in-cookie.ts";
import { encodeContinuationToken } from "../../node/api/s3/request/pagination.ts";
import { deriveKeys } from "../../node/base/sealing.ts";
import { parseFileName } from "../../node/catalog/model/names.ts";
import { OperatorKey } from "../../node/encryption/operator-key.ts";
import { SealedSecrets } from "../../node/encryption/sealed-secrets.ts";
import { secretKeysOf } from "../../node/encryption/secret-keys.ts";
import { newKeyring } from "../../node/remote/format/keyring.ts";
import { RemoteSecrets, remoteSecretsPurpose } from "../../node/remote/secrets.ts";
import type { RemoteCredentials } from "../../node/remote/types.ts";
import { slowHash } from "../../node/service/access/chosen-secrets.ts";
import * as derived from "../../node/service/access/derived-credentials.ts";
import { SealedCursors } from "../../node/service/access/sealed-cursors.ts";
import { carryClaims } from "../../node/service/policy/claims.ts";
import { authorityOf, providerDigestOf } from "../../node/service/policy/provider-rules.ts";
import type { SessionLimits } from "../../node/service/policy/session-limits.ts";
import { ann, id, sha } from "../catalog/support/fixture.ts";
import { grantTo } from "../support/grants.ts";
import { testKeys } from "../support/test-keys.ts";
import { fixedRandom, useFixedCrypto } from "./support/fixed-crypto.ts";
import { Pins } from "./support/pins.ts";
import { clusterId } from "./support/values.ts";

const pins = new Pins("credentials");
const options = { secret: "the cluster secret", clusterId, random: fixedRandom };
/** As 0.6.0 wrote them. */
const limits = {
  policy: "{}",
  policyNames: ["readonly"],
  claims: carryClaims([{ name: "email", values: ["ana@example.test"] }]).claims,
  link: { name: "b/c" },
};
const session: Session = { fingerprint: "0123456789abcdef", expiresAtMs: 1000 };

test("Pins: session tokens, with and without limits", async (t) => {
  useFixedCrypto(t);
  const tokens = new SessionTokens(options);
  const cases: readonly (readonly [string, SessionOwner, Session])[] = [
    ["client's session", { type: "client", id: ann }, session],
    ["limited session", { type: "client", id: ann }, { ...session, limits }],
    ["operator's session", { type: "operator" }, session],
  ];
  for (const [name, owner, content] of cases)
    assert.deepEqual(await tokens.open(owner, pins.text(name, await tokens.issue(owner, content)), 0), content);
});

test("Pins: the token of a temporary key or a link", async (t) => {
  useFixedCrypto(t);
  const tokens = new SessionTokens(options);
  const content = { ...session, id: ann, limits };
  const { accessKeyId, secret, token } = await tokens.issueKey(content);
  assert.deepEqual(await tokens.openKey(accessKeyId, pins.text("temporary key", token)), { ...content, secret });
});

test("Pins: the fingerprints that tie a token to its secret", () => {
  const [fresh, signedOut] = [grantTo({ clientId: ann }), grantTo({ clientId: ann, sessionEpoch: 2, linkEpoch: 3 })];
  const fingerprints = [fresh, signedOut].flatMap((grant) => [grant.sessionFingerprint, grant.fingerprintFor(limits)]);
  pins.text("token fingerprints", fingerprints.join(" "));
});

test("Pins: the cookie of a pending sign-in", async (t) => {
  useFixedCrypto(t);
  const cookies = new SignInCookie(new SessionTokens(options));
  const pending: PendingSignIn = {
    redirectUri: "https://node.test/",
    checks: { verifier: "v", state: "s", nonce: "n" },
  };
  const headers = { cookie: "" };
  const response = { setHeader: (_name: string, value: string) => (headers.cookie = value.split(";")[0] ?? "") };
  const exchange = { request: { headers }, response, clock: { wallMs: () => 0 } } as unknown as Exchange;
  await cookies.set(exchange, pending);

  pins.text("sign-in cookie", headers.cookie);
  assert.deepEqual(await cookies.take(exchange), pending);
});

test("Pins: the cursors of listings", async (t) => {
  useFixedCrypto(t);
  const cursors = new SealedCursors(options);
  const cursor = { clientId: ann, name: parseFileName("b/c") };
  assert.deepEqual(await cursors.open(pins.text("operator's cursor", await cursors.seal(cursor))), cursor);
  pins.text("continuation token", encodeContinuationToken("b/é"));
});

for (const [under, encryptionKeys] of [
  ["the cluster secret", undefined],
  ["the encryption key", secretKeysOf(testKeys)],
] as const)
  test(`Pins: the secrets of clients, remotes and webhooks, sealed under ${under}`, async (t) => {
    useFixedCrypto(t);
    const pin = (name: string, sealed: Uint8Array) => pins.bytes(`${name} under ${under}`, sealed);
    const clients = new SealedSecrets({ ...options, encryptionKeys });
    const sealedSecret = pin("client's secret", await clients.seal({ clientId: ann }, "secret"));
    assert.equal(await clients.open({ clientId: ann, secretHash: sha("secret"), sealedSecret }), "secret");

    const remotes = new RemoteSecrets(await deriveKeys(options, remoteSecretsPurpose), fixedRandom, encryptionKeys);
    const credentials: RemoteCredentials = { accessKeyId: "id", secretAccessKey: "secret", sessionToken: "token" };
    const keys = newKeyring(fixedRandom);
    assert.deepEqual(remotes.openCredentials(pin("remote's login", remotes.sealCredentials(credentials))), credentials);
    assert.deepEqual(remotes.openKeys(pin("remote's keys", remotes.sealKeys(keys))), keys);
    assert.equal(remotes.openToken(pin("webhook's token", remotes.sealToken("token"))), "token");
  });

test("Pins: a cluster key that the operator's key has wrapped", () => {
  const [operator, clusterKey] = [new OperatorKey({ name: "a-key", bytes: Buffer.alloc(32, 2) }), Buffer.alloc(32, 3)];
  const wrap = operator.wrap(clusterKey, fixedRandom);
  pins.text("operator key's fingerprint", wrap.fingerprint);
  const wraps = [{ ...wrap, sealed: pins.bytes("wrapped key", wrap.sealed) }];
  assert.deepEqual(operator.unwrap({ id: "", wraps }), clusterKey);
});

test("Pins: the hash of a chosen secret, and the credentials that a retry derives", async (t) => {
  useFixedCrypto(t);
  pins.text("chosen secret", await slowHash(ann, "password"));
  const key = id(9);
  const credentials = [
    derived.deriveClientCredentials(key),
    derived.deriveKeyCredentials(key, ann),
    derived.deriveRotatedCredentials(key, { clientId: ann, secret: "secret" }),
  ].flatMap((each) => [each?.clientId, each?.secret]);
  pins.text("derived credentials", [...credentials, derived.deriveResetSecret(key, ann)].join(" "));
});

test("Pins: a session token with a role and the values of its claims", async (t) => {
  useFixedCrypto(t);
  const [tokens, owner] = [new SessionTokens(options), { type: "client", id: ann } as const];
  const carried = carryClaims([{ name: "groups", values: ["a", "b"] }]);
  const ofRole: SessionLimits = { policyNames: ["readonly"], isRole: true, ...carried };
  const content = { ...session, limits: ofRole };
  assert.deepEqual(
    await tokens.open(owner, pins.text("role's session", await tokens.issue(owner, content)), 0),
    content,
  );
});

test("Pins: a provider's settings, as a person's row and a node's status name them", () => {
  const byClaim = { configUrl: "https://provider.test/", clientId: "app" };
  for (const [at, rules] of [byClaim, { ...byClaim, rolePolicy: ["b", "a"] }].entries())
    pins.text(`provider ${at}`, `${authorityOf(rules)} ${providerDigestOf(rules)}`);
});
