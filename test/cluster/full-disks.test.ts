import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { test } from "node:test";
import { inParallel } from "../../node/storage/blobs/in-parallel.ts";
import type { ApiClient } from "../support/api-client.ts";
import { startCluster } from "../support/cluster.ts";
import { openSmallDisk, whyNoSmallDisk } from "../support/small-disk.ts";

const nodeIds = ["n1", "n2", "n3"] as const;
const diskMiB = 96;
const minFreeBytes = 48 << 20;
/** Most of these sizes are stored in segments; the rest get a file each. */
const sizes = [200_000, 120_000, 250_000, 400_000];
const concurrency = 8;

/** Deposits through every node until a deposit is refused. Returns the acknowledged files. */
async function depositUntilFull(client: ApiClient, prefix: string): Promise<ReadonlyMap<string, Buffer>> {
  const acknowledged = new Map<string, Buffer>();
  let count = 0;
  let isFull = false;
  const deposit = async () => {
    while (!isFull) {
      const [name, bytes] = [`${prefix}/${count}`, randomBytes(sizes[count % sizes.length] ?? 0)];
      const coordinator = nodeIds[count++ % nodeIds.length] ?? "n1";
      const { status, slug } = await client.deposit(coordinator, name, bytes, { replicas: 3 });
      if (status === 201) acknowledged.set(name, bytes);
      else {
        assert.equal(`${status} ${slug}`, "507 not-enough-space");
        isFull = true;
      }
    }
  };
  await Promise.all(Array.from({ length: concurrency }, deposit));
  return acknowledged;
}

test("Full disks: only deposits are refused, and removing a third of the files frees their space", {
  skip: await whyNoSmallDisk(),
}, async (t) => {
  const disks = new Map<string, Awaited<ReturnType<typeof openSmallDisk>>>();
  for (const id of nodeIds) disks.set(id, await openSmallDisk(diskMiB));
  const cluster = await startCluster(t, {
    mapNodes: (nodes) => nodes.map((node) => ({ ...node, dataDir: disks.get(node.id)?.path ?? node.dataDir })),
    config: { limits: { maxFileBytes: 1 << 30, uploadIdleMs: 10_000, minFreeBytes } },
  });
  t.after(() => Promise.all([...disks.values()].map((disk) => disk.close())));
  const client = await cluster.registerClient();
  const files = new Map(await depositUntilFull(client, "first"));
  const first = files.size;
  assert.ok(first > 50, `only ${first} files fit on the disk`);
  // Two thirds of the files in each segment remain, so more than half of it is still live.
  const removed = [...files.keys()].filter((_, at) => at % 3 === 1);
  await inParallel(removed, concurrency, async (name) => {
    assert.equal((await client.remove("n1", name)).status, 204);
    files.delete(name);
  });
  const again = new Map<string, Buffer>();
  await cluster.eventually("most of the removed files' space can be reused", async () => {
    for (const [name, bytes] of await depositUntilFull(client, `again/${again.size}`)) again.set(name, bytes);
    return again.size >= 0.7 * removed.length ? true : undefined;
  });
  for (const [name, bytes] of again) files.set(name, bytes);
  await inParallel([...files], concurrency, async ([name, bytes]) => {
    const reply = await client.retrieve(nodeIds[bytes[0] === undefined ? 0 : bytes[0] % 3] ?? "n1", name);
    assert.equal(reply.status, 200, `${name}: ${reply.slug}`);
    assert.ok(reply.bytes.equals(bytes), name);
  });
});
