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

/** Kills n2, damages its disk, and starts it again: it must serve everything, and its disk become as it should be. */
async function strike(cluster: Cluster, files: SmallFiles, act: (dataDir: string) => Promise<void> | void) {
  const member = cluster.node("n2");
  await member.kill();
  await act(member.dataDir);
  member.start();
  await cluster.waitReady();
  await files.assertServedBy("n2");
  await files.waitExact(["n2"]);
}

test("Small files: whatever is damaged of the files that they share, none is served wrongly, and all are made anew", async (t) => {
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
   * A shared file of n2 that the node does not give back by itself meanwhile: more of it is needed than the zeros
   * that are written ahead. Each start begins a new one; another lies beside it, as an empty folder would be one that is not mounted.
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
    return [...bytesIn].toSorted(([, one], [, other]) => other - one)[0]?.[0] ?? assert.fail("there is none");
  };

  await t.test("a file that they share was removed by hand while its node was down", async () => {
    const segment = await fillSegment();
    await strike(cluster, files, () => rmSync(segment));
    assert.ok((await lostReplicaCount(cluster, "n2")) > 0, "it had lost some");
  });

  await t.test("a file that they share is removed by hand while its node runs", async () => {
    rmSync(await fillSegment());
    await files.waitExact(["n2"]);
    await files.assertServedBy("n2");
    assert.ok((await lostReplicaCount(cluster, "n2")) > 0, "it has lost some");
  });

  await t.test("the index was removed: nothing is lost, and nothing comes back for long", async () => {
    await again();
    await strike(cluster, files, (dataDir) => rmSync(segmentIndexOf(dataDir), { recursive: true }));
    assert.equal(await lostReplicaCount(cluster, "n2"), 0);
  });

  await t.test("CURRENT of the index was removed: nothing is lost", async () => {
    await again();
    await strike(cluster, files, (dataDir) => rmSync(join(segmentIndexOf(dataDir), "CURRENT")));
    assert.equal(await lostReplicaCount(cluster, "n2"), 0);
  });

  await t.test("bits of the index flipped", async (sub) => {
    await again();
    await strike(cluster, files, (dataDir) => {
      const flipped = flipBits(levelDbFiles(segmentIndexOf(dataDir)), 3, seededRandom(1));
      for (const where of flipped) sub.diagnostic(where.slice(dataDir.length));
    });
  });

  await t.test("one bit in every part of a replica: header, bytes, checksums", async () => {
    await again();
    await strike(cluster, files, async (dataDir) => {
      const replicas = (await replicasIn(dataDir)).filter(({ sizeBytes }) => sizeBytes > 2);
      const parts = [3, 9, 14, 20, 40, 66, 71, 78, 81, 86, 98, 110, 126, 128, -1, -4, -5];
      for (const [at, part] of parts.entries()) {
        const { location } = replicas[Math.floor((at * replicas.length) / parts.length)] ?? assert.fail("too few");
        flipReplicaByte(location, part < 0 ? location.lengthBytes + part : part, 1 << (at % 8));
      }
    });
    assert.ok((await lostReplicaCount(cluster, "n2")) > 0);
  });

  await t.test("a bit in the first kilobyte of each shared file, of each in another place", async () => {
    await again();
    const places = [0, 520, 9, 30, 42, 540, 20, 1000];
    await strike(cluster, files, async (dataDir) => {
      for (const [at, path] of (await segmentsIn(dataDir)).entries()) damage(path, places[at % places.length] ?? 0, 4);
    });
  });

  await t.test("everything that such a file begins with", async () => {
    await again();
    await strike(cluster, files, async (dataDir) => {
      const paths = await segmentsIn(dataDir);
      const path = paths[Math.floor(paths.length / 2)] ?? assert.fail("there is none");
      for (let at = 0; at < 1024; at += 7) damage(path, at);
      assert.ok(existsSync(path));
    });
  });

  for (const node of nodeIds) await files.assertServedBy(node);
  await files.waitExact(nodeIds);
});
