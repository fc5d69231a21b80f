import assert from "node:assert/strict";
import { createServer, type RequestListener } from "node:http";
import { test } from "node:test";
import { IdentityProvider, type OpenidSettings } from "../../../node/api/identity/identity-provider.ts";
import { providerTimeoutMs } from "../../../node/api/identity/provider-fetch.ts";
import { listenOnFreePort } from "../../support/listen-on-free-port.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { recordingLogger } from "../../support/recording-logger.ts";

const callback = "http://127.0.0.1/oauth_callback";
const listed = ["openid", "profile", "offline_access", "groups", "foreign", "storage"];
const tried: string[] = [];
/** Each replaces the sign-in page for one request. */
const faults: RequestListener[] = [];

/** Like Keycloak, it lists a scope of another client, and shows a page for an unknown callback. */
const respond: RequestListener = (request, response) => {
  const { pathname, searchParams: query } = new URL(request.url ?? "", issuer);
  const metadata = { issuer, jwks_uri: issuer, authorization_endpoint: `${issuer}/auth`, scopes_supported: listed };
  if (pathname !== "/auth") return void response.end(JSON.stringify({ ...metadata, keys: [] }));
  const fault = faults.shift();
  if (fault !== undefined) return fault(request, response);
  if (query.get("redirect_uri") !== callback || query.get("prompt") !== "none") return void response.end("<html>");
  const scope = query.get("scope") ?? "";
  tried.push(scope);
  const error = scope.includes("foreign") ? "invalid_scope" : "login_required";
  response.writeHead(302, { location: `${callback}?error=${error}` }).end();
};
const issuer: string = `http://127.0.0.1:${await listenOnFreePort(createServer(respond))}`;
const clock = new ManualClock();

function connect(settings: Partial<OpenidSettings>, proxyVariables = {}) {
  const { logger, messages } = recordingLogger("warn");
  const options = { clock, logger, proxyVariables };
  const provider = new IdentityProvider({ configUrl: issuer, clientId: "store", ...settings }, options);
  const scopes = async (uri = callback) => new URL((await provider.beginLogin(uri)).url).searchParams.get("scope");
  return { scopes, messages };
}

test("Provider scopes: a custom scope is asked for once the provider has accepted it", async () => {
  const { scopes } = connect({});
  assert.equal(await scopes("http://127.0.0.1/unknown/oauth_callback"), "openid profile");
  assert.deepEqual([await scopes(), await scopes()], ["openid profile storage", "openid profile storage"]);
  assert.deepEqual(tried, ["openid foreign", "openid storage"]);
});

test("Provider scopes: a provider's passing failure is no verdict", async () => {
  const { scopes } = connect({});
  for (const error of ["invalid_scope", "temporarily_unavailable"])
    faults.push((_, response) => response.writeHead(302, { location: `${callback}?error=${error}` }).end());
  assert.deepEqual([await scopes(), await scopes()], ["openid profile", "openid profile storage"]);
});

test("Provider scopes: none is added if the settings say where the policies come from", async () => {
  for (const [settings, expected] of [
    [{ claimName: "groups" }, "openid profile groups"],
    [{ claimName: "sub" }, "openid profile"],
    [{ rolePolicy: ["readonly"] }, "openid profile"],
    [{ scopes: ["openid", "unlisted", "preferred_username"] }, "openid unlisted"],
  ] as const)
    assert.equal(await connect(settings).scopes(), expected);
});

test("Provider proxy: requests go through it, or directly after it has failed once", async () => {
  const proxies: [RequestListener, number, RegExp][] = [
    [respond, 2, /^$/],
    [(_, response) => response.writeHead(503).end(), 1, /through the proxy .* 503.* add 127.0.0.1 to NO_PROXY/],
    [() => clock.advance(providerTimeoutMs), 1, /through the proxy .* no response/],
  ];
  for (const [listener, expectedRequests, warning] of proxies) {
    let requests = 0;
    const port = await listenOnFreePort(createServer(listener).on("request", () => requests++));
    const { scopes, messages } = connect({ scopes: [] }, { HTTP_PROXY: `127.0.0.1:${port}` });
    assert.deepEqual([await scopes(), requests], ["openid", expectedRequests]);
    assert.match(messages.join(), warning);
  }
});

test("Provider proxy: a variable that cannot be used locks nobody out", async () => {
  const { scopes, messages } = connect({ scopes: [] }, { HTTP_PROXY: issuer.replace("http", "socks5") });
  assert.equal(await scopes(), "openid");
  assert.match(messages.join(), /directly, because HTTP_PROXY is not/);
});

test("Provider proxy: a failure names both attempts, without the proxy's password", async () => {
  const proxy = createServer().on("connect", (_, socket) => socket.end("HTTP/1.1 407 Who are you\r\n\r\n"));
  const HTTPS_PROXY = `user:hidden@127.0.0.1:${await listenOnFreePort(proxy)}`;
  const { scopes } = connect({ configUrl: issuer.replace("http", "https") }, { HTTPS_PROXY });
  await assert.rejects(scopes(), { message: /^(?!.*hidden).*through the proxy .*407.*; https:/s });
});
