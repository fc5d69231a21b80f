import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoError } from "../../../../node/base/errors.ts";
import { runCommand } from "../../../support/run-deposito.ts";
import { jsonLines, setLegalHold, startCliUser } from "../../support/cli-user.ts";

const oldBucketWarning = (name: string) =>
  `warning: The old bucket ${name} can remain, empty. Programs that use it will find none of the files, and may go on writing there: give them the new name.\n`;

test("Command line: mv of a file to a folder's name moves it into the folder, unless a file has that name", async () => {
  const { client, run } = await startCliUser();
  for (const name of ["cat.jpg", "dog.jpg", "photos/1"]) await client.put(name, name);
  assert.match((await run(["mv", "cat.jpg", "photos"])).stdout, /cat\.jpg → photos\/cat\.jpg/);
  await client.put("photos", "a file beside the folder");
  assert.match((await run(["mv", "dog.jpg", "photos"])).stdout, /dog\.jpg → photos\n/);
});

test("Command line: mv renames files and folders, keeps their content, and replaces nothing with --new", async () => {
  const { client: files, environment } = await startCliUser();
  const run = async (...args: string[]) => {
    const { code, stdout, stderr } = await runCommand(["mv", ...args], environment);
    return [code, stdout, stderr];
  };
  const names = async () => (await Array.fromAsync(files.list())).map(({ name }) => name);
  for (const name of ["a", "b", "old/1", "old/deep/2"]) await files.put(name, `bytes of ${name}`);
  assert.deepEqual(await run("a", "new name"), [0, "moved  a → new name\n", ""]);
  assert.deepEqual(await run("old/", "kept/"), [
    0,
    "moved  old/1 → kept/1\nmoved  old/deep/2 → kept/deep/2\n",
    oldBucketWarning("old"),
  ]);
  for (const name of ["new name", "b"]) assert.equal((await run(name, "kept/"))[0], 0);
  assert.deepEqual(await names(), ["kept/1", "kept/b", "kept/deep/2", "kept/new name"]);
  assert.equal(await (await files.get("kept/new name")).text(), "bytes of a");

  const [code, , stderr] = await run("--new", "kept/1", "kept/b");
  assert.deepEqual([code, (await names()).length], [5, 4], String(stderr));
  assert.equal((await run("kept/1", "kept/b"))[0], 0);
  assert.equal(await (await files.get("kept/b")).text(), "bytes of old/1");
  assert.deepEqual(
    [(await run("kept/", "kept/deep/"))[0], (await run("one"))[0], (await run("one", "two"))[0]],
    [2, 2, 3],
  );
  assert.match(String((await run("kept", "other"))[2]), /kept is a folder\nhint: deposito mv kept\/ other\/ moves/);
});

test("Command line: mv of a folder into its parent loses no file of a subfolder with the same name", async () => {
  const { client: files, run } = await startCliUser();
  for (const name of ["a/b/b/f", "a/b/f"]) await files.put(name, `bytes of ${name}`);
  const { code, stderr } = await run(["mv", "a/b/", "a/"]);
  assert.deepEqual([code, /the files of a\/b\/b\/ would overwrite those of a\/b\//.test(stderr)], [5, true], stderr);
  for (const [from, to] of [
    ["a/b/b/", "a/b/b-2/"],
    ["a/b/", "a/"],
  ] as const)
    assert.equal((await run(["mv", from, to])).code, 0);
  const names = (await Array.fromAsync(files.list())).map(({ name }) => name);
  const texts = await Promise.all(names.map(async (name) => [name, await (await files.get(name)).text()]));
  assert.deepEqual(texts, [
    ["a/b-2/f", "bytes of a/b/b/f"],
    ["a/f", "bytes of a/b/f"],
  ]);
});

test("Command line: mv reports a file that it replaced", async () => {
  const { client, run } = await startCliUser();
  for (const name of ["a", "b", "c"]) await client.put(name, name);
  assert.equal((await run(["mv", "a", "b"])).stdout, "moved  a → b\nreplaced  b\n");
  const replaced = async (from: string, to: string) =>
    JSON.parse((await run(["mv", from, to, "--json"])).stdout).replaced;
  assert.deepEqual([await replaced("b", "c"), await replaced("c", "d")], [true, false]);
});

test("Command line: mv of a folder moves its files in a few log entries, and reports each file", async () => {
  const { client, run } = await startCliUser();
  const names = Array.from({ length: 50 }, (_, at) => `old/${at}`);
  await Array.fromAsync(client.putMany([...names, "new/7"].map((name) => ({ name, source: name }))));
  const refused = await run(["mv", "old/", "new/", "--new", "--json"]);
  const results = jsonLines(refused.stdout);
  assert.deepEqual([refused.code, results.length], [5, 49]);
  assert.match(refused.stderr, /old\/7/);
  const { version } = await client.stat("new/0");
  assert.deepEqual(results[0], { name: "old/0", outcome: "moved", to: "new/0", version, replaced: false });
  assert.ok(new Set(results.map(({ version }) => version)).size < 5, "each version number is one log entry");
  assert.equal((await run(["mv", "old/", "new/", "--force"])).stdout, "moved  old/7 → new/7\nreplaced  new/7\n");
});

test("Command line: mv of a folder names each locked file, and moves the others", async () => {
  const user = await startCliUser();
  const { client, run } = user;
  for (const name of ["old/a", "old/b", "old/c"]) await client.put(name, name);
  for (const name of ["old/a", "old/c"]) await setLegalHold(user, name);
  const { code, stdout, stderr } = await run(["mv", "old/", "new/"]);
  assert.deepEqual([code, stdout], [4, "moved  old/b → new/b\n"]);
  assert.match(stderr, /old\/a: .*under legal hold.*old\/c: .*under legal hold/s);
});

test("Command line: mv says which files become public, which stop being public, and that a publication stays", async () => {
  const { client, run } = await startCliUser();
  for (const name of ["secret", "other"]) await client.put(name, name);
  await client.publish("site/");
  assert.partialDeepStrictEqual(await run(["mv", "secret", "site/", "--quiet"]), {
    code: 0,
    stderr: "warning: site/secret is now public: anyone can read it\n",
  });
  const { stdout, stderr } = await run(["mv", "other", "site/", "--json"]);
  assert.equal(JSON.parse(stdout).outcome, "moved");
  assert.partialDeepStrictEqual(JSON.parse(stderr), { warning: "becomesPublic", name: "other", to: "site/other" });
  assert.match(
    (await run(["mv", "site/", "web/", "--force"])).stderr,
    /site\/ stays published.*first make the folder private \(unpublish it\)\.\n.*web\/other is no longer public\n.*web\/secret is no longer public\n$/,
  );
  assert.deepEqual(
    (await client.publicFolders()).map(({ folder }) => folder),
    ["site/"],
  );
});

test("Command line: mv gives the new name a folder's rules before its files, and finishes when it is repeated", async () => {
  const { api, client, run } = await startCliUser();
  const ruled = async () => (await client.rules.list()).map(({ folder }) => folder).filter((folder) => folder !== "");
  await client.rules.set({ folder: "old/", keepVersionsDays: 90 });
  await client.put("old/a", "a");
  const { moves } = api.service;
  api.service.moves = Object.create(moves, { start: { value: moves.start.bind(moves) } });
  api.service.moves.step = () => Promise.reject(new DepositoError("no-quorum", "no majority"));
  assert.equal((await run(["mv", "old/", "new/", "--retry-timeout", "0"])).code, 6);
  assert.deepEqual(await ruled(), ["new/", "old/"]);
  api.service.moves = moves;
  assert.partialDeepStrictEqual(await run(["mv", "old/", "new/"]), {
    code: 0,
    stderr: `${oldBucketWarning("old")}the rules of old/ moved to new/\n`,
  });
  assert.deepEqual(await ruled(), ["new/"]);

  await client.rules.move("new/", "newer/");
  await client.move("new/a", "newer/a");
  assert.equal((await run(["mv", "new/", "newer/"])).code, 0, "only the rules were left");
  assert.deepEqual(await ruled(), ["newer/"]);

  await client.put("full/b", "b");
  const { code, stderr } = await run(["mv", "newer/", "full/"]);
  assert.deepEqual([code, await ruled()], [0, ["newer/"]]);
  assert.match(
    stderr,
    /^warning: The old bucket newer .*\nwarning: the rules of newer\/ stay behind, because full\/ already has files/,
  );
});

test("Command line: after mv of a folder, history, cat and revert reach a file's earlier versions", async () => {
  const { client, run } = await startCliUser();
  await client.rules.set({ folder: "old/", keepVersionsDays: 90 });
  const { version } = await client.put("old/a", "one");
  for (const text of ["two", "three"]) await client.put("old/a", text);
  assert.equal((await run(["mv", "old/", "new/"])).code, 0);
  assert.match(
    (await run(["history", "new/a"])).stdout,
    new RegExp(`now.* new/a\n.*moved .* to new/a.* old/a\n.*replaced.* old/a\n *${version} .*replaced.* old/a\n$`),
  );
  assert.equal((await run(["cat", "--file-version", String(version), "new/a"])).stdout, "one");
  await client.publish("new/", { name: "news" });
  const unnamed = await run(["revert", "new/a"]);
  assert.deepEqual([unnamed.code, await (await client.get("new/a")).text()], [3, "three"]);
  const planned = await run(["revert", "new/a", "--to", String(version), "--dry-run"]);
  assert.match(planned.stderr, /from old\/a, and would be public as new\/a/);
  const { stderr } = await run(["revert", "new/a", "--to", String(version)]);
  assert.match(stderr, /new\/a is now public/);
  assert.equal(await (await client.get("new/a")).text(), "one");
  assert.equal((await run(["rm", "--forever", "new/a"])).code, 0);
  assert.deepEqual(await Array.fromAsync(client.versions.list({ prefix: "old/a" })), []);
});

test("Command line: mv and revert warn when files lose the rule that kept them from being deleted", async () => {
  const { client, run } = await startCliUser();
  await client.rules.set({ folder: "", deleteAfterDays: 30, keepVersionsDays: 7 });
  await client.rules.set({ folder: "old/", deleteAfterDays: 0 });
  for (const name of ["a", "b"]) await client.put(`old/${name}`, name);
  const moved = await run(["mv", "old/", "new/"]);
  assert.equal(moved.stderr, `${oldBucketWarning("old")}the rules of old/ moved to new/\n`);
  const [, move] = await Array.fromAsync(client.versions.entries("new/a", { followMoves: true }));
  const before = new Date(Date.parse((move as { at: string }).at) - 1).toISOString();
  assert.match((await run(["revert", "/", "--as-of", before, "--dry-run"])).stderr, /rules of new\/ do not follow/);
  await client.put("full/c", "c");
  assert.equal((await run(["mv", "new/", "full/"])).code, 2);
  const { stderr } = await run(["mv", "new/", "full/", "--force"]);
  assert.equal(stderr.match(/the rule of \/ deletes files after 30 d/g)?.length, 1);
});

test("Command line: mv and cp of a folder replace other content for good only with --force", async () => {
  const { client, run } = await startCliUser();
  await client.rules.set({ folder: "", keepVersionsDays: 0 });
  for (const name of ["a/same", "b/same"]) await client.put(name, "same");
  for (const name of ["a/f", "b/f"]) await client.put(name, name);
  for (const command of ["mv", "cp"]) {
    const { code, stderr } = await run([command, "a/", "b/"]);
    assert.deepEqual([code, /replaces 1 file with other content in b\/, such as b\/f/.test(stderr)], [2, true], stderr);
  }
  assert.match((await run(["mv", "a/", "b/", "--dry-run"])).stderr, /replaces 1 file/);
  assert.equal(await (await client.get("b/f")).text(), "b/f");
  assert.equal((await run(["cp", "a/", "b/", "--force"])).code, 0);
  assert.equal(await (await client.get("b/f")).text(), "a/f");
});
