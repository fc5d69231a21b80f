import assert from "node:assert/strict";
import { test } from "node:test";
import { IdentityProvider, type OpenidSettings } from "../../../node/api/identity/identity-provider.ts";
import { systemClock } from "../../../node/base/clock.ts";
import { createLogger } from "../../../node/base/telemetry/logger.ts";
import { type OidcProvider, startOidcProvider } from "../../support/oidc-provider.ts";

const callback = "http://127.0.0.1/oauth_callback";
const people = { anna: { preferred_username: "Anna", policy: ["readonly", "diagnostics"] } };
const provider = await startOidcProvider({ people });

async function returnFrom(from: OidcProvider, settings: Partial<OpenidSettings> = {}) {
  const logger = createLogger({}, "silent");
  const identity = new IdentityProvider({ ...from.settings, ...settings }, { clock: systemClock, logger });
  const { url, checks } = await identity.beginLogin(callback);
  return { identity, checks, url: await from.signIn(url, "anna") };
}

test("Provider sign-in: the code gives the person and the policies of the claim, once", async () => {
  const { identity, url, checks } = await returnFrom(provider);

  const { issuer, subject, claims, policyNames } = await identity.finishLogin(url, checks);

  assert.deepEqual([issuer, subject, claims["preferred_username"]], [provider.issuer, "anna", "Anna"]);
  assert.deepEqual(policyNames, people.anna.policy);
  await assert.rejects(identity.finishLogin(url, checks), { code: "unauthenticated", message: /invalid_grant/ });
});

test("Provider sign-in: another state, verifier, nonce or client secret is refused", async () => {
  for (const [check, message] of Object.entries({ state: /"state"/, verifier: /invalid_grant/, nonce: /"nonce"/ })) {
    const { identity, url, checks } = await returnFrom(provider);
    const altered = { ...checks, [check]: "a".repeat(43) };
    await assert.rejects(identity.finishLogin(url, altered), { code: "unauthenticated", message });
    assert.equal(identity.failure, undefined);
  }
  const { identity, url, checks } = await returnFrom(provider, { clientSecret: "wrong" });
  await assert.rejects(identity.finishLogin(url, checks), { code: "unauthenticated", message: /invalid_client/ });
  assert.match(identity.failure?.message ?? "", /refuses this store's client id or client secret/);
});

test("Provider sign-in: an error in the callback's query is no failure of the provider", async () => {
  const { identity, url, checks } = await returnFrom(provider);
  await assert.rejects(identity.finishLogin(`${url}&error=invalid_client`, checks), { message: /invalid_client/ });
  assert.equal(identity.failure, undefined);
});

test("Provider sign-in: a wrong discovery address is a failure once somebody signs in", async () => {
  const settings = { ...provider.settings, configUrl: `${provider.issuer}/absent` };
  const identity = new IdentityProvider(settings, { clock: systemClock, logger: createLogger({}, "silent") });
  await assert.rejects(identity.beginLogin(callback), { code: "provider-unusable" });
  assert.match(identity.failure?.message ?? "", /status 404/);
});

test("Provider sign-in: claimUserinfo adds the claims that the token lacks", async () => {
  const bare = await startOidcProvider({ people, hasBareIdTokens: true });
  for (const claimUserinfo of [false, true]) {
    const { identity, url, checks } = await returnFrom(bare, { claimUserinfo });
    assert.deepEqual((await identity.finishLogin(url, checks)).policyNames, claimUserinfo ? people.anna.policy : []);
  }
});

test("Provider tokens: with claimUserinfo, a caller cannot hide claims by leaving out the access token", async () => {
  const { identity } = await returnFrom(provider, { claimUserinfo: true });
  const token = await provider.token({ sub: "anna", policy: "readwrite" });
  await assert.rejects(identity.verify(token), { code: "unauthenticated", message: /WebIdentityAccessToken/ });
});
