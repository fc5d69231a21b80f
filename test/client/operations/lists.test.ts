import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoClient } from "../../../client/index.ts";
import * as lists from "../../../client/operations/lists.ts";
import { startApi } from "../../api/support/running-api.ts";
import { useCheapKeyDerivation } from "../../support/cheap-key-derivation.ts";

useCheapKeyDerivation();

const names = ["one", "one-two", "three"];

async function start() {
  const api = await startApi();
  const client = new DepositoClient({ endpoints: [`http://127.0.0.1:${api.port}`], ...api.client });
  for (const name of names) {
    await client.put(`${name}/file`, name);
    await client.rules.set({ folder: `${name}/`, deleteAfterDays: 9 });
    await client.publish(`${name}/`);
    await client.addUser({ name, password: "a long password" });
    await client.addGroup({ name, members: [name] });
    await client.addKey({ label: `key-${name}-label`, can: "read" });
  }
  return client;
}

test("Lists: a search narrows each list, whatever its case", async () => {
  const client = await start();
  const { userList, keyList, groupList, policyList, bucketList, ruleList, publicationList } = lists;
  for (const listOf of [userList, keyList, groupList, policyList, bucketList, ruleList, publicationList]) {
    const count = async (search?: string) => (await lists.readAll<object>(listOf(client), { search })).length;
    const found = await count(listOf === policyList ? "READ" : "E-TWO");
    assert.ok(found > 0 && found < (await count()), listOf.name);
  }
});

test("Lists: the settings around names leave out other buckets", async () => {
  const client = await start();
  await client.rules.set({ folder: "", deleteAfterDays: 99 });
  const around = await lists.rulesAround(client, ["three/a/b", "one/c"]);
  assert.deepEqual(
    around.folders.map(({ folder }) => folder),
    ["", "one/", "three/"],
  );
  const { folders } = await lists.spaceOf(client, "one/");
  assert.deepEqual(
    folders.map(({ folder }) => folder),
    ["one/"],
  );
});

test("Lists: a new answer replaces the entries around its names, and no others", () => {
  const known = ["a/", "a/gone/", "b/"].map((folder) => ({ folder }));
  assert.deepEqual(lists.refreshed(known, ["a/x"], [{ folder: "a/new/" }]), [{ folder: "a/new/" }, { folder: "b/" }]);
});
