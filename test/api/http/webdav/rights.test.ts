import assert from "node:assert/strict";
import { test } from "node:test";
import { openDav, to } from "./dav-client.ts";

test("WebDAV rights: a deleted folder's links and publication do not pass to the next folder of its name", async () => {
  const { dav, put, client } = await openDav();
  await put("docs/shared/a", "docs/site/a");
  await client.folderLinks.create({ folder: "docs/shared/", kind: "view" });
  await client.publish("docs/site/", { name: "site" });

  for (const folder of ["docs/shared", "docs/site"]) await dav.ok("DELETE", folder);

  assert.deepEqual([await client.folderLinks.list(), await client.publicFolders()], [[], []]);
});

test("WebDAV rights: a key that may not delete a bucket's rules is refused before any file goes", async () => {
  const { put, withKey, names } = await openDav();
  await put("docs/a");
  const actions = ["list", "get", "add", "put", "delete", "bucket"] as const;
  const key = await withKey({
    can: "custom",
    rights: [
      { prefix: "docs/", actions },
      { prefix: "papers/", actions },
    ],
  });
  for (const method of ["MOVE", "DELETE"]) {
    assert.equal(await key.status(method, "docs", { ...to("papers"), overwrite: "T" }), 403);
    assert.deepEqual(await names(), ["docs/a"]);
  }
});

test("WebDAV rights: a folder is not moved away from its rules, because a file manager would not say so", async () => {
  const { put, client, withKey, names } = await openDav();
  await put("plain/kept/a");
  await client.rules.set({ folder: "plain/kept/", keepVersionsDays: 90 });
  const key = await withKey({ can: "write", folder: "plain/" });
  assert.equal(await key.status("MOVE", "plain/kept", to("plain/renamed")), 403);
  assert.deepEqual(await names(), ["plain/kept/a"]);
});
