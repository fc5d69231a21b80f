import assert from "node:assert/strict";
import { test } from "node:test";
import { DavClient, openDav, to } from "./dav-client.ts";

test("WebDAV folders: a new top folder is a bucket with a trash, and takes a bucket's name", async () => {
  const { dav, client } = await openDav();
  assert.equal((await client.rules.list())[0]?.keepVersionsDays, 30);
  assert.deepEqual(await dav.list(""), ["docs/"]);
  assert.deepEqual([await dav.status("MKCOL", "New folder"), await dav.status("PUT", ".DS_Store")], [400, 403]);
});

test("WebDAV folders: a folder stays when its last file is deleted or moved away", async () => {
  const { dav, put } = await openDav();
  await put("docs/a/only", "docs/b/only", "docs/c/sub/only");
  await dav.ok("DELETE", "docs/a/only");
  await dav.ok("MOVE", "docs/b/only", to("docs/only"));
  await dav.ok("DELETE", "docs/c/sub");
  assert.deepEqual(await dav.list("docs/"), ["docs/a/", "docs/b/", "docs/c/", "docs/only"]);
});

test("WebDAV folders: a move keeps the blobs, the empty folders and the rules, also beyond one step", async () => {
  const { dav, put, client, cluster, names } = await openDav();
  await put(...Array.from({ length: 1001 }, (_, at) => `docs/old/${at}`));
  await dav.ok("MKCOL", "docs/old/empty");
  await client.rules.set({ folder: "docs/old/", keepVersionsDays: 90 });
  const { blob } = await cluster.record(0, "docs/old/999");

  assert.equal(await dav.status("MOVE", "docs/old", to("docs/new")), 201);

  assert.equal((await cluster.record(0, "docs/new/999")).blob.blobId, blob.blobId);
  assert.equal((await dav.list("docs/new")).length, 1002);
  assert.deepEqual(
    (await client.rules.list()).map(({ folder }) => folder),
    ["docs/", "docs/new/"],
  );
  await dav.ok("COPY", "docs/new", to("docs/copy"));
  await dav.ok("DELETE", "docs/new");
  assert.deepEqual([await dav.list("docs"), (await names()).length], [["docs/copy/"], 1002]);
});

test("WebDAV folders: a bucket is renamed or deleted only if it has no settings that would go unseen", async () => {
  const { dav, client, put } = await openDav();
  await put("docs/a");
  await dav.ok("MOVE", "docs", to("papers"));
  assert.deepEqual([await dav.list(""), await dav.list("papers")], [["papers/"], ["papers/a"]]);

  await client.editBucket("papers", { quotaBytes: 1000 });

  assert.deepEqual([await dav.status("MOVE", "papers", to("docs")), await dav.status("DELETE", "papers")], [403, 403]);
  assert.equal(await dav.read("papers/a"), "docs/a");
});

test("WebDAV folders: a folder is replaced only on request, and never by a part of itself or by a refused move", async () => {
  const { dav, put, names, withKey } = await openDav();
  await put("docs/a/sub/x", "docs/b/y", "docs/file", "other/z");
  const before = await names();
  const overwrite = { overwrite: "T" };
  const rights = [
    { prefix: "docs/", actions: ["list", "get", "add", "put", "delete"] },
    { prefix: "other/", actions: ["list", "get"] },
  ] as const;
  const limited = await withKey({ can: "custom", rights });

  assert.equal(await dav.status("MOVE", "docs/file", to("docs/b")), 412);
  assert.equal(await dav.status("MOVE", "docs/a/sub", { ...to("docs/a"), ...overwrite }), 403);
  assert.equal(await dav.status("COPY", "docs/a", { ...to("docs/a/sub/in"), ...overwrite }), 403);
  assert.equal(await dav.status("DELETE", ""), 403);
  for (const source of ["other/z", "other/"])
    assert.equal(await limited.status("MOVE", source, { ...to("docs/b"), ...overwrite }), 403);
  assert.deepEqual(await names(), before);

  await dav.put("docs/a/y", "new");
  assert.equal(await dav.status("MOVE", "docs/a", { ...to("docs/b"), ...overwrite }), 204);
  assert.deepEqual(await names(), ["docs/b/sub/x", "docs/b/y", "docs/file", "other/z"]);
  assert.equal(await dav.read("docs/b/y"), "new");
});

test("WebDAV rights: a listing is whole or refused, and a user finds the way to an empty folder of their own", async () => {
  const { put, withKey } = await openDav();
  await put("docs/ben/secret", "other/x", "top");
  const ana = await withKey({ can: "write", folder: "docs/ana/" });

  assert.deepEqual([await ana.list(""), await ana.list("docs/ana")], [["docs/"], []]);
  assert.equal(await ana.status("PROPFIND", "docs", { depth: "0" }), 207);
  assert.match((await ana.send("PROPFIND", "docs", { depth: "1" })).text, /"status":403.*\/dav\/docs\/ana\//);
  await ana.put("docs/ana/first", "hers");
  for (const [exists, missing] of [
    ["docs/ben/", "docs/nobody/"],
    ["docs/ben/secret", "docs/ben/nothing"],
    ["other", "none"],
  ] as const)
    for (const method of ["PROPFIND", "GET", "PUT", "DELETE", "MKCOL", "MOVE", "COPY"]) {
      const headers = { depth: method === "PROPFIND" ? "0" : "infinity", ...to("docs/ana/taken") };
      const status = await ana.status(method, exists, headers);
      assert.ok(status >= 400 && status === (await ana.status(method, missing, headers)), `${method} ${exists}`);
    }
});

test("WebDAV rights: a denied folder cannot be opened, deleted, copied or renamed with its parent", async () => {
  const { put, client, http, names, dav } = await openDav();
  await put("docs/team/plan", "docs/team/taxes/2026");
  const as = { clientId: "ana", secret: "a long password" };
  const rights = [{ prefix: "docs/", actions: ["list", "get", "add", "put", "delete"] }];
  await http.request("PUT", "/v1/policies/ana", {
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ folders: { rights, denied: ["docs/team/taxes/"] } }),
  });
  await client.addUser({ name: "ana", password: as.secret, policies: ["ana"] });
  const ana = new DavClient(http, as);

  assert.deepEqual(await ana.list("docs/team"), ["docs/team/plan", "docs/team/taxes/"]);
  for (const path of ["docs/team/taxes/", "docs/team/taxes"])
    assert.equal(await ana.status("PROPFIND", path, { depth: "1" }), 403);
  for (const method of ["DELETE", "COPY", "MOVE"])
    assert.equal(await ana.status(method, "docs/team", to("docs/open")), 403);
  assert.match((await dav.send("MOVE", "docs/team", to("docs/open"))).text, /consent-required/);
  assert.deepEqual(await names(), ["docs/team/plan", "docs/team/taxes/2026"]);
});

test("WebDAV: a folder reports what its bucket's quota leaves, and an upload beyond that gets 507", async () => {
  const { dav, client } = await openDav();
  assert.ok(Number(await dav.property("docs/", "quota-available-bytes")) > 1000);
  await client.editBucket("docs", { quotaBytes: 1000 });
  await dav.put("docs/a", "x".repeat(300));

  assert.deepEqual(
    [await dav.property("docs/", "quota-used-bytes"), await dav.property("docs/", "quota-available-bytes")],
    ["300", "700"],
  );
  assert.equal(await dav.status("PUT", "docs/b", {}, "x".repeat(701)), 507);
  await dav.put("docs/b", "x".repeat(700));
});
