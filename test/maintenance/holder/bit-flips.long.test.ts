import assert from "node:assert/strict";
import { test } from "node:test";
import type { BlobId } from "../../../node/base/ids.ts";
import { blockBytes as block, headerBytes } from "../../support/encoded-replica.ts";
import { InProcessCluster, noPreconditions, someBytes } from "../../support/in-process-cluster.ts";
import { examples } from "../../support/long-form.ts";
import { flipReplicaByte, locateBlob } from "../../support/replicas-on-disk.ts";
import { seededRandom } from "../../support/seeded-random.ts";
import { testSeed } from "../../support/test-seed.ts";

// DEPOSITO_TEST_FLIPS=1000 sets the number of flipped bits; DEPOSITO_TEST_SEED=123 picks different ones.
const flips = Number(process.env["DEPOSITO_TEST_FLIPS"] ?? examples(8, 60));
const hourMs = 3_600_000;

interface File {
  readonly name: string;
  readonly bytes: Buffer;
  readonly blobId: BlobId;
}

/** File sizes: first those at block boundaries and two of many chunks, then log-uniform ones of up to 1 MiB. */
function sizeOf(at: number, random: () => number): number {
  const chosen = [0, 1, block - 1, block, block + 1, 2 * block, 4 * block, 4 * block + 1, 20 << 20, (17 << 20) + 1];
  return chosen[at] ?? Math.floor(2 ** (20 * random()));
}

/** The sum of a counter over all nodes. */
async function total(cluster: InProcessCluster, name: string): Promise<number> {
  const counted = await Promise.all(cluster.nodes.map(async ({ metrics }) => metrics.getSingleMetric(name)?.get()));
  return counted.flatMap((metric) => metric?.values ?? []).reduce((sum, { value }) => sum + value, 0);
}

test(`Bit flips: ${flips} flips, half hit by readers and half by the scrub, are all found and repaired, and none is served`, async () => {
  const random = seededRandom(testSeed);
  const cluster = await InProcessCluster.start({ nodes: 3, reconciling: true, repair: { maxMiBPerSecond: 4096 } });
  const files: File[] = [];
  for (let at = 0; at < Math.ceil(flips / 2); at += 1) {
    const [name, bytes] = [`f${at}`, someBytes(sizeOf(at, random))];
    const { record } = await cluster.deposit(at % 3, name, bytes, { replicas: 3 });
    files.push({ name, bytes, blobId: record.blob.blobId });
  }
  // Damage two replicas of each file, one at a time: the second only after the first is repaired.
  for (const round of [0, 1]) {
    const damaged = files.slice(0, Math.floor((flips + round) / 2)).map((file, at) => ({
      ...file,
      at: (at + round + Math.floor(random() * 2)) % 3,
      isRead: random() < 0.5,
    }));
    for (const { blobId, at } of damaged) {
      const location = await locateBlob(cluster.node(at).dataDir, blobId);
      flipReplicaByte(location, Math.floor(random() * location.lengthBytes), 1 << Math.floor(random() * 8));
    }
    const before = await total(cluster, "deposito_replicas_replaced_total");
    for (const { name, bytes, at } of damaged.filter(({ isRead }) => isRead))
      assert.ok(
        (await cluster.retrieve(at, name)).equals(bytes),
        `${name} through a coordinator with a damaged replica`,
      );
    await scrubbed(cluster, async () => {
      return (await total(cluster, "deposito_replicas_replaced_total")) === before + damaged.length;
    });
  }
  assert.equal(await total(cluster, "deposito_replicas_lost_total"), flips);
  assert.equal(await total(cluster, "deposito_replicas_replaced_total"), flips);
  for (const { name, bytes } of files.filter(({ bytes }) => bytes.length > 0))
    for (const at of [0, 1, 2]) {
      cluster.calls.length = 0;
      assert.ok((await cluster.retrieve(at, name)).equals(bytes), name);
      // Maintenance keeps running, and makes calls of its own.
      const { id } = cluster.node(at);
      const remoteReads = cluster.calls.filter(({ type, from, to }) => type === "read" && from === id && to !== id);
      assert.deepEqual(remoteReads, [], `${name} is intact on ${id}`);
    }
});

test("Bit flips: if every replica of a file is damaged, the error says so and no corrupt byte is served", async () => {
  const cluster = await InProcessCluster.start({ nodes: 3, reconciling: true });
  for (const [name, sizeBytes] of [
    ["small", 1000],
    ["large", 5 * block],
  ] as const) {
    const bytes = someBytes(sizeBytes);
    const { record } = await cluster.deposit(0, name, bytes, { replicas: 3 });
    for (const { dataDir } of cluster.nodes)
      flipReplicaByte(await locateBlob(dataDir, record.blob.blobId), headerBytes + sizeBytes - 1);
    for (const at of [0, 1, 2, 0]) {
      await assert.rejects(cluster.retrieve(at, name), {
        code: "file-lost",
        message: /^every replica is damaged or gone \(.*n\d: damaged\): deposit the file again$/,
      });
      cluster.clock.advance(1000);
    }
    assert.equal((await cluster.deposit(1, name, bytes, { preconditions: noPreconditions })).outcome, "replaced");
    assert.ok((await cluster.retrieve(2, name)).equals(bytes));
  }
});

/** Advances the clock hour by hour until the scrub has found the damage. */
async function scrubbed(cluster: InProcessCluster, isDone: () => Promise<boolean>): Promise<void> {
  for (let tick = 0; tick % 20 !== 0 || !(await isDone()); tick += 1) {
    cluster.clock.advance(hourMs);
    await cluster.settle();
  }
}
