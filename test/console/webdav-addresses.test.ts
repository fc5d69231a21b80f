import assert from "node:assert/strict";
import { test } from "node:test";
import { connectableFolders, fileManagers, webdavAddress } from "../../console/state/access/webdav-addresses.ts";

test("WebDAV addresses: whole buckets share the top folder, and any other folder that may be listed has its own", () => {
  const foldersOf = (...prefixes: string[]) =>
    connectableFolders([
      { prefix: "inbox/", actions: ["add"] },
      ...prefixes.map((prefix) => ({ prefix, actions: ["list"] as const })),
    ]);
  assert.deepEqual(foldersOf("", "docs/ana/"), [""]);
  assert.deepEqual(foldersOf("home/ana/", "docs/", "docs/work/", "media"), ["", "home/ana/"]);
  assert.deepEqual(foldersOf("docs/b/", "docs/a/sub/", "docs/a/"), ["docs/a/", "docs/b/"]);
  assert.deepEqual(foldersOf("docs/report"), []);
});

test("WebDAV addresses: each program gets its scheme, and a console's path is left out", () => {
  assert.deepEqual(
    fileManagers.map((program) => webdavAddress(program, new URL("https://example.org/store"), "docs/a #1/")),
    ["https", "https", "davs", "webdavs"].map((scheme) => `${scheme}://example.org/dav/docs/a%20%231/`),
  );
});
