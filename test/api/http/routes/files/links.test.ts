import assert from "node:assert/strict";
import { test } from "node:test";
import { request } from "undici";
import { basic } from "../../../../../client/base/headers.ts";
import { DepositoClient } from "../../../../../client/index.ts";
import { linkExpiryMs, shareLink } from "../../../../../client/operations/share-link.ts";
import { localSessionTokens } from "../../../../../node/api/admission/session-tokens.ts";
import { InProcessServer, mapApiPort, root, rootVariables, secrets } from "../../../../server/in-process-server.ts";
import { useCheapKeyDerivation } from "../../../../support/cheap-key-derivation.ts";
import { startApi } from "../../../support/running-api.ts";

useCheapKeyDerivation();

const weekSeconds = 7 * 86_400;

/** Sends a request to the server at `address`, as if the host of `url` led there. */
async function send(address: string, url: string, options: { method?: string; body?: string } = {}) {
  const { host, pathname, search } = new URL(url);
  const authorization = search === "" ? { authorization: basic(root.id, root.secret) } : {};
  const headers = { host, "content-type": "application/json", ...authorization };
  return await (await request(address + pathname + search, { ...options, headers, reset: true })).body.text();
}

async function linkFrom(address: string, url: string, name: string): Promise<string> {
  const body = JSON.stringify({ expiresInSeconds: 60 });
  return JSON.parse(await send(address, `${url}/v1/links/${name}`, { method: "POST", body })).url;
}

test("Links: a session shares files behind a port mapping, after a restart, for as long as its key lasts", async (t) => {
  const server = await InProcessServer.create(t);
  await server.start();
  const mapped = await mapApiPort(t, server);
  const owner = server.client(root, mapped);
  const name = "photos/été #1 (100%).txt";
  await owner.put(name, "shared");
  await owner.put("private", "text");
  const endsAtMs = 1000 * Math.floor(Date.now() / 1000) + 86_400_000;
  const key = await owner.addKey({ can: "read", folder: "photos/", endsAt: new Date(endsAtMs).toISOString() });
  const { token } = await server.client({ id: key.keyId, secret: key.secret }).openSession();
  await server.start();

  const link = await server.client({ id: key.keyId, secret: token }, mapped).share(name, { seconds: weekSeconds });

  assert.ok(link.startsWith(`${mapped}/`), link);
  for (const added of ["", ".", ").", ">", "”"]) assert.equal(await (await fetch(link + added)).text(), "shared");
  assert.equal((await fetch(`${link}0`)).status, 403);
  assert.equal(linkExpiryMs(link), endsAtMs, "the link outlasts the session, but not the key");
  const outside = await fetch(`${mapped}/v1/links/private`, {
    method: "POST",
    headers: { authorization: `Basic ${btoa(`${key.keyId}:${token}`)}`, "content-type": "application/json" },
    body: JSON.stringify({ expiresInSeconds: 60 }),
  });
  assert.equal(outside.status, 404, await outside.text());
  await owner.removeKey(key.keyId);
  assert.equal(await server.statusOf(link), 403);
});

test("Links: one hides its maker, reads one file, outlasts a sign-out, and ends with its maker's links", async (t) => {
  const server = await InProcessServer.create(t);
  await server.start();
  const owner = server.client();
  await owner.put("docs/a*", "shared");
  await owner.put("docs/ab", "private");
  const { keyId, secret } = await owner.addKey({ can: "read" });
  const session = server.client({ id: root.id, secret: (await owner.openSession()).token });
  const share = (client: DepositoClient) => client.share("docs/a*", { seconds: 600 });
  const signed = { s3: server.s3Url, name: "docs/a*", seconds: 600, now: new Date() };
  const earlier = shareLink({ ...signed, clientId: root.id, secret: root.secret });
  const links = [await share(owner), await share(session), await share(server.client({ id: keyId, secret })), earlier];
  const statuses = () => Promise.all(links.map((link) => server.statusOf(link)));

  const [link = ""] = links;
  assert.match(String(new URL(link).searchParams.get("X-Amz-Credential")), /^ASIA/);
  assert.ok(link.length < 650, link);
  assert.equal(await server.statusOf(link.replace("a%2A?", "ab?")), 403);
  await session.endSessions();
  assert.deepEqual(await statuses(), [200, 200, 200, 200]);
  await owner.endLinks();
  links.push(await share(owner));
  assert.deepEqual(await statuses(), [403, 403, 200, 200, 200]);
});

test("Links: one with a content type keeps that type when a page replaces the file", async (t) => {
  const server = await InProcessServer.create(t);
  await server.start();
  const owner = server.client();
  const pdf = { seconds: 60, contentType: "application/pdf" };
  await owner.put("docs/plan", "%PDF-", { contentType: pdf.contentType });
  const { url } = await owner.folderLinks.create({ folder: "docs/", kind: "view" });
  const [id = "", secret = ""] = url.slice(url.lastIndexOf("/") + 1).split(".");
  const links = [
    await owner.share("docs/plan", pdf),
    await server.client({ id, secret }).folderLinks.fileUrl("docs/plan", pdf),
  ];
  const plain = await owner.share("docs/plan", { seconds: 60 });

  await owner.put("docs/plan", "<script></script>", { contentType: "text/html" });

  const shownAs = async (link: string) => {
    const { headers, body } = await request(link, { reset: true });
    await body.dump();
    return [headers["content-type"], headers["x-content-type-options"]];
  };
  for (const link of links) {
    assert.deepEqual(await shownAs(link), ["application/pdf", "nosniff"]);
    assert.equal(await server.statusOf(link.replace(/&response-content-type=[^&]*/, "")), 403);
  }
  assert.deepEqual(await shownAs(plain), ["text/html", "nosniff"]);
  await assert.rejects(owner.share("docs/plan", { ...pdf, contentType: "application/pdf,text/html" }), { status: 400 });
});

test("Links: one of a person from a provider keeps the limits of its session, and lapses with the person", async () => {
  const sessions = localSessionTokens();
  const { port, service } = await startApi({ sessions, s3: { url: "https://s3.example.org" } });
  await service.ensureRootKey(root);
  const endpoints = [`http://127.0.0.1:${port}`];
  const { createdAt } = await new DepositoClient({ endpoints, clientId: root.id, secret: root.secret }).put(
    "docs/a",
    "shared",
  );
  const policyNames = ["readonly"];
  // The row outlasts the last session by a week, so this one lapses within three days.
  const signIn = { issuer: "https://id.example.org", subject: "ana", claims: {}, policyNames };
  const grant = await service.users.signInExternal({ ...signIn, untilMs: Date.now() - 5 * 86_400_000 });
  const session = {
    fingerprint: grant.sessionFingerprint,
    expiresAtMs: Date.now() + 3_600_000,
    limits: { policyNames },
  };
  const secret = await sessions.issue({ type: "client", id: grant.publicId }, session);

  const link = await new DepositoClient({ endpoints, clientId: grant.publicId, secret }).share("docs/a", {
    seconds: weekSeconds,
  });

  const query = new URL(link).searchParams;
  const [accessKeyId = ""] = String(query.get("X-Amz-Credential")).split("/");
  const key = await sessions.openKey(accessKeyId, String(query.get("X-Amz-Security-Token")));
  assert.deepEqual(key?.limits, { policyNames, link: { name: "docs/a", namedAt: Date.parse(createdAt) } });
  assert.deepEqual([key.expiresAtMs, linkExpiryMs(link)], [grant.key?.endsAt, grant.key?.endsAt]);
});

test("Links: a node without S3 refuses, and says why", async () => {
  const { http, client } = await startApi();
  await http.put("/v1/files/a").set("authorization", client.basic).send("text").expect(201);

  const response = await http.post("/v1/links/a").set("authorization", client.basic).send({ expiresInSeconds: 60 });

  assert.equal(response.status, 403);
  assert.match(response.body.detail, /links need S3/);
});

test("Links: behind a proxy, only a caller who asks for it gets a link to the API port", async (t) => {
  const server = await InProcessServer.configured(t, "n1");
  server.serve({}, { nodes: [{ ...server.self, s3: { host: "127.0.0.1", port: server.ports.s3 } }] });
  await server.untilMembers(["n1"]);
  const { clientId: id, secret } = await DepositoClient.register({ endpoints: [server.apiUrl], ...secrets });
  const mapped = await mapApiPort(t, server);
  const client = server.client({ id, secret }, mapped);
  await client.put("a", "shared");

  assert.equal((await client.cluster()).shareUrl, undefined, "earlier clients would begin their links with it");
  const response = await fetch(`${mapped}/v1/links/a`, {
    method: "POST",
    headers: { authorization: basic(id, secret), "content-type": "application/json" },
    body: JSON.stringify({ expiresInSeconds: 60 }),
  });
  assert.equal(new URL(JSON.parse(await response.text()).url).origin, server.s3Url);
  for (const each of [secret, (await client.openSession()).token]) {
    const link = await server.client({ id, secret: each }, mapped).share("a", { seconds: 60 });
    assert.deepEqual([new URL(link).origin, await (await fetch(link)).text()], [mapped, "shared"]);
  }
});

test("Links: they work if the API's host is under an S3 domain, where it would name a bucket", async (t) => {
  const server = await InProcessServer.create(t);
  await server.start({ ...rootVariables(), MINIO_DOMAIN: "example.test" });
  await server.client().put("docs/a", "shared");
  const url = "http://console.example.test:8080";
  const signedFor = (s3: string) =>
    shareLink({ s3, clientId: root.id, secret: root.secret, name: "docs/a", seconds: 60, now: new Date() });

  const link = await linkFrom(server.apiUrl, url, "docs/a");
  assert.deepEqual([new URL(link).origin, await send(server.apiUrl, link)], [url, "shared"]);
  const { shareUrl, s3 } = JSON.parse(await send(server.apiUrl, `${url}/v1/cluster`));
  assert.equal(await send(server.apiUrl, url + signedFor(shareUrl).slice(shareUrl.length)), "shared");
  assert.equal(await send(server.s3Url, signedFor(s3)), "shared");
  // This is also the presigned URL of the key all-files/docs/a in the bucket console, so it must not open docs/a.
  assert.match(await send(server.apiUrl, signedFor(url)), /SignatureDoesNotMatch/);
});

for (const isVersioned of [false, true])
  test(`Links: one shows its file's new content, but not the next file of that name${isVersioned ? ", with S3 versions" : ""}`, async (t) => {
    const server = await InProcessServer.create(t);
    await server.start();
    const owner = server.client();
    if (isVersioned) await owner.rules.set({ folder: "docs/", lock: {} });
    await owner.put("docs/offer", "first");
    const link = await owner.share("docs/offer", { seconds: 60 });
    await owner.put("docs/offer", "corrected");
    assert.equal(await (await fetch(link)).text(), "corrected");

    await owner.remove("docs/offer");
    await owner.put("docs/offer", "for somebody else");

    assert.equal(await server.statusOf(link), 404);
    assert.equal(await server.statusOf(await owner.share("docs/offer", { seconds: 60 })), 200);
  });
