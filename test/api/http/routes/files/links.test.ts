import assert from "node:assert/strict";
import { test } from "node:test";
import { linkExpiryMs } from "../../../../../client/operations/share-link.ts";
import { InProcessServer, mapApiPort, root } from "../../../../server/in-process-server.ts";
import { startApi } from "../../../support/running-api.ts";

const weekSeconds = 7 * 86_400;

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
  assert.equal(await (await fetch(link)).text(), "shared");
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

test("Links: a node without S3 refuses, and says why", async () => {
  const { http, client } = await startApi();
  await http.put("/v1/files/a").set("authorization", client.basic).send("text").expect(201);

  const response = await http.post("/v1/links/a").set("authorization", client.basic).send({ expiresInSeconds: 60 });

  assert.equal(response.status, 403);
  assert.match(response.body.detail, /links need S3/);
});
