import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { type TestContext, test } from "node:test";
import { runCommand } from "../../support/run-deposito.ts";
import { startCliUser } from "../support/cli-user.ts";

async function setUp(t: TestContext, localFiles: readonly string[]) {
  const { client, environment, run } = await startCliUser();
  const folder = mkdtempSync(join(tmpdir(), "deposito-last-argument-"));
  t.after(() => rmSync(folder, { recursive: true }));
  for (const path of localFiles) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), path);
  }
  return {
    client,
    run: (line: string) => run(line.split(" "), { folder }),
    async runAsReaderOf(prefix: string, line: string) {
      const { stdout } = await run(["key", "add", "reader", "--can", "read", "--folder", prefix]);
      const [id = "", secret = ""] = stdout.trim().split("\n");
      const asReader = { ...environment, DEPOSITO_CLIENT_ID: id, DEPOSITO_CLIENT_SECRET: secret };
      return await runCommand(line.split(" "), asReader, { folder });
    },
    stored: () => Array.fromAsync(client.list(), ({ name }) => name),
    local: () => readdirSync(folder, { recursive: true, encoding: "utf8" }).toSorted(),
  };
}

test("put: a last path that ends with / is the destination, unless it exists here", async (t) => {
  const { run, stored } = await setUp(t, ["a.md", "b.md", "here/c.md", "app"]);
  for (const line of ["put a.md app/", "put a.md b.md docs/", "put a.md s3://bucket/in/", "put b.md here/"])
    assert.equal((await run(line)).code, 0, line);
  assert.deepEqual(await stored(), ["app/a.md", "b.md", "bucket/in/a.md", "docs/a.md", "docs/b.md", "here/c.md"]);
});

test("put and get say which destination they took, also to scripts", async (t) => {
  const { run } = await setUp(t, ["a.md"]);
  assert.match((await run("put a.md docs/ --quiet")).stderr, /^warning: docs\/ .* is the destination/);
  assert.match((await run("get docs/a.md new/ --json")).stderr, /"taken-as-destination","destination":"new\/"/);
});

test("put: a missing last path is reported, with a hint if it may be a destination, and the rest is stored", async (t) => {
  const { run, stored } = await setUp(t, ["a.md", "b.md", "d.md", "here/c.md"]);
  for (const [line, hint] of [
    ["put a.md docs", "deposito put a.md --prefix docs/"],
    ["put b.md docs/b.md", "deposito put b.md --name docs/b.md"],
    ["put here/ docs/", "deposito put here/ --prefix docs/"],
    ["put d.md ../docs/", "../docs/ does not exist"],
  ] as const) {
    const { code, stderr } = await run(line);
    assert.deepEqual([code, stderr.includes(hint)], [3, true], stderr);
  }
  assert.deepEqual(await stored(), ["a.md", "b.md", "d.md", "here/c.md"]);
});

test("put: a backup whose last folder is missing stores the others", async (t) => {
  const { run, stored } = await setUp(t, ["etc/a", "home/b", "srv/c"]);
  for (const line of ["put etc ./gone/", "put home srv gone"]) assert.equal((await run(line)).code, 3, line);
  assert.deepEqual(await stored(), ["etc/a", "home/b", "srv/c"]);
});

test("get: a last name that is a folder only on this machine is the destination", async (t) => {
  const { client, run, local } = await setUp(t, ["old/keep"]);
  for (const name of ["docs/a", "docs/b", "other/c"]) await client.put(name, name);
  assert.equal((await run("get docs/a ./copy")).code, 3);
  assert.deepEqual(local(), ["old", "old/keep"]);

  for (const line of ["get docs/a .", "get docs/a new/", "get docs/a docs/b old"])
    assert.equal((await run(line)).code, 0, line);
  assert.deepEqual(local(), ["a", "new", "new/a", "old", "old/a", "old/b", "old/keep"]);
  await run("get docs/b other/");
  assert.ok(["b", "other/c"].every((path) => local().includes(path)));
  assert.deepEqual([(await run("get docs/ old/")).code, local().includes("docs/a")], [3, false]);
  assert.deepEqual([(await run("get docs/ gone/")).code, local().includes("docs/a")], [3, true]);
});

test("get: a last folder that the key may not list is the destination of files", async (t) => {
  const { client, runAsReaderOf, local } = await setUp(t, []);
  await client.put("docs/a", "a");
  const { code, stderr } = await runAsReaderOf("docs/", "get docs/a new/");
  assert.deepEqual([code, local()], [0, ["new", "new/a"]], stderr);
});
