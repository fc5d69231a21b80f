import assert from "node:assert/strict";
import { test } from "node:test";
import { startCliUser } from "../support/cli-user.ts";

test("Command line: what a command writes is deposited only if it ended well, and each part of a pipe in it", async () => {
  const { client, run } = await startCliUser();
  const put = (command: string, ...more: string[]) =>
    run(["put", "--from-command", command, "--name", "shop.sql", ...more]);
  assert.equal((await put("printf 'all of it'")).code, 0);
  for (const command of ["printf half; exit 3", "(printf half; exit 3) | cat", "kill $$"]) {
    const { code, stderr } = await put(command);
    assert.deepEqual([code, /ended with .*, so nothing was deposited/.test(stderr)], [1, true], stderr);
  }
  assert.equal(await (await client.get("shop.sql")).text(), "all of it");
  assert.equal((await put("true")).code, 0);
  assert.equal((await client.stat("shop.sql")).size, 0, "a command that ended well may write nothing");
  for (const wrong of [["put"], ["put", "a", "--from-command", "true"], ["put", "--from-command", "true"]])
    assert.equal((await run(wrong)).code, 2);
});
