import assert from "node:assert/strict";
import { test } from "node:test";
import { startCliUser } from "../support/cli-user.ts";

test("Command line: the output of --from-command is deposited only if every command in its pipeline succeeds", async () => {
  const { client, run } = await startCliUser();
  const put = (command: string, ...more: string[]) =>
    run(["put", "--from-command", command, "--name", "shop.sql", ...more]);
  assert.equal((await put("printf 'all of it'")).code, 0);
  for (const command of [
    "printf half; exit 3",
    "(printf half; exit 3) | { read -r line; printf %s $line; }",
    "kill $$",
  ]) {
    const { code, stderr } = await put(command);
    assert.deepEqual([code, /exited with .*, so nothing was deposited/.test(stderr)], [1, true], stderr);
  }
  assert.equal(await (await client.get("shop.sql")).text(), "all of it");
  assert.equal((await put("true")).code, 0);
  assert.equal((await client.stat("shop.sql")).size, 0, "a successful command may write nothing");
  for (const wrong of [["put"], ["put", "a", "--from-command", "true"], ["put", "--from-command", "true"]])
    assert.equal((await run(wrong)).code, 2);
});
