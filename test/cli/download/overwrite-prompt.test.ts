import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { temporaryFolder } from "../../support/serve.ts";
import { Terminal } from "../../support/terminal.ts";
import { startCliUser } from "../support/cli-user.ts";
import { contentOf, longAgo, write } from "../support/folders.ts";

test("Command line: get asks before it overwrites a differing file, and keeps the file with --keep", async (t) => {
  const { client, environment, run } = await startCliUser();
  const folder = temporaryFolder(t);
  const textOf = (name: string) => readFileSync(join(folder, name), "utf8");
  for (const name of ["notes/a", "notes/b"]) await client.put(name, `${name} of the cluster`);
  assert.equal((await run(["get", "notes/"], { folder })).code, 0);
  writeFileSync(join(folder, "notes/a"), "changed here");

  const kept = await run(["get", "notes/", "--keep"], { folder });
  assert.deepEqual([kept.code, textOf("notes/a")], [5, "changed here"]);
  assert.match(kept.stderr, /notes\/a already exists with different content and was not overwritten/);

  const declined = Terminal.open(t, ["get", "notes/"], { environment, folder });
  await declined.waitFor("This local file has different content: notes/a. It will be replaced.");
  await declined.waitFor("(y/N)");
  declined.press("enter");
  assert.deepEqual([await declined.exited, textOf("notes/a")], [5, "changed here"]);
  const agreed = Terminal.open(t, ["get", "notes/"], { environment, folder });
  await agreed.waitFor("(y/N)");
  agreed.enter("y");
  assert.deepEqual([await agreed.exited, textOf("notes/a")], [0, "notes/a of the cluster"]);
});

test("Command line: without a terminal, get overwrites older and empty files, and newer ones only with --force", async (t) => {
  const { client, run } = await startCliUser();
  const folder = temporaryFolder(t);
  for (const name of ["empty", "newer", "older"]) await client.put(`notes/${name}`, "stored");
  const tomorrow = new Date(Date.now() + 86_400_000);
  for (const names of [["notes/"], ["notes/empty", "notes/newer", "notes/older", "--output", "notes/"]]) {
    write(folder, { "notes/older": "outdated" }, longAgo);
    write(folder, { "notes/empty": "", "notes/newer": "edited" }, tomorrow);
    const { code, stderr } = await run(["get", ...names], { folder });
    assert.match(stderr, /notes\/newer is newer than the stored file.*--force/s);
    assert.deepEqual(
      [code, contentOf(join(folder, "notes"))],
      [5, { empty: "stored", newer: "edited", older: "stored" }],
    );
  }
  const { version } = await client.stat("notes/newer");
  assert.equal(
    (await run(["get", "notes/newer", "--file-version", String(version), "-o", "notes/"], { folder })).code,
    5,
  );
  assert.equal((await run(["get", "notes/", "--force"], { folder })).code, 0);
  assert.equal(contentOf(folder)["notes/newer"], "stored");
});
