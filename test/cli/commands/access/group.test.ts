import assert from "node:assert/strict";
import { test } from "node:test";
import { startCliUser } from "../../support/cli-user.ts";

test("Command line: a group is added, changed, listed and removed", async () => {
  const { client, run } = await startCliUser();
  await client.addUser({ name: "ann", password: "a long password" });
  const added = await run(["group", "add", "our staff", "--member", "ann", "--policy", "readonly"]);
  assert.match(added.stdout, /our staff +active +readonly +ann\n$/, added.stderr);
  assert.deepEqual((await client.user("ann")).groups, ["our staff"]);
  assert.match((await run(["group", "remove", "our staff"])).stderr, /has members.*deposito group set/s);
  assert.equal((await run(["group", "set", "our staff"])).code, 2);
  await run(["group", "set", "our staff", "--remove-member", "ann", "--remove-policy", "readonly", "--disable"]);
  const listed: unknown = JSON.parse((await run(["group", "ls", "--json"])).stdout);
  assert.deepEqual(listed, { name: "our staff", members: [], policies: [], disabled: true });
  assert.equal((await run(["group", "remove", "our staff"])).code, 0);
  assert.deepEqual(await client.groups(), []);
});
