import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoClient } from "../../../client/index.ts";
import * as lists from "../../../client/operations/lists.ts";
import { startApi } from "../../api/support/running-api.ts";
import { useCheapKeyDerivation } from "../../support/cheap-key-derivation.ts";

useCheapKeyDerivation();

const names = ["one", "one-two", "three"];

/** `older` talks to the same node, but gets an earlier release's refusal of the queries that it lacks. */
async function start() {
  const api = await startApi();
  const options = { endpoints: [`http://127.0.0.1:${api.port}`], ...api.client };
  const client = new DepositoClient(options);
  const older = new DepositoClient({
    ...options,
    fetch: (url, init) => {
      const { pathname, search } = new URL(url instanceof Request ? url.url : url);
      const isNew = pathname === "/v1/buckets" ? /search=/ : /search=|limit=|folder=/;
      if (!isNew.test(search)) return fetch(url, init);
      const problem = { type: "/problems/invalid-query", title: "Invalid query", status: 400, detail: search };
      return Promise.resolve(
        Response.json(problem, { status: 400, headers: { "content-type": "application/problem+json" } }),
      );
    },
  });
  for (const name of names) {
    await client.put(`${name}/file`, name);
    await client.rules.set({ folder: `${name}/`, deleteAfterDays: 9 });
    await client.publish(`${name}/`);
    await client.addUser({ name, password: "a long password" });
    await client.addGroup({ name, members: [name] });
    await client.addKey({ label: `key-${name}-label`, can: "read" });
  }
  return { client, older };
}

test("Lists: an older node gives the same entries, with and without a search", async () => {
  const { client, older } = await start();
  const { userList, keyList, groupList, policyList, bucketList, ruleList, publicationList } = lists;
  for (const listOf of [userList, keyList, groupList, policyList, bucketList, ruleList, publicationList])
    for (const search of [undefined, listOf === policyList ? "READ" : "E-TWO"]) {
      const read = async (from: DepositoClient) =>
        JSON.stringify(await lists.readAll<object>(listOf(from), { search }), (field, value: unknown) =>
          field === "memberCount" || field === "hasMoreHolders" ? undefined : value,
        );
      assert.notEqual(await read(client), "[]");
      assert.equal(await read(older), await read(client), listOf.name);
    }
});

test("Lists: the settings around names leave out other buckets, except on an older node", async () => {
  const { client, older } = await start();
  await client.rules.set({ folder: "", deleteAfterDays: 99 });
  const around = async (from: DepositoClient) =>
    (await lists.rulesAround(from, ["three/a/b", "one/c"])).folders.map(({ folder }) => folder);
  assert.deepEqual(await around(client), ["", "one/", "three/"]);
  assert.deepEqual(await around(older), ["", "one-two/", "one/", "three/"]);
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
