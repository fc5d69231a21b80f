import assert from "node:assert/strict";
import { test } from "node:test";
import { startCliUser } from "../../support/cli-user.ts";

test("Command line: what-if lists the files that would be unavailable, and reports the result in its exit code", async () => {
  const { api, run, client } = await startCliUser();
  await client.put("cat.jpg", "a cat", { replicas: 1 });
  const holder = (await api.cluster.record(0, "cat.jpg")).holders[0]?.node ?? assert.fail("no holder");
  const [other = "", third = ""] = api.cluster.ids.filter((id) => id !== holder);
  const first = await run(["what-if", holder]);
  assert.equal(first.code, 8, first.stderr);
  assert.match(first.stdout, /^1 file would be unavailable.*\n[^]*\n {2}cat\.jpg\n$/);
  const second = await run(["what-if", other]);
  assert.deepEqual([second.code, second.stdout], [0, "every file would stay readable, and none would be at risk\n"]);
  const both = await run(["what-if", other, third]);
  assert.deepEqual([both.code, /would lose its quorum/.test(both.stdout)], [8, true]);
  assert.equal((await run(["what-if", "n9"])).code, 3);
});
