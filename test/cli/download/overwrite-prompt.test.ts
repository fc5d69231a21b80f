import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { temporaryFolder } from "../../support/serve.ts";
import { Terminal } from "../../support/terminal.ts";
import { startCliUser } from "../support/cli-user.ts";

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
  await declined.waitFor("This local file has different content: notes/a. Replace it?");
  declined.press("enter");
  assert.deepEqual([await declined.exited, textOf("notes/a")], [0, "changed here"]);
  const agreed = Terminal.open(t, ["get", "notes/"], { environment, folder });
  await agreed.waitFor("Replace it?");
  agreed.enter("y");
  assert.deepEqual([await agreed.exited, textOf("notes/a")], [0, "notes/a of the cluster"]);

  writeFileSync(join(folder, "notes/b"), "changed here");
  assert.equal((await run(["get", "notes/"], { folder })).code, 0);
  assert.equal(textOf("notes/b"), "notes/b of the cluster", "without a terminal, get overwrites the file");
});
