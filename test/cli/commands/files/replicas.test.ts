import assert from "node:assert/strict";
import { test } from "node:test";
import { startCliUser } from "../../support/cli-user.ts";

test("Command line: replicas of a folder says what comes of it before it changes any file", async () => {
  const { client, run } = await startCliUser();
  for (const [name, replicas] of Object.entries({ a: 1, b: 2, c: 3 }))
    await client.put(`photos/${name}`, "x".repeat(2048), { replicas });
  const { code, stderr, stdout } = await run(["replicas", "photos/", "2"]);
  assert.deepEqual([code, stderr.split("\n")[0]], [0, "2 files get another count: copies of 2.0 KiB, 2.0 KiB freed"]);
  assert.equal(stdout.trimEnd().split("\n").length, 3);
  assert.equal((await run(["replicas", "photos/", "2", "--quiet"])).stderr, "");
});
