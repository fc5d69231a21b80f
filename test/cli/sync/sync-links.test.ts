import assert from "node:assert/strict";
import { symlinkSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { contentOf, startInFolder, write } from "../support/folders.ts";

test("Sync: a target that is itself a link is mirrored fully", async (t) => {
  const { folder, sync, client } = await startInFolder(t);
  await client.put("x/a", "a");
  write(folder, { "real/stale": "", "real/sub/stale": "" });
  symlinkSync("real", join(folder, "link"));
  const { lines } = await sync("x/", "./link", "--delete", "--dry-run");
  assert.deepEqual(lines.sort(), ["would copy  link/a", "would remove  link/stale", "would remove  link/sub/stale"]);
  const { code } = await sync("x/", "./link", "--delete");
  assert.deepEqual([code, contentOf(join(folder, "real"))], [0, { a: "a" }]);
});

test("Sync and get: a link that is not followed is reported once, however many files are behind it", async (t) => {
  const { folder, deposito, client } = await startInFolder(t);
  write(folder, { "outside/mine": "mine", "here/stale": "" });
  symlinkSync("../outside", join(folder, "here/out"));
  symlinkSync("missing", join(folder, "here/broken"));
  for (const name of ["here/out/a", "here/out/b", "here/broken"]) await client.put(name, "");
  const sync = ["sync", "here/", "./here", "--delete"];
  for (const args of [sync, [...sync, "--dry-run"], [...sync, "--skip-links"], ["get", "here/"]]) {
    const { code, stderr } = await deposito(...args);
    assert.notEqual(code, 0);
    assert.deepEqual(stderr.match(/here\/(out|broken)/g)?.sort(), ["here/broken", "here/out"], stderr);
    if (args[0] === "sync") assert.match(stderr, /, 3 failed$/m);
  }
  assert.deepEqual(contentOf(join(folder, "outside")), { mine: "mine" });
});
