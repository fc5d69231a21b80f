import assert from "node:assert/strict";
import { test } from "node:test";
import { request } from "undici";
import { basic } from "../../client/base/headers.ts";
import { isS3Guessed } from "../../client/connection/s3-address.ts";
import { signRequest } from "../api/s3/support/sign-request.ts";
import { useCheapKeyDerivation } from "../support/cheap-key-derivation.ts";
import { lacksNginx, type Site, startNginx } from "../support/nginx.ts";
import { environmentOf, runCommand } from "../support/run-deposito.ts";
import { InProcessServer, root, rootVariables } from "./in-process-server.ts";

useCheapKeyDerivation();

const authorization = basic(root.id, root.secret);
const without = (pattern: RegExp) => (block: string) => block.replaceAll(pattern, "");

async function send(url: string, options: Parameters<typeof request>[1] = {}) {
  const { statusCode: status, headers, body } = await request(url, { ...options, reset: true });
  return { status, headers, text: await body.text() };
}

test("Proxies: a server behind nginx", { skip: lacksNginx }, async (t) => {
  const server = await InProcessServer.create(t);
  await server.start();
  const api: Site = { upstreamPort: server.ports.api, isPlain: true };
  const s3: Site = { upstreamPort: server.ports.s3, isPlain: true };
  const losesHost = without(/^.*Host \$http_host;$/gm);
  const { urls } = await startNginx(t, [
    { ...api, path: "/store" },
    { ...api, edit: losesHost },
    { ...api, edit: without(/client_max_body_size 0;/g) },
    s3,
    { ...s3, edit: losesHost },
    { ...s3, edit: without(/proxy_(cache\w*|buffering) off;/g) },
  ]);
  const [underPath = "", apiWithoutHost = "", limited = "", s3Url = "", s3WithoutHost = "", s3WithCache = ""] = urls;
  await server.client().put("docs/a", "a");
  const sendSigned = (method: string, url: string) => {
    const signed = { method, url: "/docs/a", port: Number(new URL(url).port), nowMs: Date.now() };
    const headers = signRequest({ ...signed, clientId: root.id, secret: root.secret });
    return send(`${url}/docs/a`, { method, headers });
  };

  await t.test("share links lead to the caller's endpoint, with a secret and with a session token", async () => {
    const name = "docs/all-files/é #1 100%?+.txt";
    const { token } = await server.client().openSession();
    for (const endpoint of [underPath, apiWithoutHost])
      for (const secret of [root.secret, token]) {
        const client = server.client({ id: root.id, secret }, endpoint);
        await client.put(name, "shared");
        const link = await client.share(name, { seconds: 60 });
        assert.ok(link.startsWith(`${endpoint}/all-files/docs/`), link);
        assert.equal((await send(link)).text, "shared");
      }
  });

  await t.test("an upload in parts works under a path", async () => {
    const { size } = await server.client(root, underPath).put("docs/parts", new Blob(["parts"]), { resumable: true });
    assert.equal(size, 5);
  });

  await t.test("the S3 address is a guess behind a proxy, but not at the node's own port", async () => {
    const isGuessed = async (url: string) => isS3Guessed(await server.client(root, url).cluster(), url);
    assert.deepEqual(await Promise.all([underPath, apiWithoutHost, server.apiUrl].map(isGuessed)), [true, true, false]);
  });

  await t.test("a refused size is blamed on the proxy, if the upload may not go in pieces", async () => {
    const file = new Blob([new Uint8Array(2 << 20)]);
    const put = server.client(root, limited).put("docs/big", file, { resumable: false });
    await assert.rejects(put, /proxy.*client_max_body_size/);
  });

  await t.test("a changed Host is named, by the HTTP API, by S3 and in the log", async () => {
    const headers = { authorization, origin: apiWithoutHost };
    const refused = await send(`${apiWithoutHost}/v1/sessions`, { method: "POST", headers });
    assert.match(refused.text, /"a proxy seems to have changed Host to 127/);
    assert.match((await sendSigned("GET", s3WithoutHost)).text, /probably because a proxy has changed Host to 127/);
    assert.match(server.log.join(""), /a proxy has probably changed Host/);
  });

  await t.test("HEAD works with the manual's block, and otherwise the log says that it arrived as GET", async () => {
    assert.equal((await sendSigned("HEAD", s3Url)).status, 200);
    assert.equal((await sendSigned("HEAD", s3WithCache)).status, 403);
    assert.match(server.log.join(""), /signed as HEAD, but arrived as GET.*proxy_cache_convert_head/);
  });
});

test("Proxies: redirects and links use the configured console URL, and no forwarded header of a stranger", async (t) => {
  const server = await InProcessServer.create(t);
  await server.start({ ...rootVariables(), MINIO_BROWSER_REDIRECT_URL: "https://files.test/store/" });
  await server.client().put("docs/a", "a");
  const forged = {
    "x-forwarded-host": "other.test",
    "x-forwarded-prefix": "//other.test",
    "x-forwarded-proto": "https",
  };
  const locationOf = async (url: string, headers: Record<string, string>) =>
    (await send(url, { headers: { accept: "text/html", "sec-fetch-dest": "document", ...headers } })).headers[
      "location"
    ];
  const linkFor = async (headers: Record<string, string>) => {
    const json = { authorization, "content-type": "application/json", ...headers };
    const body = JSON.stringify({ expiresInSeconds: 60 });
    const { text } = await send(`${server.apiUrl}/v1/links/docs/a`, { method: "POST", headers: json, body });
    return String(JSON.parse(text).url).replace(/\?.*/, "");
  };

  assert.equal(await locationOf(server.s3Url, forged), "https://files.test/store/console");
  assert.equal(await locationOf(server.apiUrl, { host: "files.test" }), "https://files.test/store/console");
  assert.equal(await locationOf(server.apiUrl, forged), "./console");
  assert.equal(await linkFor({ host: "files.test" }), "https://files.test/store/all-files/docs/a");
  assert.equal(await linkFor(forged), `${server.apiUrl}/all-files/docs/a`);
});

test("Proxies: a command that asks the server directly prints links and sign-in hints with the console URL", async (t) => {
  const server = await InProcessServer.create(t);
  await server.start({ ...rootVariables(), DEPOSITO_CONSOLE_URL: "https://files.test" });
  await server.client().put("docs/a", "a");
  const environment = environmentOf([server.apiUrl], { clientId: root.id, secret: root.secret });
  const printed = async (line: string) => {
    const { code, stdout, stderr } = await runCommand(line.split(" "), environment);
    assert.equal(code, 0, stderr);
    return stdout + stderr;
  };

  const link = new URL((await printed("share docs/a")).trim());
  assert.equal(link.origin, "https://files.test");
  assert.equal((await send(server.apiUrl + link.pathname + link.search, { headers: { host: link.host } })).text, "a");
  assert.match(await printed("user add ana --read docs"), /deposito login https:\/\/files\.test --user ana/);
  const [, id] = /login https:\/\/files\.test --client-id (\S+)/.exec(await printed("client add")) ?? assert.fail();
  assert.match(await printed(`client new-secret ${id}`), /login https:\/\/files\.test --client-id/);
});

test("Proxies: an untrusted one is a problem once a policy has tested its address", async (t) => {
  const server = await InProcessServer.create(t);
  const clock = { ...server.environment.clock };
  server.environment = { ...server.environment, clock };
  await server.start();
  await server.client().put("docs/a", "a");
  // Time stands still, so a status from the node's cache would be outdated on a machine of any speed.
  const nowMs = clock.monotonicMs();
  const frozen = t.mock.method(clock, "monotonicMs", () => nowMs);
  const isReportedAfter = async (Condition: object, headers: Record<string, string>, status = 200) => {
    const Statement = { Effect: "Allow", Principal: "*", Action: "s3:GetObject", Resource: "*", Condition };
    const put = { method: "PUT", url: "/docs?policy", body: JSON.stringify({ Statement }) };
    const signed = signRequest({
      ...put,
      port: server.ports.s3,
      nowMs: Date.now(),
      clientId: root.id,
      secret: root.secret,
    });
    assert.equal((await send(server.s3Url + put.url, { method: "PUT", body: put.body, headers: signed })).status, 204);
    assert.equal((await send(`${server.s3Url}/docs/a`, { headers })).status, status);
    const { text } = await send(`http://127.0.0.1:${server.ports.api}/v1/cluster`, { headers: { authorization } });
    return text.includes('"code":"proxy-untrusted","severity":"warning"');
  };
  const [byAddress, forwarded] = [{ IpAddress: { "aws:SourceIp": "127.0.0.1" } }, { "x-forwarded-for": "192.0.2.1" }];

  assert.equal(await isReportedAfter({ Null: { "aws:Referer": "true" } }, forwarded), false);
  assert.equal(await isReportedAfter(byAddress, {}), false);
  assert.equal(await isReportedAfter(byAddress, forwarded, 403), true);
  frozen.mock.restore();
});
