import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { test } from "node:test";
import { startCluster } from "../support/cluster.ts";

test("Peer encryption: traffic between nodes is unreadable on the wire, and a rolling restart turns encryption off", async (t) => {
  const cluster = await startCluster(t, { proxied: true, config: { peerEncryption: "on" } });
  const client = await cluster.registerClient();
  const name = "a-name-for-its-owner-alone.txt";
  const bytes = "words for their owner alone ".repeat(20_000);
  const heard = { name: false, bytes: false };
  cluster.network.tap((chunk) => {
    heard.name ||= chunk.includes(name);
    heard.bytes ||= chunk.includes("words for their owner alone");
  });
  const depositAndRetrieve = async (content: string) => {
    for (const { id } of cluster.members) await client.deposit(id, name, `${id}: ${content}`, { replicas: 2 });
    const responses = await Promise.all(cluster.members.map(({ id }) => client.retrieve(id, name)));
    for (const response of responses) assert.equal(response.bytes.toString(), `n3: ${content}`);
  };
  await depositAndRetrieve(bytes);
  await depositAndRetrieve("words for their owner alone");
  assert.deepEqual(heard, { name: false, bytes: false });

  const config = JSON.parse(readFileSync(cluster.configFile, "utf8"));
  writeFileSync(cluster.configFile, JSON.stringify({ ...config, peerEncryption: "off" }));
  for (const member of cluster.members) {
    await member.stop();
    member.start();
    await cluster.waitReady();
    await cluster.waitConnected();
    await depositAndRetrieve(`${bytes} after ${member.id}`);
  }
  assert.deepEqual(heard, { name: true, bytes: true });
});
