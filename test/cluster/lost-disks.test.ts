import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { rm } from "node:fs/promises";
import { test } from "node:test";
import type { ApiClient } from "../support/api-client.ts";
import { startCluster } from "../support/cluster.ts";
import { emptyBlobFolders, segmentIndexOf } from "../support/replicas-on-disk.ts";
import { openSmallDisk, whyNoSmallDisk } from "../support/small-disk.ts";

const nodeIds = ["n1", "n2", "n3"] as const;

async function assertServed(client: ApiClient, files: ReadonlyMap<string, Buffer>): Promise<void> {
  for (const [name, bytes] of files)
    for (const coordinator of nodeIds) {
      const reply = await client.retrieve(coordinator, name);
      assert.equal(reply.status, 200, `${name} through ${coordinator}: ${reply.slug}`);
      assert.ok(reply.bytes.equals(bytes), `${name} through ${coordinator}`);
    }
}

test("A node whose blobs vanished while it was down starts once its segment index is removed too, serves every file, and repairs all its replicas", async (t) => {
  const cluster = await startCluster(t);
  const client = await cluster.registerClient();
  const files = new Map<string, Buffer>();
  for (const [at, sizeBytes] of [0, 1, 700, 70_000, 300_000, 2_000_000].entries())
    for (const replicas of [2, 3]) {
      const [name, bytes] = [`${replicas}/${at}`, randomBytes(sizeBytes)];
      assert.equal((await client.deposit("n1", name, bytes, { replicas })).status, 201);
      files.set(name, bytes);
    }
  await cluster.waitFullyReplicated();
  const member = cluster.node("n2");
  const onN2 = async () => (await cluster.allReplicasOnDisk()).get("n2") ?? [];
  const had = await onN2();
  assert.ok(had.length >= 6);
  await member.kill();
  await emptyBlobFolders(member.dataDir);
  assert.deepEqual(await onN2(), []);
  assert.match(await member.startAndAwaitExit(), /is missing or empty.* remove .*segment-index as well/);
  await rm(segmentIndexOf(member.dataDir), { recursive: true });
  member.start();
  await cluster.waitReady();
  await assertServed(client, files);
  await cluster.eventually("n2 has all its replicas again", async () =>
    (await onN2()).length === had.length ? true : undefined,
  );
  await cluster.waitFullyReplicated();
  await assertServed(client, files);
});

test("A node that is short of inodes accepts no replicas and reports no free space; running out stops at most that node", {
  skip: await whyNoSmallDisk(),
}, async (t) => {
  const disk = await openSmallDisk(64);
  const cluster = await startCluster(t, {
    mapNodes: (nodes) => nodes.map((node) => (node.id === "n3" ? { ...node, dataDir: disk.path } : node)),
  });
  t.after(() => disk.close());
  const client = await cluster.registerClient();
  const member = cluster.node("n3");
  member.expectExit();
  const files = new Map<string, Buffer>();
  const presentAfter = async (replicas: number) => {
    const [name, bytes] = [`f${files.size}`, randomBytes(10_000)];
    const { status, record } = await client.deposit("n1", name, bytes, { replicas });
    assert.equal(status, 201);
    files.set(name, bytes);
    return record.placement.filter(({ state }) => state === "present").length;
  };
  assert.equal(await presentAfter(3), 3);

  await t.test("with few inodes left, the node gets no new replicas and keeps serving", async () => {
    disk.fillInodes(500);
    await cluster.eventually("n3 accepts no replicas", async () => ((await presentAfter(3)) === 2 ? true : undefined));
    // n3 refuses immediately; the other nodes learn of it within a second or two.
    await cluster.eventually("n1 knows that n3 has no free space", async () => {
      const status = await cluster.statusOf(cluster.node("n1"));
      return status?.nodes.find(({ id }) => id === "n3")?.freeBytes === 0 ? true : undefined;
    });
    for (let at = 0; at < 5; at++) assert.equal(await presentAfter(2), 2);
    await assertServed(client, files);
  });

  await t.test("with no inodes left, every deposit is placed elsewhere, and no other node exits", async (sub) => {
    disk.fillInodes(0);
    for (let at = 0; at < 5; at++) assert.equal(await presentAfter(2), 2);
    sub.diagnostic(member.isRunning ? "n3 is running" : member.logLines(1).join("").slice(0, 200));
  });

  await t.test("with free inodes again, the node's missing replicas are repaired", async () => {
    disk.free();
    if (!member.isRunning) await member.restart();
    await cluster.waitReady();
    await cluster.waitFullyReplicated();
    // The coordinator learns within a second or two that n3 has free space again.
    await cluster.eventually("n3 accepts replicas", async () => ((await presentAfter(3)) === 3 ? true : undefined));
    await cluster.waitFullyReplicated();
    await assertServed(client, files);
  });
});
