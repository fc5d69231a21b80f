import assert from "node:assert/strict";
import {
  chmodSync,
  existsSync,
  linkSync,
  lstatSync,
  mkdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
} from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { temporaryFolder } from "../../support/serve.ts";
import { startCliUser } from "../support/cli-user.ts";
import { contentOf, longAgo, write } from "../support/folders.ts";

async function start(t: TestContext) {
  const user = await startCliUser();
  const folder = temporaryFolder(t);
  const run = async (...args: string[]) => {
    const { code, stdout, stderr } = await user.run(["sync", ...args], { folder });
    return { code, lines: stdout.trimEnd().split("\n").filter(Boolean), stderr };
  };
  const names = async () => (await Array.fromAsync(user.client.list())).map(({ name }) => name);
  return { ...user, folder, run, names };
}

test("Sync: a round trip preserves names, bytes, times and permissions, and a repeated sync copies nothing", async (t) => {
  const { folder, run, client } = await start(t);
  const files = {
    "a beside": "a",
    "cafe\u0301": "from a Mac",
    "caf\u00e9 2": "from Linux",
    "deep/er/ends with.": "dots",
    empty: "",
    "tab\tand\nline": "control characters",
  };
  write(join(folder, "photos"), files);
  chmodSync(join(folder, "photos/empty"), 0o640);
  const there = await run("./photos", "photos/");
  assert.deepEqual([there.code, there.lines.length], [0, 6], there.stderr);
  assert.equal((await client.stat("photos/empty")).sourceModifiedAt, longAgo.toISOString());
  assert.equal((await run("photos/", "./back")).code, 0);
  assert.deepEqual(contentOf(join(folder, "back")), files);
  const { mtimeMs, mode } = statSync(join(folder, "back/empty"));
  assert.deepEqual([Math.round(mtimeMs), mode & 0o777], [longAgo.getTime(), 0o640]);
  for (const ends of [
    ["./photos", "photos/"],
    ["photos/", "./back"],
    ["./back", "photos"],
  ] as const)
    assert.deepEqual((await run(...ends)).lines, [], "nothing is copied again");
});

test("Sync: only files that differ are sent, and a changed time alone sends no bytes", async (t) => {
  const { folder, run, client } = await start(t);
  const here = join(folder, "here");
  write(here, { changed: "one", touched: "two", same: "three" });
  await run("./here", "x/");
  write(here, { changed: "ONE" });
  const later = new Date("2021-01-01T00:00:00.000Z");
  for (const name of ["changed", "touched"]) utimesSync(join(here, name), later, later);
  const { lines, stderr } = await run("./here", "x/");
  assert.match(lines.join("\n"), /^replaced {2}x\/changed {2}3 B .*$/);
  assert.match(stderr, /1 file copied, 2 unchanged/);
  const { sourceModifiedAt, etag } = await client.stat("x/touched");
  assert.equal(sourceModifiedAt, later.toISOString());
  // Only --checksum detects a different file with the same size and time.
  await client.put("x/same", "eerht", { sourceModifiedAt: longAgo.toISOString() });
  await client.edit("x/same", { sourceMode: (await client.stat("x/touched")).sourceMode });
  assert.deepEqual((await run("./here", "x/")).lines, []);
  assert.match((await run("./here", "x/", "--checksum")).lines.join("\n"), /^replaced {2}x\/same/);
  assert.equal((await client.stat("x/touched")).etag, etag);
});

test("Sync: --delete keeps the local files whose names a policy hides", async (t) => {
  const { folder, run, client, api } = await start(t);
  for (const name of ["syn/a", "syn/secret/s"]) await client.put(name, name);
  assert.equal((await run("syn/", "./here")).code, 0);
  const { publications } = api.service;
  const Condition = { StringLike: { "s3:prefix": "secret/*" } };
  const Statement = {
    Effect: "Deny",
    Principal: "*",
    Action: "s3:ListBucket",
    Resource: "arn:aws:s3:::syn",
    Condition,
  };
  const grant = await api.service.authenticate(api.client);
  await publications.set(grant, "syn/", publications.policyChange(grant, "syn", JSON.stringify({ Statement })));
  const { code, stderr } = await run("syn/", "./here", "--delete");
  assert.deepEqual([code, existsSync(join(folder, "here/secret/s"))], [5, true], stderr);
});

test("Sync: deletes only with --delete and within --max-delete, and never if the source may be incomplete", async (t) => {
  const { folder, run, names, client } = await start(t);
  const here = join(folder, "here");
  write(here, { a: "a", "b/c": "c" });
  for (const name of ["x/old", "x/older", "x/log.tmp", "beside"]) await client.put(name, name);
  const all = ["beside", "x/a", "x/b/c", "x/log.tmp", "x/old", "x/older"];
  assert.equal((await run("./here", "x/")).code, 0);
  assert.deepEqual(await names(), all);
  const tooMany = await run("./here", "x/", "--delete", "--max-delete", "2");
  assert.deepEqual([tooMany.code, await names()], [5, all], tooMany.stderr);
  const planned = await run("./here", "x/", "--delete", "--exclude", "*.tmp", "--dry-run");
  assert.deepEqual(planned.lines, ["would remove  x/old", "would remove  x/older"]);
  assert.deepEqual(await names(), all);

  symlinkSync("missing", join(here, "broken"));
  const unread = await run("./here", "x/", "--delete");
  assert.deepEqual([unread.code, await names()], [3, all]);
  assert.match(unread.stderr, /nothing was deleted/);
  mkdirSync(join(folder, "unmounted"));
  const empty = await run("./unmounted", "x/", "--delete");
  assert.deepEqual([empty.code, await names()], [5, all], empty.stderr);
  assert.equal((await run("nothing/", "./here", "--delete")).code, 3);
  assert.ok(existsSync(join(here, "a")));

  const done = await run("./here", "x/", "--delete", "--exclude", "*.tmp", "--skip-links");
  assert.deepEqual([done.code, await names()], [0, ["beside", "x/a", "x/b/c", "x/log.tmp"]], done.stderr);
  write(here, { "b/surplus": "here alone", "d/e/f": "with its folders" });
  assert.equal((await run("x/", "./here", "--delete", "--skip-links")).code, 0);
  rmSync(join(here, "broken"));
  assert.deepEqual(Object.keys(contentOf(here)), ["a", "b/c", "log.tmp"]);
  assert.equal(existsSync(join(here, "d")), false);
});

test("Sync: nothing is written through a link that is not followed, and nothing is deleted behind a link", async (t) => {
  const { folder, run, client } = await start(t);
  const mine = { file: "mine", "deep/f": "mine", "deep/other": "mine" };
  write(join(folder, "outside"), mine);
  write(folder, { "here/same": "same" });
  for (const name of ["file", "deep"]) symlinkSync(join("../outside", name), join(folder, "here", name));
  symlinkSync("missing", join(folder, "here/broken"));
  for (const name of ["x/file", "x/deep/f", "x/broken", "x/new"]) await client.put(name, "of the cluster");
  for (const how of [[], ["--skip-links"]]) {
    const { stderr } = await run("x/", "./here", "--delete", ...how);
    assert.match(
      stderr,
      how.length === 0 ? /here\/deep points outside/ : /here\/deep is a symbolic link and is not followed/,
    );
    assert.deepEqual(contentOf(join(folder, "outside")), mine);
    assert.ok(lstatSync(join(folder, "here/broken")).isSymbolicLink());
  }
  assert.equal(readFileSync(join(folder, "here/new"), "utf8"), "of the cluster");
  rmSync(join(folder, "here/broken"));
  const followed = await run("x/", "./here", "--delete", "--copy-links");
  assert.equal(followed.code, 0, followed.stderr);
  const written = { file: "of the cluster", "deep/f": "of the cluster", "deep/other": "mine" };
  assert.deepEqual(contentOf(join(folder, "outside")), written);

  await client.put("y/b/f", "kept");
  await run("y/", "./there");
  linkSync(join(folder, "there/b/f"), join(folder, "second name"));
  symlinkSync("b", join(folder, "there/a"));
  assert.deepEqual((await run("y/", "./there", "--delete")).lines, []);
  assert.equal(readFileSync(join(folder, "there/b/f"), "utf8"), "kept");
});

test("Sync: local files that block a download are deleted only after everything else was copied", async (t) => {
  const { folder, run, client } = await start(t);
  for (const name of ["x/one", "x/one/in", "x/two", "x/new"]) await client.put(name, name);
  write(folder, { "here/one/mine": "mine", "here/two/mine": "mine" });
  const refused = await run("x/", "./here", "--delete");
  assert.notEqual(refused.code, 0);
  assert.match(refused.stderr, /nothing was deleted/);
  const [one, two] = ["one/mine", "two/mine"].map((path) => existsSync(join(folder, "here", path)));
  assert.deepEqual([one, two], [true, true]);
  await client.remove("x/one");
  const done = await run("x/", "./here", "--delete");
  assert.equal(done.code, 0, done.stderr);
  assert.deepEqual(contentOf(join(folder, "here")), { new: "x/new", "one/in": "x/one/in", two: "x/two" });
});

test("Sync: the cluster keeps its files for links that --skip-links skips", async (t) => {
  const { folder, run, names } = await start(t);
  write(folder, { "here/a": "a", "disk/b": "b" });
  symlinkSync("../disk", join(folder, "here/disk"));
  symlinkSync("a", join(folder, "here/same"));
  assert.equal((await run("./here", "x/", "--copy-links")).code, 0);
  const all = ["x/a", "x/disk/b", "x/same"];
  assert.deepEqual(await names(), all);
  assert.equal((await run("./here", "x/", "--delete", "--skip-links")).code, 0);
  assert.deepEqual(await names(), all);
  rmSync(join(folder, "disk/b"));
  assert.equal((await run("./here", "x/", "--delete", "--copy-links")).code, 0);
  assert.deepEqual(await names(), ["x/a", "x/same"]);
});

test("Sync: a file that became a folder, and a folder that became a file, are synced in both directions", async (t) => {
  const { folder, run, names } = await start(t);
  const [here, there] = [join(folder, "here"), join(folder, "there")];
  write(here, { one: "a file", "two/in": "in a folder" });
  await run("./here", "x/");
  await run("x/", "./there");
  rmSync(here, { recursive: true });
  write(here, { "one/in": "in a folder now", two: "a file now" });
  assert.equal((await run("./here", "x/", "--delete")).code, 0);
  assert.deepEqual(await names(), ["x/one/in", "x/two"]);
  const kept = await run("x/", "./there");
  assert.notEqual(kept.code, 0);
  assert.match(kept.stderr, /there\/one.*: one of its parent folders is a file/);
  assert.deepEqual(contentOf(there), { one: "a file", "two/in": "in a folder" }, "without --delete they stay");
  const { code, stderr } = await run("x/", "./there", "--delete");
  assert.deepEqual([code, contentOf(there)], [0, contentOf(here)], stderr);
});

test("Sync: names that cannot be saved locally are reported, and the other files are downloaded", async (t) => {
  const { folder, run, client } = await start(t);
  for (const name of ["x/a", "x/a/b", "x/c", "x//d"]) await client.put(name, name);
  const { code, stderr } = await run("x/", "./here");
  assert.notEqual(code, 0);
  assert.match(stderr, /x\/\/d is not a valid local file name/);
  assert.match(stderr, /here\/a\b/);
  assert.equal(readFileSync(join(folder, "here/c"), "utf8"), "x/c");
});

test("Sync: a failure early in a long run is repeated at the end", async (t) => {
  const { folder, run } = await start(t);
  write(join(folder, "here"), Object.fromEntries(Array.from({ length: 30 }, (_, at) => [`file ${at}`, `${at}`])));
  symlinkSync("missing", join(folder, "here/broken"));
  const { code, lines, stderr } = await run("./here", "x/");
  assert.deepEqual([code, lines.length], [3, 30]);
  assert.match(stderr, /^error: .*broken is a link[^]*\nerror: 1 failure:\n.*broken is a link.*\n$/);
});

test("Sync: exactly one of the two arguments must be written as a local path", async (t) => {
  const { run } = await start(t);
  for (const ends of [
    ["photos", "photos/"],
    ["./photos", "/tmp"],
  ] as const) {
    const { code, stderr } = await run(...ends);
    assert.deepEqual([code, /hint: deposito sync \.\/photos photos\//.test(stderr)], [2, true], stderr);
  }
});
