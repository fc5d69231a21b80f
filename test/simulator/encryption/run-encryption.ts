/**
 * A run in which an operator encrypts a store that has a trash and nearly full disks.
 *
 *   plain files ─► backup ─┬─ the job for existing files ─┬─► restore ─► rotation
 *                          ├─ rotation                    │
 *                          ├─ backups                     │   Only some runs have each rotation.
 *                          └─ crashes ────────────────────┘
 */

import { injectFaultsUntil } from "../faults/inject-faults.ts";
import { SeededRandom } from "../runtime/seeded-random.ts";
import { retryUntilDone } from "../scenarios/wait-until.ts";
import type { World } from "../world.ts";
import { Backups } from "./backups.ts";
import { crowdDisks, minFreeBytes } from "./crowded-disks.ts";
import { Erasure } from "./erasure.ts";
import { encryptExisting } from "./existing-files.ts";
import { OperatorKeys } from "./operator-keys.ts";
import { StoredVersions } from "./stored-versions.ts";

const startedWithinMs = 5000;

export async function runEncryption(world: World): Promise<void> {
  const { timeline, plan } = world;
  const random = new SeededRandom(plan.seed, "encryption");
  const keys = new OperatorKeys(world);
  await startNodes(world, random);
  const versions = await StoredVersions.deposit(world);
  const backups = await Backups.begin(world);
  const erasure = new Erasure(world);
  const rotate = async (share: number, withinMs: number) => {
    if (!random.happens(share)) return;
    await timeline.sleep(random.between(0, withinMs));
    erasure.expectWrapsGone(await keys.rotate());
  };
  await retryUntilDone(world, "the store encrypts every new file", () =>
    versions.client.call((service) => service.setStoreSettings({ encryption: "s3" })),
  );
  const enlargeDisks = await crowdDisks(world);

  const job = encryptExisting(world, versions, enlargeDisks).then(() => erasure.expectPlaintextGone(versions));
  const crashes = injectFaultsUntil(world, timeline.nowMs + plan.durationMs);
  await erasure.watchDuring(Promise.all([job, crashes, rotate(0.6, plan.durationMs), backups.takeDuring(job)]));
  // In the other runs, the restore may interrupt the erasing.
  if (random.happens(0.7)) await erasure.awaitEnd(enlargeDisks);
  await versions.verify("VersionsKept");

  // A backup has the wraps of its time.
  erasure.expectWrapsGone([]);
  await backups.restore();
  await versions.verify("WayBack");
  world.coverage.count("encrypted stores restored");
  // The backup may be older than the end of the rotation.
  await keys.finishRotation();
  await erasure.watchDuring(rotate(0.4, 0));
  await erasure.awaitEnd(enlargeDisks);
  await versions.verify("VersionsKept");
}

async function startNodes(world: World, random: SeededRandom): Promise<void> {
  // A slow job spans several eviction passes. No crash outlasts the grace period, because a repair may evict.
  const repair = { maxMiBPerSecond: random.pick([0.5, 1, 64]), graceMs: 600_000 };
  for (const node of world.nodes) {
    const { config } = node;
    node.config = { ...config, repair: { ...config.repair, ...repair }, limits: { ...config.limits, minFreeBytes } };
    node.start();
  }
  await world.timeline.sleep(startedWithinMs);
}
