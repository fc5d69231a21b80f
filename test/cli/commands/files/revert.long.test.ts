import assert from "node:assert/strict";
import { test } from "node:test";
import { timeText } from "../../../../client/display/format.ts";
import { ManualClock } from "../../../support/manual-clock.ts";
import { runCommand } from "../../../support/run-deposito.ts";
import { temporaryFolder } from "../../../support/serve.ts";
import { Terminal } from "../../../support/terminal.ts";
import { jsonLines, startCliUser } from "../../support/cli-user.ts";

/** A client that keeps versions, on nodes whose clock is far behind that of the command line. */
async function startWithVersions() {
  const clock = new ManualClock();
  const user = await startCliUser({ clock });
  const { client } = user;
  await client.rules.set({ folder: "", keepVersionsDays: 7 });
  return {
    ...user,
    clock,
    /** A time after all changes so far, and before all later ones. */
    mark(): string {
      clock.advance(1000);
      const time = new Date(clock.wallMs()).toISOString();
      clock.advance(1000);
      return time;
    },
    async contents(): Promise<Record<string, string>> {
      const names = (await Array.fromAsync(client.list())).map(({ name }) => name);
      return Object.fromEntries(
        await Promise.all(names.map(async (name) => [name, await (await client.get(name)).text()])),
      );
    },
  };
}

test("revert: --dry-run of a file names the version, and changes nothing", async () => {
  const { client, run, contents } = await startWithVersions();
  const { version } = await client.put("a", "old");
  await client.put("a", "newer");
  for (const more of [[], ["--to", String(version)]]) {
    const { code, stdout } = await run(["revert", "a", "--dry-run", ...more]);
    assert.deepEqual([code, await contents()], [0, { a: "newer" }]);
    assert.match(
      stdout,
      new RegExp(`^would revert a to version ${version} \\(3 B\\), replacing version \\d+ \\(5 B\\)\n$`),
    );
  }
  assert.equal((await run(["revert", "a", "--dry-run", "--to", "99999"])).code, 3);
});

test("revert: --as-of a date goes back to the end of that day", async () => {
  const { client, clock, contents, run } = await startWithVersions();
  await client.put("d/a", "before");
  clock.advance(2 * 86_400_000);
  await client.put("d/a", "that day");
  const day = timeText(new Date(clock.wallMs()).toISOString()).slice(0, 10);
  clock.advance(2 * 86_400_000);
  await client.put("d/a", "later");
  const { code } = await run(["revert", "d/a", "--as-of", day]);
  assert.deepEqual([code, await contents()], [0, { "d/a": "that day" }]);
});

test("revert: --as-of of a file does not touch other files whose names start with its name", async () => {
  const { client, run, mark, contents } = await startWithVersions();
  for (const name of ["a", "a.txt", "gone"]) await client.put(name, "old");
  const then = mark();
  for (const name of ["a", "a.txt"]) await client.put(name, "new");
  await client.remove("gone");
  assert.match(
    (await run(["revert", "a", "--as-of", then, "--dry-run"])).stdout,
    /^would revert to .+:\n1 file would be reverted\n  a\n$/,
  );
  assert.deepEqual(await contents(), { a: "new", "a.txt": "new" });
  for (const name of ["a", "gone"]) assert.equal((await run(["revert", name, "--as-of", then])).code, 0);
  assert.deepEqual(await contents(), { a: "old", "a.txt": "new", gone: "old" });
});

test("revert: --as-of fails if it finds no file, or if the content from that time is not kept", async () => {
  const { client, run, mark } = await startWithVersions();
  await client.rules.set({ folder: "unkept/", keepVersionsDays: 0 });
  await client.put("unkept/a", "old");
  const then = mark();
  await client.put("unkept/a", "new");
  for (const name of ["typo", "typo/", "unkept/a", "unkept/", "unkept"])
    assert.equal((await run(["revert", name, "--as-of", then])).code, 3, name);
});

test("revert: the printed undo command uses the nodes' clock and restores the deleted files", async () => {
  const { client, run, mark, contents } = await startWithVersions();
  await client.put("photos/a", "old");
  const then = mark();
  for (const name of ["photos/a", "photos/b"]) await client.put(name, "new");
  mark();
  const unasked = await run(["revert", "photos", "--as-of", then]);
  assert.deepEqual([unasked.code, await contents()], [2, { "photos/a": "new", "photos/b": "new" }]);
  const { code, stderr } = await run(["revert", "photos", "--as-of", then, "--force"]);
  assert.deepEqual([code, await contents()], [0, { "photos/a": "old" }]);
  const [undo = ""] = /revert photos\/ --as-of \S+/.exec(stderr) ?? assert.fail(stderr);
  mark();
  assert.equal((await run(undo.split(" "))).code, 0);
  assert.deepEqual(await contents(), { "photos/a": "new", "photos/b": "new" });
});

test("revert: on a terminal it asks before it deletes files", async (t) => {
  const { client, environment, mark, contents } = await startWithVersions();
  const then = mark();
  await client.put("photos/a", "new");
  mark();
  for (const [answer, left] of [["n", { "photos/a": "new" }] as const, ["y", {}] as const]) {
    const terminal = Terminal.open(t, ["revert", "photos/", "--as-of", then], {
      environment,
      folder: temporaryFolder(t),
    });
    await terminal.waitFor("1 later file would be deleted");
    await terminal.waitFor("(y/N)");
    terminal.enter(answer);
    assert.deepEqual([await terminal.exited, await contents()], [answer === "y" ? 0 : 5, left]);
  }
});

test("revert: --as-of undoes renames, and names the files without calling a rename a deletion", async () => {
  const { client, run, mark, contents } = await startWithVersions();
  await client.put("d/plan", "plan");
  const then = mark();
  await client.move("d/plan", "d/plna");
  mark();
  const { code, stdout } = await run(["revert", "d/", "--as-of", then, "--force"]);
  assert.deepEqual([code, await contents()], [0, { "d/plan": "plan" }]);
  assert.match(stdout, /^reverted to .+:\n1 file was reverted\n {2}d\/plan\n/);
  assert.match(stdout, /1 later name was removed \(a file renamed within the folder has its old name back;/);
  assert.doesNotMatch(stdout, /later file was deleted/);
});

test("revert: --as-of names the files that it cannot restore, and so does a dry run", async () => {
  const { client, run, mark } = await startWithVersions();
  for (const name of ["d/kept", "d/purged"]) await client.put(name, "old");
  const then = mark();
  for (const name of ["d/kept", "d/purged"]) await client.put(name, "new");
  await client.versions.remove("d/purged");
  const dry = await run(["revert", "d/", "--as-of", then, "--dry-run"]);
  assert.equal(dry.code, 3);
  assert.match(dry.stdout, /1 file was not reverted: .*\n {2}d\/purged\n$/);
  const { code, stdout } = await run(["revert", "d/", "--as-of", then, "--json"]);
  assert.equal(code, 3);
  assert.partialDeepStrictEqual(JSON.parse(stdout), {
    revertedNames: ["d/kept"],
    lostNames: ["d/purged"],
    incomplete: false,
  });
});

test("revert: --as-of a time before the history starts fails for a folder, but not for an unchanged file", async () => {
  const { clock, client, run, mark } = await startWithVersions();
  await client.put("d/a", "old");
  const then = mark();
  clock.advance(60_000);
  await client.rules.set({ folder: "", keepVersionsDays: 30 / 86_400 });
  for (const more of [["--dry-run"], []]) {
    const { code, stdout } = await run(["revert", "d/", "--as-of", then, ...more]);
    assert.equal(code, 3);
    assert.match(stdout, /the history is complete only since/);
  }
  assert.equal((await run(["revert", "d/a", "--as-of", then])).code, 0);
});

test("revert: without a version it restores the name's previous content, also after a move or a revert", async () => {
  const { client, run, contents } = await startWithVersions();
  for (const text of ["older", "last"]) await client.put("log", text);
  await client.move("log", "log.1");
  assert.match((await run(["revert", "log", "--dry-run"])).stdout, /^would revert log to version \d+ \(4 B\)\n$/);
  assert.deepEqual([(await run(["revert", "log"])).code, await contents()], [0, { log: "last", "log.1": "last" }]);
  await client.remove("log");
  for (const text of ["last", "older", "last"]) {
    assert.equal((await run(["revert", "log"])).code, 0);
    assert.equal((await contents())["log"], text);
  }
});

test("revert: it does not fall back to an older version if the last one was moved and purged", async () => {
  const { client, run, contents } = await startWithVersions();
  for (const text of ["older", "last"]) await client.put("a", text);
  await client.move("a", "b");
  await run(["rm", "--forever", "b"]);
  const { code, stderr } = await run(["revert", "a"]);
  assert.deepEqual([code, await contents()], [3, {}]);
  assert.match(stderr, /of a was moved, and is either no longer kept under its new name/);
});

test("history: shows moves and deletions between the versions, and with --json only the versions", async () => {
  const { client, run } = await startWithVersions();
  await client.put("b", "1");
  await client.remove("b");
  await client.put("a", "22");
  await client.move("a", "b");
  await client.put("b", "333");
  const rows = (await run(["history", "b"])).stdout.trimEnd().split("\n").slice(1);
  const expected = [/3 B +now/, /2 B +replaced/, /moved .* to b/, /^ *- .* removed/, /1 B +removed/];
  assert.deepEqual(
    rows.map((row, at) => expected[at]?.test(row)),
    [true, true, true, true, true],
    rows.join("\n"),
  );
  const sizes = jsonLines((await run(["history", "b", "--json"])).stdout).map(({ size }) => size);
  assert.deepEqual(sizes, [3, 2, 1]);
});

test("revert: of a file without versions it suggests no rule that would shorten retention", async () => {
  const { client, run, environment } = await startCliUser();
  await client.put("work/z", "only");
  const hint = async () => /hint: (.*)/.exec((await run(["revert", "work/z"])).stderr)?.[1] ?? "";
  assert.match(await hint(), /rule set \/ --versions 7d$/);
  await client.rules.set({ folder: "", keepVersionsDays: 90 });
  assert.match(await hint(), /^deposito history work\/z /);
  await client.rules.set({ folder: "work/", keepVersionsDays: 0 });
  assert.match(await hint(), /rule set work\/ --versions 7d$/);
  const { keyId, secret } = await client.addKey({ can: "write", folder: "work/" });
  const asKey = { ...environment, DEPOSITO_CLIENT_ID: keyId, DEPOSITO_CLIENT_SECRET: secret };
  const { code, stderr } = await runCommand(["revert", "work/z"], asKey);
  assert.equal(code, 3, stderr);
  assert.match(stderr, /hint: .*deposito rule ls/);
});

test("revert: --as-of reports that a file moved in from outside the folder is deleted", async () => {
  const { client, run, mark, contents } = await startWithVersions();
  for (const name of ["d/a", "outside/b"]) await client.put(name, "old");
  const then = mark();
  await client.put("d/a", "new");
  await client.move("outside/b", "d/b");
  mark();
  for (const more of [["--dry-run"], ["--force"]]) {
    const { stdout } = await run(["revert", "d/", "--as-of", then, ...more]);
    assert.match(stdout, /moved in (was|would be) deleted.*\n {2}d\/b\n/);
  }
  assert.deepEqual(await contents(), { "d/a": "old" });
  mark();
  await run(["revert", "outside/", "--as-of", then]);
  assert.deepEqual(await contents(), { "d/a": "old", "outside/b": "old" });
});

test("history: shows seconds, so that a time can be picked for --as-of", async () => {
  const { client, run, mark, contents } = await startWithVersions();
  for (const text of ["1", "22", "333"]) {
    await client.put("a", text);
    mark();
  }
  const { stdout } = await run(["history", "a"]);
  const [, time = ""] = /(\S+ \d\d:\d\d:\d\d) +2 B +replaced \S+ \d\d:\d\d:\d\d/.exec(stdout) ?? assert.fail(stdout);
  assert.equal((await run(["revert", "a", "--as-of", `${time}.999`])).code, 0);
  assert.deepEqual(await contents(), { a: "22" });
});
