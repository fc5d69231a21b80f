import assert from "node:assert/strict";
import { test } from "node:test";
import { startCliUser } from "../../support/cli-user.ts";

test("Command line: a policy is made from folders, attached, tried out, detached and removed", async () => {
  const { client, run } = await startCliUser();
  const policy = (line: string) => run(["policy", ...line.split(" ")]);
  await client.addUser({ name: "ann", password: "a long password" });
  await client.addGroup({ name: "kids", members: ["ann"] });
  assert.match((await policy("set family --full / --deny taxes")).stdout, /^saved/);
  await policy("attach family --group kids");
  assert.match((await policy("set family --read photos --dry-run")).stdout, /Affects: ann, group kids\nNothing/);
  assert.match((await policy("ls")).stdout, /family .*kids +full \/, denied: full taxes\//);
  assert.match((await run(["user", "ls"])).stdout, /denied: full taxes\//);
  assert.match((await policy("remove family --dry-run")).stderr, /in use/);
  assert.match((await policy("detach family --user ann")).stderr, /not attached/);
  await policy("detach family --group kids");
  assert.equal((await policy("remove family")).code, 0);
  assert.match((await policy("show family")).stderr, /no policy family/);
});
