import assert from "node:assert/strict";
import { test } from "node:test";
import { maxNamesInPage } from "../../../../client/wire/list-page.ts";
import { useCheapKeyDerivation } from "../../../support/cheap-key-derivation.ts";
import { jsonLines, startCliUser } from "../../support/cli-user.ts";

useCheapKeyDerivation();

const password = "a long password";

test("Command line: each list has a search", async () => {
  const { client, run } = await startCliUser();
  for (const name of ["north-side", "south-side"]) {
    await client.createBucket(name);
    await client.rules.set({ folder: `${name}/`, deleteAfterDays: 9 });
    await client.publish(`${name}/`);
    await client.policies.set(name, { folders: { rights: [], denied: [`${name}/`] } });
    await client.addUser({ name, password });
    await client.addGroup({ name });
    await client.addKey({ label: name, can: "read" });
  }
  const commands = [
    "user ls",
    "key ls",
    "group ls",
    "policy ls",
    "policy ls --bucket",
    "bucket ls",
    "rule ls",
    "publish",
  ];
  for (const command of commands) {
    const { stdout, stderr } = await run([...command.split(" "), "--search", "UTH-s", "--json"]);
    assert.match(stdout, /^.*south-side.*\n$/, `${command}: ${stderr}`);
  }
  assert.equal((await run(["complete-words", "--", "user", "remove", "s"])).stdout, "south-side\n");
});

test("Command line: the lists name all members and holders, although a page does not", async () => {
  const { client, run } = await startCliUser();
  const members = Array.from({ length: maxNamesInPage + 1 }, (_, index) => `user-${index}`);
  await Promise.all(members.map((name) => client.addUser({ name, password, policies: ["readonly"] })));
  await client.addGroup({ name: "all", members });
  assert.deepEqual(jsonLines((await run(["group", "ls", "--json"])).stdout), await client.groups());
  assert.deepEqual(jsonLines((await run(["policy", "ls", "--json"])).stdout), await client.policies.list());
});
