import assert from "node:assert/strict";
import { once } from "node:events";
import { request } from "node:http";
import { test } from "node:test";
import { davLocksRange } from "../../../../node/catalog/tables/keys.ts";
import { InProcessCluster } from "../../../support/in-process-cluster.ts";
import { HttpClient } from "../../s3/support/http-client.ts";
import { DavClient, lockInfo, openDav, setProperties, to } from "./dav-client.ts";

test("WebDAV locks: a lock holds on another node, also against a key that has learned its token", async () => {
  const { dav, withKey, put } = await openDav(3);
  const other = await withKey({ can: "write" });
  await put("docs/f/a", "docs/b");
  const held = await dav.lock("docs/f/a");

  for (const headers of [{}, { if: `</dav/docs/f/a> ${held.if}` }])
    for (const [method, path, more, body] of [
      ["PUT", "docs/f/a", {}, "other"],
      ["DELETE", "docs/f/a"],
      ["DELETE", "docs/f/"],
      ["MOVE", "docs/f/a", to("docs/c")],
      ["MOVE", "docs/f/", to("docs/g/")],
      ["MOVE", "docs/b", to("docs/f/a")],
      ["COPY", "docs/b", to("docs/f/a")],
      ["PROPPATCH", "docs/f/a", {}, setProperties("<x/>")],
      ["LOCK", "docs/f/a", {}, lockInfo("shared")],
      ["LOCK", "docs/f/", {}, lockInfo()],
    ] as const)
      assert.equal(await other.status(method, path, { ...headers, ...more }, body), 423, `${method} ${path}`);
  assert.equal(await other.status("UNLOCK", "docs/f/a", { "lock-token": held.if.slice(1, -1) }), 403);

  assert.equal(await other.read("docs/f/a"), "docs/f/a");
  await other.put("docs/f/beside", "free");
  await dav.put("docs/f/a", "holder", held);
  await dav.unlock("docs/f/a", held);
  await other.put("docs/f/a", "other");
});

test("WebDAV locks: an upload that began before the lock does not replace the file", async () => {
  const { dav, http, cluster } = await openDav();
  await dav.put("docs/a", "old");
  const auth = `${cluster.client}:${cluster.secret}`;
  const headers = { expect: "100-continue", "content-length": 100_000 };
  const upload = request({
    host: "127.0.0.1",
    port: http.port,
    method: "PUT",
    path: "/dav/docs/a",
    auth,
    headers,
    agent: false,
  });
  await once(upload, "continue");

  await dav.lock("docs/a");
  const [response] = await once(upload.end("x".repeat(100_000)), "response");

  assert.deepEqual([response.resume().statusCode, await dav.read("docs/a")], [423, "old"]);
});

test("WebDAV locks: a lock expires unless it is renewed, lasts at most an hour, and leaves no row", async () => {
  const { dav, cluster } = await openDav();
  const { service, replication } = cluster.node(0);
  const held = await dav.lock("docs/a", { timeout: "Second-10" });
  await cluster.pass(8000, 1000);
  await dav.ok("LOCK", "docs/a", { ...held, timeout: "Second-10" });
  await cluster.pass(8000, 1000);
  await service.davLocks.removeExpired(new AbortController().signal);
  assert.equal(await dav.status("PUT", "docs/a"), 423);

  await cluster.pass(3000, 1000);

  assert.deepEqual([await dav.status("PUT", "docs/a", held), await dav.status("PUT", "docs/a")], [412, 204]);
  await service.davLocks.removeExpired(new AbortController().signal);
  assert.deepEqual(await replication.catalog.range({ ...davLocksRange(), limit: 1 }), []);
  for (const timeout of ["Infinite, Second-4100000000", "Second-4100000000"])
    assert.match((await dav.ok("LOCK", "docs/a", { timeout }, lockInfo("shared"))).text, /Second-3600</);
});

test("WebDAV locks: a shallow lock on a folder guards its names, and a deep one its files too", async () => {
  const { dav, put } = await openDav();
  await put("docs/f/a", "docs/f/sub/b");
  const tries = async () => [
    await dav.status("PUT", "docs/f/new"),
    await dav.status("DELETE", "docs/f/sub/"),
    await dav.status("PUT", "docs/f/a"),
    await dav.status("PUT", "docs/f/sub/b"),
  ];
  const shallow = await dav.lock("docs/f", { depth: "0" });
  assert.deepEqual(await tries(), [423, 423, 204, 204]);
  await dav.unlock("docs/f", shallow);
  await dav.lock("docs/f");
  assert.deepEqual(await tries(), [423, 423, 423, 423]);
});

test("WebDAV locks: a deep lock holds at any depth below it, and is refused on a folder that is itself too deep", async () => {
  const { dav, put } = await openDav();
  const folder = (depth: number) => `docs/${"a/".repeat(depth - 1)}`;
  await put(`${folder(100)}file`);
  assert.equal(await dav.status("LOCK", folder(17), {}, lockInfo()), 403);
  await dav.lock(folder(16));
  assert.equal(await dav.status("DELETE", `${folder(100)}file`), 423);
});

test("WebDAV locks: a lock ends with its file, and an administrator can release it", async () => {
  const { dav, withKey } = await openDav();
  const user = await withKey({ can: "write" });
  await user.ok("DELETE", "docs/a", await user.lock("docs/a"));
  await dav.put("docs/a", "the next file");

  await dav.unlock("docs/a", await user.lock("docs/a"));
  await dav.put("docs/a", "free again");
});

test("WebDAV locks: only a key that may replace everything under a lock can take it", async () => {
  const { withKey, put } = await openDav();
  await put("docs/f/a");
  const keys = [
    await withKey({ can: "read" }),
    await withKey({ can: "add" }),
    await withKey({ can: "write", folder: "docs/f/" }),
  ];
  for (const key of keys) assert.equal(await key.status("LOCK", "docs/", {}, lockInfo()), 403);
  for (const key of keys.slice(0, 2)) assert.equal(await key.status("LOCK", "docs/f/a", {}, lockInfo()), 403);
});

test("WebDAV locks: the HTTP API ignores them, and the holder's condition on the content then fails", async () => {
  const { dav, client } = await openDav();
  const { etag = "" } = (await dav.put("docs/a", "old")).headers;
  const held = await dav.lock("docs/a");
  await client.put("docs/a", "from a program");
  assert.equal(await dav.status("PUT", "docs/a", { if: held.if.replace(")", ` [${etag}])`) }, "editor"), 412);
});

test("WebDAV: a cluster at the last release's level says what to do", async () => {
  const dav = new DavClient(await HttpClient.open(await InProcessCluster.start({ nodes: 1, level: 10 }), 0));
  for (const method of ["PROPFIND", "MKCOL", "PUT"])
    assert.match((await dav.send(method, method === "PROPFIND" ? "" : "docs", { depth: "0" })).text, /raise-level/);
});
