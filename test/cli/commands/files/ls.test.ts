import assert from "node:assert/strict";
import { test } from "node:test";
import { startCliUser } from "../../support/cli-user.ts";

test("ls: a marker looks like an empty folder, and programs still get its name", async () => {
  const { client, run } = await startCliUser();
  for (const name of ["docs/", "docs/empty/"]) await client.put(name, "");
  const empty = await run(["ls", "docs/empty/"]);
  assert.deepEqual([empty.code, empty.stdout], [0, ""]);
  assert.match((await run(["ls", "--recursive", "docs/"])).stdout, /^ +docs\/empty\/\n$/);
  assert.equal((await run(["ls", "--recursive", "--names", "docs/"])).stdout, "docs/\ndocs/empty/\n");
});
