import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { test } from "node:test";
import { startCluster } from "../support/cluster.ts";
import { preloading } from "../support/preloads.ts";

/** More entries than the log keeps after it is trimmed. */
const entries = 1000;
const connections = 16;

test("A node that was down while the log was trimmed catches up from a snapshot and serves every file", async (t) => {
  const cluster = await startCluster(t, { environment: preloading("short-log") });
  const client = await cluster.registerClient();
  await client.deposit("n1", "before", "it left", { replicas: 3 });
  const away = cluster.node("n3");
  await away.stop();

  const bytes = new Map<string, Buffer>();
  for (let index = 0; index < connections; index++) {
    const [name, content] = [`f${index}`, randomBytes(500 + index)];
    bytes.set(name, content);
    assert.equal((await client.deposit("n1", name, content, { replicas: 2 })).status, 201);
  }
  const leader = await cluster.waitForLeader(away);
  let sent = 0;
  const edit = async (name: string) => {
    for (; sent < entries; sent++) {
      const reply = await client.edit(leader.id, name, { contentType: `text/x-${sent}` });
      assert.equal(reply.status, 200, reply.bytes.toString());
    }
  };
  await Promise.all([...bytes.keys()].map(edit));
  away.start();
  await cluster.waitReady();
  assert.equal((await client.retrieve("n3", "before")).bytes.toString(), "it left");
  for (const [name, content] of bytes) {
    assert.ok((await client.retrieve("n3", name)).bytes.equals(content), name);
    const [here, there] = [await client.record("n3", name), await client.record(leader.id, name)];
    assert.deepEqual(here.json(), there.json());
  }
  const logLines = away.logLines(1000);
  const pulled = logLines.findIndex((line) => line.includes("snapshot received"));
  assert.ok(pulled >= 0, "the node received a snapshot");
  assert.ok(
    logLines.slice(pulled).some((line) => line.includes('"msg":"serving"')),
    "the node resumed serving from the snapshot, in the same process",
  );
});
