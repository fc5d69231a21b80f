import assert from "node:assert/strict";
import { test } from "node:test";
import type { ObjectId } from "../../../node/catalog/model/remote-types.ts";
import { readRemoteByName } from "../../../node/catalog/remotes/read-remotes.ts";
import { prefixRange, table } from "../../../node/catalog/tables/key-space.ts";
import { deposit, id } from "../../catalog/support/fixture.ts";
import { addRemote, beginObject, finishObject } from "../../catalog/support/remote-fixture.ts";
import { others, register, registerMany, snapshotsInstalled } from "../support/clients.ts";
import { ReplicationGroup, type RunningNode } from "../support/replication-group.ts";

const tables = [table.remotes, table.remoteTotals, table.remoteTask, table.remoteObject, table.objectEntry];

function remoteRows({ replicated }: RunningNode) {
  return Promise.all(tables.map((byte) => replicated.catalog.range({ ...prefixRange(Buffer.of(byte)), limit: 10 })));
}

test("a snapshot carries the rows about remotes, and the node goes on from them", async (t) => {
  const group = await ReplicationGroup.start(t, 3, { syncEveryEntries: 16, keepEntries: 8 });
  const leader = await group.leader();
  const [behind] = others(group, leader.id);
  assert.ok(behind);
  group.disconnect(behind.id);
  const { replicated } = leader;
  const clientId = await register(leader);
  await replicated.propose(addRemote("far"));
  const remote = readRemoteByName(replicated.catalog, "far")?.id;
  assert.ok(remote !== undefined);
  await replicated.propose({ type: "set-rules", clientId, folder: "", remote });
  for (const blob of [1, 2]) await replicated.propose(deposit("x", blob, [leader.id], { clientId, name: `${blob}` }));
  await replicated.propose(beginObject(remote, id<ObjectId>(1)));
  await replicated.propose(finishObject(remote, id<ObjectId>(1), [id(1)]));
  await registerMany(leader, 60);
  group.reconnect(behind.id);
  await group.until("the node has caught up", () => behind.replicated.applied >= replicated.applied);
  assert.equal(await snapshotsInstalled(behind), 1);
  const rows = await remoteRows(behind);
  assert.deepEqual(
    rows.map(({ length }) => length),
    [1, 1, 1, 1, 1],
  );
  assert.deepEqual(rows, await remoteRows(leader));
  await behind.replicated.propose(deposit("y", 3, [leader.id], { clientId, name: "1" }));
  await replicated.barrier();
  assert.deepEqual(await remoteRows(behind), await remoteRows(leader));
});
