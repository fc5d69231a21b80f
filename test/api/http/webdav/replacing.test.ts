import assert from "node:assert/strict";
import { test } from "node:test";
import { openDav, to } from "./dav-client.ts";

const over = (path: string) => ({ ...to(path), overwrite: "T" });

test("WebDAV replacing: a repeated move joins the first, and deletes nothing that it has moved", async () => {
  const { dav, http, put, names } = await openDav();
  await put(...Array.from({ length: 1001 }, (_, at) => `plain/old/${at}`));
  const rename = { from: "plain/old/", to: "plain/new/" };
  const headers = { "content-type": "application/json" };
  await http.request("POST", "/v1/moves", { headers, body: JSON.stringify({ ...rename, overwrite: false }) });
  await http.request("POST", "/v1/moves/steps", { headers, body: JSON.stringify(rename) });
  assert.equal((await dav.list("plain/old")).length, 1);

  await dav.ok("MOVE", "plain/old", over("plain/new"));

  assert.equal((await names()).filter((name) => name.startsWith("plain/new/")).length, 1001);
});

test("WebDAV replacing: a folder with files that the source lacks is not replaced", async () => {
  const { dav, put, names } = await openDav();
  await put("plain/file", "plain/new/moved-earlier", "plain/old/left");
  const before = await names();
  for (const method of ["COPY", "MOVE"])
    for (const source of ["plain/old", "plain/file"])
      assert.equal(await dav.status(method, source, over("plain/new")), 412, `${method} ${source}`);
  assert.equal(await dav.status("COPY", "plain/old", { ...over("plain/new"), depth: "0" }), 412);
  assert.deepEqual(await names(), before);
});

test("WebDAV replacing: a copy that the quota refuses leaves its destination", async () => {
  const { dav, put, client } = await openDav();
  await put("plain/file", "plain/folder/a");
  await dav.ok("MKCOL", "docs/large");
  await dav.put("docs/large/a", "x".repeat(200));
  await client.editBucket("plain", { quotaBytes: 100 });
  for (const destination of ["plain/file", "plain/folder"])
    assert.equal(await dav.status("COPY", "docs/large", over(destination)), 507);
  assert.deepEqual([await dav.read("plain/file"), await dav.read("plain/folder/a")], ["plain/file", "plain/folder/a"]);
});

test("WebDAV replacing: a file replaces an empty folder, and a folder replaces a file", async () => {
  const { dav, put, names } = await openDav();
  await put("docs/a", "docs/b", "docs/full/x");
  await dav.ok("MKCOL", "docs/empty");
  await dav.ok("MOVE", "docs/a", over("docs/empty"));
  await dav.ok("MOVE", "docs/full", over("docs/b"));
  assert.deepEqual(await names(), ["docs/b/x", "docs/empty"]);
});

test("WebDAV replacing: a destination with a bare question mark does not replace the file before that mark", async () => {
  const { dav, put } = await openDav();
  await put("plain/why", "plain/draft");
  assert.equal(await dav.status("MOVE", "plain/draft", { destination: "/dav/plain/why?.txt" }), 400);
  assert.equal(await dav.read("plain/why"), "plain/why");
});
