/** Tests of how the console saves the form of a group. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { saveGroup } from "../../console/state/access/save-policy.ts";
import { InProcessServer } from "../server/in-process-server.ts";
import { useCheapKeyDerivation } from "../support/cheap-key-derivation.ts";

useCheapKeyDerivation();

test("Group form: more members than fit into one request can join and leave", async (t) => {
  const server = await InProcessServer.create(t);
  await server.start();
  const client = server.client();
  const members = Array.from({ length: 520 }, (_, at) => `${at}`.padStart(128, "0"));
  const queue = members.values();
  const addUsers = async () => {
    for (const name of queue) await client.addUser({ name, password: "a long password" });
  };
  await Promise.all(Array.from({ length: 16 }, addUsers));
  const form = { name: "all", members, policies: ["readonly"], disabled: false, folders: undefined };
  await saveGroup(client, { group: undefined, policies: [] }, form);
  const group = await client.group("all");
  assert.deepEqual(group.members.toSorted(), members);
  const left = { members: members.slice(0, 1), policies: ["readwrite"] };
  await saveGroup(client, { group, policies: [] }, { ...form, ...left });
  assert.deepEqual(await client.group("all"), { ...group, ...left });
});
