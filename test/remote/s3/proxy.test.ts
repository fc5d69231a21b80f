import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import http from "node:http";
import https from "node:https";
import { connect } from "node:net";
import { type TestContext, test } from "node:test";
import { type ProxyVariables, proxyFor } from "../../../node/base/outbound/proxy.ts";
import { S3Store } from "../../../node/remote/s3/s3-store.ts";
import type { RemoteStoreSettings } from "../../../node/remote/types.ts";
import { lacksOpenssl, TestAuthority } from "../../support/certificates.ts";
import { listenOnFreePort } from "../../support/listen-on-free-port.ts";
import { temporaryFolder } from "../../support/serve.ts";
import { settingsFor } from "../support/real-stores.ts";

const { signal } = new AbortController();
const login = `Basic ${btoa("user:hidden")}`;
/** The large one is sent with `Expect`, for which Node writes the head early. */
const bodies = [Buffer.alloc(1), Buffer.alloc(2 << 20)];
const proxyOf = (store: URL, variables: ProxyVariables) => proxyFor(store, variables, "remote-refused");

function openStore(t: TestContext, url: string, changes: Partial<RemoteStoreSettings>) {
  const store = new S3Store({ ...settingsFor(url), random: () => 0, ...changes });
  t.after(() => store.close());
  return store;
}

test("Proxy: the store's scheme chooses the variable, and lower case wins", () => {
  const variables = { HTTP_PROXY: "plain.test:3128", https_proxy: "https://lower.test", HTTPS_PROXY: "upper.test" };
  assert.equal(proxyOf(new URL("http://store.test"), variables)?.origin, "http://plain.test:3128");
  assert.equal(proxyOf(new URL("https://store.test"), variables)?.origin, "https://lower.test");
  assert.equal(proxyOf(new URL("https://store.test"), { HTTP_PROXY: "plain.test" }), undefined);
});

test("Proxy: NO_PROXY exempts names with their subdomains, addresses and CIDR blocks", () => {
  for (const [host, NO_PROXY, isExempt] of [
    ["store.test", "*", true],
    ["store.test", "other.test, STORE.test", true],
    ["bucket.store.test", "store.test", true],
    ["store.test", ".store.test", true],
    ["store.test:9000", "store.test:9000", true],
    ["restore.test", "store.test,", false],
    ["10.1.2.3", "10.0.0.0/8", true],
    ["10.1.2.3", "10.0.0.0/16,2.3,10.0.0.0/99,::/0", false],
    ["[::1]", "::1", true],
    ["[fd00::1]", "fd00::/8", true],
  ] as const)
    assert.equal(
      !proxyOf(new URL(`http://${host}`), { HTTP_PROXY: "p.test", NO_PROXY }),
      isExempt,
      `${host} ${NO_PROXY}`,
    );
});

test("Proxy: a variable that cannot be used is refused, and not quoted", () => {
  for (const HTTP_PROXY of ["socks5://user:hidden@p.test", "http://user:hidden@", "http://user:hidden%@p.test"])
    assert.throws(() => proxyOf(new URL("http://store.test"), { HTTP_PROXY }), {
      code: "remote-refused",
      message: /^HTTP_PROXY is not(?!.*hidden)/,
    });
});

test("Proxy: requests to an HTTP store go to the proxy, with their whole URL and its password", async (t) => {
  const seen: unknown[] = [];
  const proxy = http.createServer((request, response) => {
    seen.push([request.url, request.headers["proxy-authorization"]]);
    request.resume().on("end", () => response.end());
  });
  const url = `http://127.0.0.1:${await listenOnFreePort(http.createServer((request) => request.destroy()))}`;
  const proxyVariables = { HTTP_PROXY: `http://user:hidden@127.0.0.1:${await listenOnFreePort(proxy)}` };
  const store = openStore(t, url, { proxyVariables });
  for (const body of bodies) await store.put("a b", body, signal);
  assert.deepEqual(
    seen,
    bodies.map(() => [`${url}/replicas/a%20b`, login]),
  );
});

test("Proxy: an HTTPS store is reached through a tunnel, and still verified", { skip: lacksOpenssl }, async (t) => {
  const authority = new TestAuthority(temporaryFolder(t));
  const files = authority.issue();
  const options = { cert: readFileSync(files.certificate), key: readFileSync(files.key) };
  const port = await listenOnFreePort(
    https.createServer(options, (request, response) => request.resume().on("end", () => response.end())),
  );
  const seen: unknown[] = [];
  const proxy = http.createServer().on("connect", (request, socket) => {
    seen.push([request.url, request.headers["proxy-authorization"]]);
    const upstream = connect(port, "127.0.0.1").on("error", () => socket.destroy());
    socket.on("error", () => upstream.destroy()).write("HTTP/1.1 200 OK\r\n\r\n");
    socket.pipe(upstream).pipe(socket);
  });
  const proxyVariables = { HTTPS_PROXY: `http://user:hidden@127.0.0.1:${await listenOnFreePort(proxy)}` };
  const url = `https://127.0.0.1:${port}`;
  const store = openStore(t, url, { proxyVariables, caCertificate: readFileSync(authority.caFile, "utf8") });
  for (const body of bodies) await store.put("a", body, signal);
  assert.deepEqual(seen[0], [`127.0.0.1:${port}`, login]);
  await assert.rejects(openStore(t, url, { proxyVariables }).delete(["a"], signal), { message: /not trusted/ });
});

test("Proxy: a failure names the proxy, without its password", async (t) => {
  const storePort = await listenOnFreePort(http.createServer());
  const refusing = http.createServer((_request, response) => response.writeHead(407).end());
  refusing.on("connect", (_request, socket) => socket.end("HTTP/1.1 407 Who are you\r\n\r\n"));
  const broken = http.createServer((request) => request.destroy());
  for (const proxy of [refusing, broken]) {
    const address = `127.0.0.1:${await listenOnFreePort(proxy)}`;
    const proxyVariables = { HTTP_PROXY: `user:hidden@${address}`, HTTPS_PROXY: `user:hidden@${address}` };
    for (const scheme of ["http", "https"])
      await assert.rejects(
        openStore(t, `${scheme}://127.0.0.1:${storePort}`, { proxyVariables }).delete(["a"], signal),
        {
          message: new RegExp(`^(?!.*hidden).*through the proxy http://${address}`),
        },
      );
  }
});
