import assert from "node:assert/strict";
import { existsSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { contentOf, startInFolder, write } from "../support/folders.ts";

test("Sync: files excluded by a path, a character class or braces are neither uploaded nor deleted", async (t) => {
  const { folder, sync, names } = await startInFolder(t);
  const files = { ".env": "", a: "", b: "", kept: "", "main.c": "", "one/x": "", "three/x": "", "two/x": "" };
  write(join(folder, "here"), files);
  const patterns = ["./.env", "*.[ch]", "{a,b}", join(folder, "here/one"), "./here/two", "x/three"];
  const exclude = patterns.flatMap((pattern) => ["--exclude", pattern]);
  const up = await sync("./here", "x/", ...exclude);
  assert.deepEqual([up.code, await names()], [0, ["x/kept"]], up.stderr);
  const down = await sync("x/", "./here", "--delete", ...exclude);
  assert.deepEqual([down.code, contentOf(join(folder, "here"))], [0, files], down.stderr);
  const refused = await sync("x/", "./here", "--delete", "--exclude", "../elsewhere");
  assert.deepEqual([refused.code, contentOf(join(folder, "here"))], [2, files]);
  assert.match(refused.stderr, /\.\.\/elsewhere cannot match anything in \.\/here/);
});

test("Sync: excluded paths are not entered or inspected, in either direction", async (t) => {
  const { folder, sync, names, client } = await startInFolder(t);
  const here = join(folder, "here");
  write(here, { "main.js": "1" });
  mkdirSync(join(here, "node_modules"));
  symlinkSync("gone", join(here, "node_modules/tool"));
  writeFileSync(Buffer.concat([Buffer.from(join(here, "node_modules/")), Buffer.of(0xff)]), "");
  symlinkSync("gone", join(here, ".#main.js"));
  symlinkSync("..", join(here, "cache"));
  await client.put("x/old.js", "2");
  const options = ["--delete", "--exclude", "{node_modules,cache}/", "--exclude", ".#*"];
  const up = await sync("./here", "x/", ...options);
  assert.deepEqual([up.code, await names()], [0, ["x/main.js"]], up.stderr);
  write(here, { "stray.js": "3" });
  const down = await sync("x/", "./here", ...options);
  assert.deepEqual([down.code, existsSync(join(here, "stray.js"))], [0, false], down.stderr);
  rmSync(join(here, "cache"));
  mkdirSync(join(here, "cache"));
  await client.put("x/cache", "a file");
  assert.match((await sync("x/", "./here", ...options)).stderr, /here\/cache is excluded/);
});

test("Sync: a pattern that starts with the folder's own name excludes both interpretations, whatever either side holds", async (t) => {
  const { folder, sync, names, client } = await startInFolder(t);
  const files = { ".env": "", "app/.env": "", "app/db/inner": "", "db/outer": "", kept: "" };
  write(join(folder, "app"), files);
  const exclude = ["--exclude", "app/.env", "--exclude", "app/db"];
  await sync("./app", "app/", ...exclude);
  assert.deepEqual(await names(), ["app/kept"]);
  const down = await sync("app/", "./app", "--delete", ...exclude);
  assert.deepEqual([down.code, contentOf(join(folder, "app"))], [0, files], down.stderr);
  for (const name of ["app/.env", "app/app/.env"]) await client.put(name, "");
  await sync("app/", "./back", ...exclude);
  assert.deepEqual(contentOf(join(folder, "back")), { kept: "" });
});

test("Sync: a pattern that reaches the target through a link applies before the target exists", async (t) => {
  const { folder, sync, client } = await startInFolder(t);
  for (const name of ["x/kept", "x/secret"]) await client.put(name, "");
  mkdirSync(join(folder, "real"));
  symlinkSync("real", join(folder, "link"));
  await sync("x/", "./real/new", "--exclude", "./link/new/secret");
  assert.deepEqual(contentOf(join(folder, "real/new")), { kept: "" });
});
