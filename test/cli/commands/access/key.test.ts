import assert from "node:assert/strict";
import { test } from "node:test";
import { startCliUser } from "../../support/cli-user.ts";

test("Command line: key ls names the user of a service account", async () => {
  const { api, client, run } = await startCliUser();
  await client.addUser({ name: "ann", password: "a long password" });
  await api.service.users.addServiceAccount(await api.service.authenticate(api.client), { parent: "ann" });
  assert.match((await run(["key", "ls"])).stdout, / user +made by\n.* ann +\S+\n$/);
});

test("Command line: key ls shows that a service account is disabled", async () => {
  const { api, run } = await startCliUser();
  const owner = await api.service.authenticate(api.client);
  await api.service.users.addServiceAccount(owner, { parent: owner.publicId, id: "job", isDisabled: true });
  assert.match((await run(["key", "ls"])).stdout, /^job +- +disabled /m);
  await api.service.users.editServiceAccount(owner, "job", { isDisabled: false });
  assert.match((await run(["key", "ls"])).stdout, /^job +- +write /m);
});

test("Command line: only --admin makes an administrator's key, and key ls shows it", async () => {
  const { run } = await startCliUser();
  await run(["key", "add", "first", "--can", "write", "--admin"]);
  await run(["key", "add", "second", "--can", "write"]);
  assert.match((await run(["key", "ls"])).stdout, /first +write, admin .*\n.*second +write +-/);
});

test("Command line: a key is created with its limits, listed without its secret, and removed", async () => {
  const { run } = await startCliUser();
  const made = await run(["key", "add", "phone", "--can", "read", "--folder", "photos", "--expires", "30d"]);
  const [keyId = "", secret = "", ...more] = made.stdout.trim().split("\n");
  assert.deepEqual([made.code, more], [0, []], made.stderr);
  const listed = await run(["key", "ls"]);
  assert.match(listed.stdout, new RegExp(`${keyId} +phone +read +photos/ +\\d{4}-`));
  assert.ok(!listed.stdout.includes(secret));
  assert.equal((await run(["key", "remove", keyId])).code, 0);
  assert.equal((await run(["key", "remove", keyId])).code, 3);
  const { code, stderr } = await run(["key", "add", "phone"]);
  assert.deepEqual([code, /--can/.test(stderr)], [2, true]);
});
