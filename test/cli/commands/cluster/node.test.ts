import assert from "node:assert/strict";
import { test } from "node:test";
import { adminToken, startApi } from "../../../api/support/running-api.ts";
import { runCommand } from "../../../support/run-deposito.ts";

/** Starts three nodes, of which n2 and n3 run on `machine`. */
async function start(machine: string) {
  const api = await startApi({ adminToken });
  const { service, replication } = api.cluster.node(0);
  for (const id of api.cluster.ids.slice(1)) await service.setMember(id, { machine });
  const environment = { DEPOSITO_ENDPOINTS: `http://127.0.0.1:${api.port}`, DEPOSITO_ADMIN_TOKEN: adminToken };
  return {
    remove: (...args: string[]) => runCommand(["node", "remove", ...args], environment),
    states: () => replication.members().map(({ state }) => state),
  };
}

test("node remove: a machine's name stands for all its nodes, but does not give up the data of a running machine", async () => {
  const { remove, states } = await start("db");
  const refused = await remove("db", "--accept-data-loss");
  assert.deepEqual([refused.code, refused.stderr.includes("machine:db --accept-data-loss")], [2, true]);
  assert.match((await remove("db", "--force")).stdout, /^db \(n2, n3\) {2}will leave /);
  assert.deepEqual(states(), ["member", "leaving", "leaving"]);
});

test("node remove: a script is shown the consequences, and removes nothing without --force", async () => {
  const { remove, states } = await start("db");
  for (const name of ["n2", "db"]) {
    const { code, stderr } = await remove(name);
    assert.match(stderr, /writes will stop whenever the machine localhost.* is down.*--force/s);
    assert.deepEqual([code, states()], [2, ["member", "member", "member"]]);
  }
});

test("node remove: a node's id wins over a machine of the same name, which is written machine:NAME", async () => {
  const { remove, states } = await start("n2");
  await remove("n2", "--force");
  assert.deepEqual(states(), ["member", "leaving", "member"]);
  await remove("machine:n2", "--accept-data-loss", "--force");
  assert.deepEqual(states(), ["member", "lost", "lost"]);
});
