import assert from "node:assert/strict";
import { chmodSync, existsSync, statSync, symlinkSync, utimesSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { contentOf, startInFolder, write } from "../support/folders.ts";

test("Sync: a file that failed is counted as failed", async (t) => {
  const { folder, sync, client } = await startInFolder(t);
  for (const name of ["x/blocked", "x/fine"]) await client.put(name, name);
  write(folder, { "here/blocked/inside": "" });
  assert.match((await sync("x/", "./here")).stderr, /^1 file copied, 0 unchanged, 1 failed$/m);
});

test("Sync: a dry run lists what the real run copies, counts it, and changes nothing", async (t) => {
  const { folder, sync, client } = await startInFolder(t);
  const here = join(folder, "here");
  write(here, { changed: "one", same: "two", touched: "three" });
  await sync("./here", "x/");
  write(here, { changed: "ONE", new: "four" });
  utimesSync(join(here, "touched"), 1, 1);
  const leftover = ".deposito-0123456789abcdef.part";
  write(here, { [leftover]: "of an interrupted download" });
  const records = await Array.fromAsync(client.list());
  const up = await sync("./here", "x/", "-n", "-c");
  assert.deepEqual(up.lines.sort(), ["would copy  x/changed", "would copy  x/new"]);
  assert.match(up.stderr, /^would copy 2 and remove 0 files; 2 unchanged$/m);
  const down = await sync("x/", "./here", "-n", "-c", "--delete");
  assert.deepEqual(down.lines, ["would copy  here/changed", "would remove  here/new"]);
  assert.match(down.stderr, /^would copy 1 and remove 1 file; 2 unchanged$/m);
  assert.deepEqual(await Array.fromAsync(client.list()), records);
  assert.deepEqual([existsSync(join(here, leftover)), statSync(join(here, "touched")).mtimeMs], [true, 1000]);
});

test("Sync: a changed replica count and a restored file are reported, also by a dry run", async (t) => {
  const { folder, sync, api } = await startInFolder(t);
  write(folder, { "here/a": "a" });
  await sync("./here", "x/", "--replicas", "3");
  await api.cluster.loseReplicas(await api.cluster.record(0, "x/a"));
  assert.deepEqual((await sync("./here", "x/", "-n")).lines, ["would copy  x/a"]);
  assert.match((await sync("./here", "x/")).stderr, /^1 file copied, 0 unchanged$/m);
  assert.deepEqual((await sync("./here", "x/", "-r", "1", "-n")).lines, ["would change replicas  x/a"]);
  const { lines, stderr } = await sync("./here", "x/", "-r", "1");
  assert.match(lines.join("\n"), /^replicas changed {2}x\/a /);
  assert.match(stderr, /^0 files copied, 0 unchanged, 1 with a changed replica count$/m);
});

/** The kernel's clock for ctime lags by up to a tick, so one `chmod` may seem to precede the request that came before it. */
function chmodLater(path: string, mode: number): void {
  const nowMs = Date.now();
  do chmodSync(path, mode);
  while (statSync(path).ctimeMs <= nowMs + 1);
}

test("Sync: files on a disk with coarse times and no permissions are not read again", async (t) => {
  const { folder, sync, client } = await startInFolder(t);
  const stick = join(folder, "stick");
  await client.put("x/a", "one", { sourceModifiedAt: "2020-01-01T10:00:01.123Z", sourceMode: "0644" });
  // The bytes differ, so a sync that reads the file copies it.
  write(stick, { a: "ONE" }, new Date("2020-01-01T10:00:00Z"));
  chmodLater(join(stick, "a"), 0o644);
  assert.deepEqual((await sync("x/", "./stick", "-n")).lines, []);
  assert.deepEqual((await sync("./stick", "x/")).lines, []);
  chmodLater(join(stick, "a"), 0o755);
  assert.deepEqual([(await sync("x/", "./stick")).lines, contentOf(stick)], [[], { a: "ONE" }]);
  assert.equal(statSync(join(stick, "a")).mode & 0o777, 0o644);

  write(stick, { a: "ONE" }, new Date("2020-01-01T10:00:00Z"));
  write(stick, { precise: "" });
  assert.deepEqual((await sync("x/", "./stick", "-n")).lines, ["would copy  stick/a"], "this disk keeps milliseconds");
});

test("Sync: the summary counts the files that were removed, in both directions", async (t) => {
  const { folder, sync, client } = await startInFolder(t);
  write(folder, { "here/a": "a" });
  await client.put("x/stale", "");
  assert.match((await sync("./here", "x/", "--delete")).stderr, /^1 file copied, 0 unchanged, 1 removed$/m);
  write(folder, { "here/b": "", "here/c": "" });
  assert.match((await sync("x/", "./here", "--delete")).stderr, /^0 files copied, 1 unchanged, 2 removed$/m);
  // The bytes of `a` are written to `real`, so `real` is not deleted.
  write(folder, { "there/real": "old" });
  symlinkSync("real", join(folder, "there/a"));
  assert.match((await sync("x/", "./there", "--delete")).stderr, /^1 file copied, 0 unchanged$/m);
});
