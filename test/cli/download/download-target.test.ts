import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { chmodSync, existsSync, mkdirSync, statSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { lacks } from "../../support/needs.ts";
import { contentOf, longAgo, startInFolder, write } from "../support/folders.ts";

test("Downloads: get follows no link out of its target, except with --copy-links or an explicit --output", async (t) => {
  const { folder, deposito, client } = await startInFolder(t);
  write(folder, { "outside/profile": "mine", "target/beside/profile": "mine", "target/x/inner/old": "" });
  symlinkSync("../../outside", join(folder, "target/x/link"));
  symlinkSync("../beside", join(folder, "target/x/sibling"));
  symlinkSync("../outside/profile", join(folder, "target/profile"));
  symlinkSync("inner", join(folder, "target/x/alias"));
  for (const name of ["link/profile", "link/new", "sibling/profile", "alias/new"])
    await client.put(`x/${name}`, "theirs");
  await client.put("x/link/folder/", "");
  for (const name of ["x/", "x/link/profile"]) {
    const { code, stderr } = await deposito("get", name, "-o", "target");
    assert.deepEqual([code, contentOf(join(folder, "outside"))], [5, { profile: "mine" }], stderr);
    assert.match(stderr, /target\/(x\/link|profile) is a symbolic link and is not followed/);
  }
  assert.equal(existsSync(join(folder, "outside/folder")), false);
  assert.deepEqual(contentOf(join(folder, "target/beside")), { profile: "mine" });
  assert.deepEqual(contentOf(join(folder, "target/x/inner")), { new: "theirs", old: "" });

  assert.equal((await deposito("get", "x/link/profile", "-o", "target/profile")).code, 0);
  assert.deepEqual(contentOf(join(folder, "outside")), { profile: "theirs" });
  assert.equal((await deposito("get", "x/", "-o", "target", "--copy-links")).code, 0);
  assert.deepEqual(contentOf(join(folder, "outside")), { new: "theirs", profile: "theirs" });
});

test("Downloads: the target folder itself may be a link", async (t) => {
  const { folder, deposito, client } = await startInFolder(t);
  mkdirSync(join(folder, "disk"));
  mkdirSync(join(folder, "home"));
  symlinkSync("../disk", join(folder, "home/photos"));
  await client.put("2026/photos/cat", "miaow");
  const { code, stderr } = await deposito("get", "2026/photos/", "-o", "home");
  assert.deepEqual([code, contentOf(join(folder, "disk"))], [0, { cat: "miaow" }], stderr);
});

test("Downloads: sync does not escape its folder through an inner link that leads to an outward link", async (t) => {
  const { folder, sync, client } = await startInFolder(t);
  write(folder, { "outside/profile": "mine", "here/inner/file": "" });
  symlinkSync("inner", join(folder, "here/alias"));
  symlinkSync("../../outside", join(folder, "here/inner/out"));
  await client.put("x/alias/out/profile", "theirs");
  await sync("x/", "./here");
  assert.deepEqual(contentOf(join(folder, "outside")), { profile: "mine" });
});

test("Downloads: sync changes no excluded file through a link", async (t) => {
  const { folder, sync, client } = await startInFolder(t);
  const here = join(folder, "here");
  write(here, { "mine.local": "mine", "same.local": "same", "private/key": "mine" });
  chmodSync(join(here, "same.local"), 0o600);
  for (const [link, to] of [
    ["current", "mine.local"],
    ["same", "same.local"],
    ["public", "private"],
  ] as const)
    symlinkSync(to, join(here, link));
  for (const name of ["current", "public/key", "public/new"]) await client.put(`x/${name}`, "theirs");
  await client.put("x/same", "same", { sourceMode: "0666", sourceModifiedAt: longAgo.toISOString() });
  const before = contentOf(here);
  for (const options of [[], ["--copy-links"], ["--dry-run"]]) {
    const { code, stderr } = await sync("x/", "./here", "--exclude", "*.local", "--exclude", "private/", ...options);
    assert.deepEqual([code, contentOf(here)], [5, before], stderr);
    assert.match(stderr, /here\/current resolves to mine\.local, which is excluded/);
  }
  assert.equal(statSync(join(here, "same.local")).mode & 0o777, 0o600);
});

test("Downloads: setuid, setgid and sticky bits are never restored", async (t) => {
  const { folder, deposito, sync, client } = await startInFolder(t);
  await client.put("x/small", "tool", { sourceMode: "7755" });
  await client.put("x/large", Buffer.alloc(100_000), { sourceMode: "7755" });
  write(folder, { "present/small": "tool", "old/x/small": "tool" });
  await sync("x/", "./synced");
  await sync("x/", "./present");
  await deposito("get", "x/", "--preserve", "-o", "new");
  await deposito("get", "x/", "--preserve", "-o", "old");
  for (const path of ["synced", "present", "new/x", "old/x"].flatMap((to) => [`${to}/small`, `${to}/large`]))
    assert.equal((statSync(join(folder, path)).mode & 0o7777).toString(8), "755", path);
});

test("Downloads: a stored name cannot make a download write to a pipe or a device", {
  skip: lacks("mkfifo"),
}, async (t) => {
  const { folder, deposito, sync, client } = await startInFolder(t);
  mkdirSync(join(folder, "x"));
  execFileSync("mkfifo", [join(folder, "x/pipe")]);
  await client.put("x/pipe", "theirs");
  for (const { code, stderr } of [await deposito("get", "x/"), await sync("x/", "./x")])
    assert.deepEqual([code, /x\/pipe is not a regular file/.test(stderr)], [5, true], stderr);
});
