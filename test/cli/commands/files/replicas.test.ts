import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { temporaryFolder } from "../../../support/serve.ts";
import { startCliUser } from "../../support/cli-user.ts";

test("Command line: replicas of a folder prints a summary before it changes any file", async () => {
  const { client, run } = await startCliUser();
  for (const [name, replicas] of Object.entries({ a: 1, b: 2, c: 3 }))
    await client.put(`photos/${name}`, "x".repeat(2048), { replicas });
  const { code, stderr, stdout } = await run(["replicas", "photos/", "2"]);
  assert.deepEqual(
    [code, stderr.split("\n")[0]],
    [0, "changing the replica count of 2 files: 2.0 KiB to copy, 2.0 KiB to free"],
  );
  assert.equal(stdout.trimEnd().split("\n").length, 3);
  assert.equal((await run(["replicas", "photos/", "2", "--quiet"])).stderr, "");
});

test("Command line: an impossible replica count is reported once, not for each file", async (t) => {
  const { run } = await startCliUser();
  const folder = temporaryFolder(t);
  for (const name of ["a", "b", "c"]) writeFileSync(join(folder, name), name);
  assert.equal((await run(["put", ".", "--prefix", "old/"], { folder })).code, 0);
  for (const line of [
    "put . --prefix new/ --replicas 9",
    "put . --prefix old/ --replicas 9",
    "sync ./ new/ --replicas 9",
    "cp old/ new/ --replicas 9",
    "replicas old/ 9",
    "replicas old/ 9 --dry-run",
  ]) {
    const { code, stderr } = await run(line.split(" "), { folder });
    assert.deepEqual([code, stderr.match(/^error: .{11}/gm)], [1, ["error: 9 replicas "]], `${line}: ${stderr}`);
  }
});

test("Command line: a media type or a description that no file can have is reported once", async (t) => {
  const { run } = await startCliUser();
  const folder = temporaryFolder(t);
  for (const name of ["a", "b", "c"]) writeFileSync(join(folder, name), name);
  for (const option of [
    ["--type", "x".repeat(2000)],
    ["--description", "x".repeat(5000)],
    ["--if-match", '"a'],
  ]) {
    const { stderr } = await run(["put", ".", ...option, "--json"], { folder });
    assert.equal(stderr.trimEnd().split("\n").length, 1, stderr);
  }
});
