import assert from "node:assert/strict";
import { generateKeyPairSync, type KeyObject } from "node:crypto";
import { once } from "node:events";
import { createServer, type ServerResponse } from "node:http";
import { test } from "node:test";
import { SignJWT, UnsecuredJWT } from "jose";
import { IdentityProvider, type OpenidSettings } from "../../../node/api/identity/identity-provider.ts";
import { freshMs, minIntervalMs, staleMs } from "../../../node/api/identity/provider-documents.ts";
import { createProviderFetch, providerTimeoutMs } from "../../../node/api/identity/provider-fetch.ts";
import { listenOnFreePort } from "../../support/listen-on-free-port.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { recordingLogger } from "../../support/recording-logger.ts";

const newPair = () => generateKeyPairSync("ec", { namedCurve: "P-256" });
const pairs = { first: newPair(), second: newPair() };
type KeyId = keyof typeof pairs;
const issuer = "https://cluster.test";

/** An issuer as Kubernetes has it: only keys, and a name that differs from its address. */
async function startIssuer(settings: Partial<OpenidSettings> = {}) {
  const state = {
    published: ["first"] as KeyId[],
    metadata: {},
    fetches: 0,
    fault: undefined as ((response: ServerResponse) => unknown) | undefined,
  };
  const server = createServer(({ url }, response) => {
    if (url !== "/keys") state.fetches++;
    if (state.fault !== undefined) return void state.fault(response);
    const keys = state.published.map((kid) => ({ ...pairs[kid].publicKey.export({ format: "jwk" }), kid }));
    response.end(
      JSON.stringify(url === "/keys" ? { keys } : { issuer, jwks_uri: `${origin}/keys`, ...state.metadata }),
    );
  });
  const origin: string = `http://127.0.0.1:${await listenOnFreePort(server)}`;
  const [clock, { logger, messages }] = [new ManualClock(), recordingLogger("warn")];
  const provider = new IdentityProvider({ configUrl: origin, clientId: "store", ...settings }, { clock, logger });
  const nowSeconds = () => Math.floor(clock.wallMs() / 1000);
  const claimsOf = (claims = {}) => ({ iss: issuer, aud: ["store"], sub: "job", exp: nowSeconds() + 300, ...claims });
  const sign = (
    claims = {},
    kid = "first",
    key: KeyObject | Uint8Array = pairs[kid as KeyId].privateKey,
    alg = "ES256",
  ) => new SignJWT(claimsOf(claims)).setProtectedHeader({ alg, kid }).sign(key);
  const verify = async (...args: Parameters<typeof sign>) => provider.verify(await sign(...args));
  return { state, server, origin, clock, logger, messages, provider, nowSeconds, claimsOf, sign, verify };
}

const refused = (message: RegExp) => ({ code: "unauthenticated", message });
const unusable = (message: RegExp) => ({ code: "provider-unusable", message });

test("Provider tokens: the claim names policies in a list or with commas, unless a role gives them", async () => {
  const { verify, claimsOf } = await startIssuer({ claimName: "groups" });
  for (const groups of ["a, b,a", ["a", "b", 7]]) assert.deepEqual((await verify({ groups })).policyNames, ["a", "b"]);
  const claims = { policy: "a", roles: ["b"], aud: "account", azp: "store" };
  assert.deepEqual(await verify(claims), {
    issuer,
    subject: "job",
    claims: claimsOf(claims),
    policyNames: [],
  });
  const withRole = await startIssuer({ rolePolicy: ["readonly"] });
  assert.deepEqual((await withRole.verify({ policy: "consoleAdmin" })).policyNames, ["readonly"]);
});

test("Provider tokens: a subject names one policy, even if a CI job's branch has put a comma into it", async () => {
  const { verify } = await startIssuer({ claimName: "sub" });
  const sub = "repo:stranger/site:ref:refs/heads/a,consoleAdmin";
  assert.deepEqual((await verify({ sub })).policyNames, [sub]);
});

test("Provider tokens: issuer, audience, times and subject are checked", async () => {
  const { verify, nowSeconds } = await startIssuer();
  for (const [claims, message] of [
    [{ iss: "https://other.test" }, /"iss"\) is "https:..other.test", but .* names "https:..cluster.test"/],
    [{ iss: undefined }, /"iss"/],
    [{ aud: "stores" }, /audience is not store: "aud" is "stores", and "azp" is missing/],
    [{ aud: undefined }, /audience is not store/],
    [{ exp: nowSeconds() - 31 }, /expired/],
    [{ exp: undefined }, /"exp"/],
    [{ nbf: nowSeconds() + 31 }, /"nbf"/],
    [{ sub: "" }, /no subject/],
    [{ events: {} }, /reports an event/],
  ] as const)
    await assert.rejects(verify(claims), refused(message));
});

test("Provider tokens: only a signature with the provider's private key counts", async () => {
  const { provider, state, verify, sign, claimsOf } = await startIssuer({ clientSecret: "the client's secret" });
  await assert.rejects(provider.verify(new UnsecuredJWT(claimsOf()).encode()), refused(/must be signed/));
  for (const secret of [pairs.first.publicKey.export({ type: "spki", format: "pem" }), "the client's secret"])
    await assert.rejects(verify({}, "first", Buffer.from(secret), "HS256"), refused(/must be signed/));
  await assert.rejects(provider.verify("not a token"), refused(/Invalid/));
  await assert.rejects(verify({ more: "x".repeat(50_000) }), refused(/longer than/));
  assert.equal(state.fetches, 0);

  await assert.rejects(verify({}, "first", pairs.second.privateKey), refused(/signature/));
  const altered = (await sign()).split(".").with(1, (await sign({ sub: "other" })).split(".")[1] ?? "");
  await assert.rejects(provider.verify(altered.join(".")), refused(/signature/));
});

test("Provider keys: a new key is accepted within ten seconds, and a withdrawn one refused within a minute", async () => {
  const { state, clock, verify } = await startIssuer();
  await verify();
  state.published = ["first", "second"];
  clock.advance(minIntervalMs);
  await verify({}, "second");
  state.published = ["second"];
  clock.advance(freshMs - 1);
  await verify();
  assert.equal(state.fetches, 2);
  clock.advance(1);
  await assert.rejects(verify(), refused(/no applicable key/));
});

test("Provider keys: unknown key ids cause one fetch in ten seconds, also while the provider fails", async () => {
  const { state, clock, verify, messages } = await startIssuer();
  for (const round of [1, 2, 3, 4]) {
    state.fault = round <= 2 ? (response) => response.writeHead(503).end() : undefined;
    const expected = round <= 2 ? unusable(/status 503/) : refused(/no applicable key/);
    const attempt = (index: number) => assert.rejects(verify({}, `key ${index}`, pairs.first.privateKey), expected);
    await Promise.all(Array.from({ length: 20 }, (_, index) => attempt(index)));
    clock.advance(minIntervalMs - 1);
    await attempt(20);
    assert.equal(state.fetches, round);
    clock.advance(1);
  }
  assert.equal(messages.length, 1);
});

test("Provider keys: while the provider hangs, one attempt is awaited and the known keys serve for an hour", async () => {
  const { state, server, clock, verify } = await startIssuer();
  await verify();
  state.fault = () => undefined;
  const timeOut = async () => {
    await once(server, "request");
    clock.advance(providerTimeoutMs);
  };
  clock.advance(freshMs);
  await Promise.all([verify(), timeOut()]);
  clock.advance(minIntervalMs);
  await Promise.all([verify(), once(server, "request")]);

  clock.advance(staleMs);
  await Promise.all([assert.rejects(verify(), unusable(/no response in 5 s/)), timeOut()]);
  state.fault = undefined;
  clock.advance(minIntervalMs);
  await verify();
});

test("Provider keys: a failure long ago does not keep a withdrawn key in use", async () => {
  const { state, clock, verify } = await startIssuer();
  await verify();
  state.fault = (response) => response.writeHead(503).end();
  clock.advance(freshMs);
  await verify();
  Object.assign(state, { fault: undefined, published: ["second"] });
  clock.advance(freshMs);
  await assert.rejects(verify(), refused(/no applicable key/));
});

test("Provider keys: a response that is too large, unfinished, redirected or malformed is not used", async () => {
  const { state, clock, verify, origin } = await startIssuer();
  const faults: [(response: ServerResponse) => unknown, RegExp][] = [
    [(response) => response.write(Buffer.alloc(1024 * 1024 + 1)), /larger than 1 MiB/],
    [(response) => response.write("{", () => clock.advance(providerTimeoutMs)), /no response in 5 s/],
    [(response) => response.writeHead(302, { location: `${origin}/keys` }).end(), /status 302/],
    [(response) => response.end("<html>"), /not an OpenID discovery document/],
  ];
  for (const [fault, message] of faults) {
    state.fault = fault;
    await assert.rejects(verify(), unusable(message));
    clock.advance(minIntervalMs);
  }
});

test("Provider keys: a provider with TLS cannot send a node to plain HTTP", async () => {
  const { state, clock, logger, origin } = await startIssuer();
  await assert.rejects(
    createProviderFetch(origin.replace("http", "https"), { clock, logger })(origin),
    unusable(/must use HTTPS/),
  );
  assert.equal(state.fetches, 0);
});

test("Provider sign-in: an issuer without a usable sign-in page says so", async () => {
  const { provider, state, clock, origin } = await startIssuer();
  await assert.rejects(provider.beginLogin(origin), unusable(/only issues tokens for programs/));
  state.metadata = { authorization_endpoint: "javascript:void(0)" };
  clock.advance(freshMs);
  await assert.rejects(provider.beginLogin(origin), unusable(/only HTTP and HTTPS/));
});

test("Provider sign-in: the refusal of another issuer or audience names both values", async () => {
  const { provider, state, origin, sign } = await startIssuer();
  state.metadata = {
    authorization_endpoint: origin,
    token_endpoint: origin,
    id_token_signing_alg_values_supported: ["ES256"],
  };
  const { checks } = await provider.beginLogin(origin);
  for (const [query, claims, message] of [
    ["&iss=other", {}, /is "other", but .* "https:..cluster.test"/],
    ["", { iss: "other" }, /is "other", but .* "https:..cluster.test"/],
    ["", { aud: "other" }, /not store: "aud" is "other"/],
  ] as const) {
    const token = await sign({ iat: 1, exp: 2 ** 32, nonce: checks.nonce, ...claims });
    state.fault = (response) =>
      response.end(JSON.stringify({ token_type: "Bearer", access_token: "a", id_token: token }));
    await assert.rejects(
      provider.finishLogin(`${origin}?code=a&state=${checks.state}${query}`, checks),
      refused(message),
    );
  }
});
