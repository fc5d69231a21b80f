import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoError } from "../../node/base/errors.ts";
import { ManualClock } from "../support/manual-clock.ts";
import { temporaryFolder } from "../support/serve.ts";
import { Terminal } from "../support/terminal.ts";
import { startPerson } from "./support/person.ts";

/** A client that keeps versions, on nodes whose clock is far behind that of the command line. */
async function startWithVersions() {
  const clock = new ManualClock();
  const person = await startPerson({ clock });
  const { client } = person;
  await client.rules.set({ folder: "", keepVersionsDays: 7 });
  return {
    ...person,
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

test("revert: --as-of of a file reverts it, and no file whose name only begins with its name", async () => {
  const { client, run, mark, contents } = await startWithVersions();
  for (const name of ["a", "a.txt", "gone"]) await client.put(name, "old");
  const then = mark();
  for (const name of ["a", "a.txt"]) await client.put(name, "new");
  await client.remove("gone");
  assert.match((await run(["revert", "a", "--as-of", then, "--dry-run"])).stdout, /\n1 files would be reverted\n$/);
  assert.deepEqual(await contents(), { a: "new", "a.txt": "new" });
  for (const name of ["a", "gone"]) assert.equal((await run(["revert", name, "--as-of", then])).code, 0);
  assert.deepEqual(await contents(), { a: "old", "a.txt": "new", gone: "old" });
});

test("revert: --as-of fails where it finds nothing, or the content of that time is not kept", async () => {
  const { client, run, mark } = await startWithVersions();
  await client.rules.set({ folder: "unkept/", keepVersionsDays: 0 });
  await client.put("unkept/a", "old");
  const then = mark();
  await client.put("unkept/a", "new");
  for (const name of ["typo", "typo/", "unkept/a", "unkept/", "unkept"])
    assert.equal((await run(["revert", name, "--as-of", then])).code, 3, name);
});

test("revert: the undo command that it prints restores what it deleted, by the nodes' clock", async () => {
  const { client, run, mark, contents } = await startWithVersions();
  await client.put("photos/a", "old");
  const then = mark();
  for (const name of ["photos/a", "photos/b"]) await client.put(name, "new");
  mark();
  const { code, stderr } = await run(["revert", "photos", "--as-of", then]);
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
    await terminal.see("1 later files would be deleted");
    await terminal.see("(y/N)");
    terminal.enter(answer);
    assert.deepEqual([await terminal.exited, await contents()], [0, left]);
  }
});

test("revert: --as-of of a file names the way out where the node does not know it", async () => {
  const { api, client, run } = await startWithVersions();
  await client.put("a", "bytes");
  const revertFolder = () => Promise.reject(new DepositoError("invalid-body", 'Unrecognized key: "exact"'));
  api.depot.versions = { ...api.depot.versions, revertFolder };
  const { code, stderr } = await run(["revert", "a", "--as-of", "1h"]);
  assert.equal(code, 1);
  assert.match(stderr, /too old .*\nhint: deposito history a /);
});
