import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoClient } from "../../client/index.ts";
import { startCluster } from "../support/cluster.ts";

const count = 1500;
const nameOf = (at: number) => `many/${String(at).padStart(5, "0")}`;

test("Batch operations: putMany, getMany and removeMany each handle every file although a node is killed midway", async (t) => {
  const cluster = await startCluster(t, { nodes: 3 });
  const endpoints = cluster.members.map(({ api }) => api);
  const { clientId, secret } = await DepositoClient.register({ endpoints });
  const client = new DepositoClient({ endpoints, clientId, secret, retry: { timeoutMs: 60_000 } });

  /** Collects all results. After a third of them, kills the leader, which gets most of the requests. */
  async function withKilledLeader<T extends object>(results: AsyncIterable<T>): Promise<readonly T[]> {
    const all: T[] = [];
    const leader = await cluster.waitForLeader();
    for await (const result of results) {
      all.push(result);
      if (all.length === Math.floor(count / 3)) await leader.kill();
    }
    leader.start();
    await cluster.waitReady();
    return all;
  }

  function* files() {
    for (let at = 0; at < count; at++) yield { name: nameOf(at), source: `bytes of ${nameOf(at)}` };
  }
  const put = await withKilledLeader(client.putMany(files(), { ifNoneMatch: "*" }));
  const done = new Set(put.flatMap((result) => ("error" in result ? [] : result.name)));
  const records = await Array.fromAsync(client.list({ prefix: "many/" }));
  assert.equal(put.length, count);
  assert.deepEqual(
    records.map(({ name }) => name),
    [...done],
  );
  assert.equal(done.size, count, "each file is reported once, although some were retried");

  const got = await withKilledLeader(client.getMany(records));
  for (const file of got) assert.ok("bytes" in file && Buffer.from(file.bytes).toString() === `bytes of ${file.name}`);
  assert.equal(got.length, count);

  const removed = await withKilledLeader(client.removeMany(records));
  assert.deepEqual(
    new Set(removed.map((result) => ("error" in result ? result.error : result.outcome))),
    new Set(["removed"]),
  );
  assert.deepEqual(await Array.fromAsync(client.list({ prefix: "many/" })), []);
});
