import assert from "node:assert/strict";
import { test } from "node:test";
import type { BlobId } from "../../../node/base/ids.ts";
import { blockBytes as block, headerBytes } from "../../support/encoded-replica.ts";
import { InProcessCluster, noPreconditions, someBytes } from "../../support/in-process-cluster.ts";
import { examples } from "../../support/long-form.ts";
import { flipReplicaByte, locateBlob } from "../../support/replicas-on-disk.ts";
import { seededRandom } from "../../support/seeded-random.ts";

// DEPOSITO_TEST_FLIPS=1000 flips so many bits; DEPOSITO_TEST_SEED=123 others than these.
const flips = Number(process.env["DEPOSITO_TEST_FLIPS"] ?? examples(16, 60));
const seed = Number(process.env["DEPOSITO_TEST_SEED"] ?? 1);
const hourMs = 3_600_000;

interface File {
  readonly name: string;
  readonly bytes: Buffer;
  readonly blobId: BlobId;
}

/** From nothing to a megabyte, small ones as often as large ones, those at the edges of blocks, and two of many chunks. */
function sizeOf(at: number, random: () => number): number {
  const chosen = [0, 1, block - 1, block, block + 1, 2 * block, 4 * block, 4 * block + 1, 20 << 20, (17 << 20) + 1];
  return chosen[at] ?? Math.floor(2 ** (20 * random()));
}

/** The sum of a counter over all nodes. */
async function total(cluster: InProcessCluster, name: string): Promise<number> {
  const counted = await Promise.all(cluster.nodes.map(async ({ metrics }) => metrics.getSingleMetric(name)?.get()));
  return counted.flatMap((metric) => metric?.values ?? []).reduce((sum, { value }) => sum + value, 0);
}

test(`Flips: of ${flips} single bits, half met by readers, half by the scrub, none is served, all are found and mended`, async () => {
  const random = seededRandom(seed);
  const cluster = await InProcessCluster.start({ nodes: 3, reconciling: true, repair: { maxMiBPerSecond: 4096 } });
  const files: File[] = [];
  for (let at = 0; at < Math.ceil(flips / 2); at += 1) {
    const [name, bytes] = [`f${at}`, someBytes(sizeOf(at, random))];
    const { record } = await cluster.deposit(at % 3, name, bytes, { replicas: 3 });
    files.push({ name, bytes, blobId: record.blob.blobId });
  }
  // Two replicas of each file, the second of them only when the first is whole again: one flip at a time.
  for (const round of [0, 1]) {
    const struck = files.slice(0, Math.floor((flips + round) / 2)).map((file, at) => ({
      ...file,
      at: (at + round + Math.floor(random() * 2)) % 3,
      isRead: random() < 0.5,
    }));
    for (const { blobId, at } of struck) {
      const place = await locateBlob(cluster.node(at).dataDir, blobId);
      flipReplicaByte(place, Math.floor(random() * place.lengthBytes), 1 << Math.floor(random() * 8));
    }
    const before = await total(cluster, "deposito_replicas_replaced_total");
    for (const { name, bytes, at } of struck.filter(({ isRead }) => isRead))
      assert.ok((await cluster.retrieve(at, name)).equals(bytes), `${name} through a door with a damaged replica`);
    await scrubbed(cluster, async () => {
      return (await total(cluster, "deposito_replicas_replaced_total")) === before + struck.length;
    });
  }
  assert.equal(await total(cluster, "deposito_replicas_lost_total"), flips);
  assert.equal(await total(cluster, "deposito_replicas_replaced_total"), flips);
  for (const { name, bytes } of files.filter(({ bytes }) => bytes.length > 0))
    for (const at of [0, 1, 2]) {
      cluster.calls.length = 0;
      assert.ok((await cluster.retrieve(at, name)).equals(bytes), name);
      // Upkeep goes on meanwhile, and makes calls of its own.
      const { id } = cluster.node(at);
      const asked = cluster.calls.filter(({ type, from, to }) => type === "read" && from === id && to !== id);
      assert.deepEqual(asked, [], `${name} is whole on ${id}`);
    }
});

test("Flips: when every replica of a file is damaged, an error says so, and no bad byte is served", async () => {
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

/** Lets days pass, until the scrub has found what it must. */
async function scrubbed(cluster: InProcessCluster, isDone: () => Promise<boolean>): Promise<void> {
  for (let turn = 0; turn % 20 !== 0 || !(await isDone()); turn += 1) {
    cluster.clock.advance(hourMs);
    await new Promise((resolve) => setImmediate(resolve));
  }
}
