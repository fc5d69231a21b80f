import assert from "node:assert/strict";
import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { type Cluster, startCluster } from "../support/cluster.ts";
import { damage, flipBits, levelDbFiles } from "../support/disk-faults.ts";
import { preloading } from "../support/preloads.ts";
import {
  flipReplicaByte,
  locateReplicas,
  replicasIn,
  segmentIndexOf,
  segmentsIn,
} from "../support/replicas-on-disk.ts";
import { seededRandom } from "../support/seeded-random.ts";
import { lostReplicaCount, SmallFiles } from "../support/small-files.ts";

const nodeIds = ["n1", "n2", "n3"] as const;

/** Kills n2, damages its disk and restarts it. It must then serve every file and repair its disk. */
async function damageAndRestart(cluster: Cluster, files: SmallFiles, act: (dataDir: string) => Promise<void> | void) {
  const member = cluster.node("n2");
  await member.kill();
  await act(member.dataDir);
  member.start();
  await cluster.waitReady();
  await files.assertServedBy("n2");
  await files.waitExact(["n2"]);
}

test("Small files: whatever part of a segment is damaged, no wrong bytes are served and every replica is repaired", async (t) => {
  const cluster = await startCluster(t, { environment: preloading("quick-collection") });
  const files = new SmallFiles(cluster, await cluster.registerClient());
  await files.deposit(100);
  await files.removeEvery(5);
  await files.waitExact(nodeIds);
  const again = async () => {
    await files.deposit(30);
    await files.removeEvery(7);
  };

  /**
   * Fills a segment on n2 and returns its path. Its live data exceeds the preallocated zeros, so the node does not
   * compact it in the meantime. Each start opens a new segment. A second one is created because an empty folder would
   * look unmounted.
   */
  const fillSegment = async (): Promise<string> => {
    const depositAfterStart = async (count: number) => {
      await cluster.node("n2").restart();
      await cluster.waitReady();
      await files.deposit(count, 250_000);
      await files.waitExact(["n2"]);
    };
    await depositAfterStart(24);
    await depositAfterStart(7);
    const bytesIn = new Map<string, number>();
    for (const { location } of await locateReplicas(cluster.node("n2").dataDir))
      bytesIn.set(location.path, (bytesIn.get(location.path) ?? 0) + location.lengthBytes);
    return [...bytesIn].toSorted(([, one], [, other]) => other - one)[0]?.[0] ?? assert.fail("n2 has no segment");
  };

  await t.test("a segment is deleted by hand while its node is down", async () => {
    const segment = await fillSegment();
    await damageAndRestart(cluster, files, () => rmSync(segment));
    assert.ok((await lostReplicaCount(cluster, "n2")) > 0, "n2 reports lost replicas");
  });

  await t.test("a segment is deleted by hand while its node is running", async () => {
    rmSync(await fillSegment());
    await files.waitExact(["n2"]);
    await files.assertServedBy("n2");
    assert.ok((await lostReplicaCount(cluster, "n2")) > 0, "n2 reports lost replicas");
  });

  await t.test("the index is deleted: nothing is lost, and removed blobs reappear only briefly", async () => {
    await again();
    await damageAndRestart(cluster, files, (dataDir) => rmSync(segmentIndexOf(dataDir), { recursive: true }));
    assert.equal(await lostReplicaCount(cluster, "n2"), 0);
  });

  await t.test("the index's CURRENT file is deleted: nothing is lost", async () => {
    await again();
    await damageAndRestart(cluster, files, (dataDir) => rmSync(join(segmentIndexOf(dataDir), "CURRENT")));
    assert.equal(await lostReplicaCount(cluster, "n2"), 0);
  });

  await t.test("bits are flipped in the index", async (sub) => {
    await again();
    await damageAndRestart(cluster, files, (dataDir) => {
      const flipped = flipBits(levelDbFiles(segmentIndexOf(dataDir)), 3, seededRandom(1));
      for (const where of flipped) sub.diagnostic(where.slice(dataDir.length));
    });
  });

  await t.test("one bit is flipped in each part of a replica: header, data, checksums", async () => {
    await again();
    await damageAndRestart(cluster, files, async (dataDir) => {
      const replicas = (await replicasIn(dataDir)).filter(({ sizeBytes }) => sizeBytes > 2);
      const parts = [3, 9, 14, 20, 40, 66, 71, 78, 81, 86, 98, 110, 126, 128, -1, -4, -5];
      for (const [at, part] of parts.entries()) {
        const { location } =
          replicas[Math.floor((at * replicas.length) / parts.length)] ?? assert.fail("too few replicas");
        flipReplicaByte(location, part < 0 ? location.lengthBytes + part : part, 1 << (at % 8));
      }
    });
    assert.ok((await lostReplicaCount(cluster, "n2")) > 0);
  });

  await t.test("one bit is flipped in the first kilobyte of each segment, at a different offset in each", async () => {
    await again();
    const offsets = [0, 520, 9, 30, 42, 540, 20, 1000];
    await damageAndRestart(cluster, files, async (dataDir) => {
      for (const [at, path] of (await segmentsIn(dataDir)).entries())
        damage(path, offsets[at % offsets.length] ?? 0, 4);
    });
  });

  await t.test("the whole first kilobyte of a segment is damaged", async () => {
    await again();
    await damageAndRestart(cluster, files, async (dataDir) => {
      const paths = await segmentsIn(dataDir);
      const path = paths[Math.floor(paths.length / 2)] ?? assert.fail("n2 has no segment");
      for (let at = 0; at < 1024; at += 7) damage(path, at);
      assert.ok(existsSync(path));
    });
  });

  for (const node of nodeIds) await files.assertServedBy(node);
  await files.waitExact(nodeIds);
});
