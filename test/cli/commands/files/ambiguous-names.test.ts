import assert from "node:assert/strict";
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, test } from "node:test";
import { newPartialPath } from "../../../../cli/fs/partial-files.ts";
import { systemClock } from "../../../../node/base/clock.ts";
import { runCommand } from "../../../support/run-deposito.ts";
import { temporaryFolder } from "../../../support/serve.ts";
import { Terminal } from "../../../support/terminal.ts";
import { startCliUser } from "../../support/cli-user.ts";

describe("Command line: which files a name selects", async () => {
  const { client, environment, run } = await startCliUser();
  const names = async (prefix: string) => (await client.page({ prefix })).records.map(({ name }) => name);

  test("rm -r of a name that is both a file and a folder asks about both, and either can be removed alone", async (t) => {
    const folder = temporaryFolder(t);
    const all = ["album", "album/1", "album/2"];
    const deposit = async () => await Promise.all(all.map((name) => client.put(name, name)));
    await deposit();
    const refused = await run(["rm", "-r", "album"]);
    assert.equal(refused.code, 2);
    assert.match(
      refused.stderr,
      /the file album and 2 files under album\/\nhint: deposito rm album removes the file, deposito rm -r album\/ removes the folder/,
    );
    const terminal = Terminal.open(t, ["rm", "-r", "album"], { environment, folder });
    await terminal.waitFor("this removes the file album and 2 files under album/");
    await terminal.waitFor("(y/N)");
    terminal.press("enter");
    assert.equal(await terminal.exited, 5);
    assert.deepEqual(await names("album"), all);
    assert.equal((await run(["rm", "album"])).code, 0);
    assert.deepEqual(await names("album"), ["album/1", "album/2"]);
    await deposit();
    assert.equal((await run(["rm", "-rf", "album/"])).code, 0);
    assert.deepEqual(await names("album"), ["album"]);
    await deposit();
    assert.equal((await run(["rm", "-rf", "album"])).code, 0);
    assert.deepEqual(await names("album"), []);
  });

  test("rm -r keeps files that were added or replaced during its prompt, regardless of clock skew", async (t) => {
    const ahead = t.mock.method(systemClock, "wallMs", () => Date.now() + 3_600_000);
    await client.put("year/1", "1");
    ahead.mock.restore();
    await client.put("year/2", "2");
    const terminal = Terminal.open(t, ["rm", "-r", "year/"], { environment, folder: temporaryFolder(t) });
    await terminal.waitFor("(y/N)");
    for (const name of ["year/2", "year/3"]) await client.put(name, "newer");
    terminal.enter("y");
    assert.equal(await terminal.exited, 5);
    assert.deepEqual(await names("year/"), ["year/2", "year/3"]);
    assert.equal((await run(["rm", "-rf", "year/"])).code, 0);
  });

  test("get . retrieves what put . deposited, except a file whose name has become a folder", async (t) => {
    const [home, back] = [temporaryFolder(t), temporaryFolder(t)];
    assert.match((await run(["get", "."], { folder: back })).stderr, /no files have been deposited yet/);
    mkdirSync(join(home, "docs", "notes"), { recursive: true });
    for (const name of [".hidden", "a.txt", "docs/1.txt", "docs/notes/monday"]) writeFileSync(join(home, name), name);
    await client.put("docs/notes", "of yesterday");
    assert.equal((await run(["put", "."], { folder: home })).code, 0);
    assert.match((await run(["get", "*"], { folder: back })).stderr, /hint: deposito get \. retrieves everything/);
    const { code, stderr } = await run(["get", "."], { folder: back });
    assert.equal(code, 5);
    assert.match(
      stderr,
      /cannot save docs\/notes as a file: docs\/notes\/monday needs a folder at that path\nhint: .* --output/,
    );
    const here = readdirSync(back, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
    assert.deepEqual(here.map(({ name }) => name).sort(), [".hidden", "1.txt", "a.txt", "monday"]);
    assert.equal((await run(["get", "docs/notes", "--output", "old"], { folder: back })).code, 0);
    await client.remove("docs/notes");
    assert.equal((await run(["get", "./"], { folder: back })).code, 0);
  });

  test("put of a home folder skips and reports deposito's own data, unless that data is named explicitly", async (t) => {
    const home = temporaryFolder(t);
    const own = {
      XDG_CONFIG_HOME: join(home, ".config"),
      XDG_DATA_HOME: join(home, "data"),
      XDG_CACHE_HOME: join(home, ".cache"),
    };
    const files = [
      ".config/deposito/profiles.json",
      ".config/other",
      "data/deposito/3-nodes-at-4001/secrets.env",
      "trial/secrets.env",
      "trial/n1/hard-state",
      "trial/n1.log",
      "node/hard-state",
      "node/log-1/000001.log",
      "project/secrets.env",
      "project/notes",
      "shop/secrets.env",
    ];
    for (const name of files) {
      mkdirSync(join(home, name, ".."), { recursive: true });
      writeFileSync(join(home, name), name);
    }
    const put = async (...paths: string[]) =>
      await runCommand(["put", ...paths, "--prefix", "home/"], { ...environment, ...own }, { folder: home });
    const { code, stderr } = await put(".");
    assert.equal(code, 0, stderr);
    assert.deepEqual(await names("home/"), [
      "home/.config/other",
      "home/project/notes",
      "home/project/secrets.env",
      "home/shop/secrets.env",
    ]);
    for (const skippedPath of [".config/deposito", "data/deposito", "trial", "node"])
      assert.match(stderr, new RegExp(`^skipped ${skippedPath.replaceAll(".", "\\.")}, `, "m"));
    assert.equal((await put("trial")).code, 0);
    assert.deepEqual(await names("home/trial/"), [
      "home/trial/n1.log",
      "home/trial/n1/hard-state",
      "home/trial/secrets.env",
    ]);
  });

  test("partial downloads are never deposited; those of a dead process are deleted, and those in progress are kept", async (t) => {
    const folder = temporaryFolder(t);
    const own = newPartialPath(folder);
    const released = join(folder, ".deposito-0123456789abcdef.part");
    const dead = own.replace(`-${process.pid}-`, "-999999999-");
    for (const path of [own, released, dead, join(folder, "photo")]) writeFileSync(path, "half");
    assert.equal((await run(["put", ".", "--prefix", "parts/"], { folder })).code, 0);
    assert.deepEqual(await names("parts/"), ["parts/photo"]);
    assert.deepEqual([own, released, dead].map(existsSync), [true, true, false]);
    writeFileSync(dead, "half");
    assert.equal((await run(["get", "parts/photo", "--output", "again"], { folder })).code, 0);
    assert.equal(existsSync(dead), false);
    assert.equal(readFileSync(join(folder, "again"), "utf8"), "half");
  });
});
