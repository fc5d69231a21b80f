import assert from "node:assert/strict";
import { test } from "node:test";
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
