import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoError, hasCode } from "../../../node/base/errors.ts";
import type { BlobStore } from "../../../node/storage/types.ts";
import { seeded } from "../../raft/support/fixtures.ts";
import { examples } from "../../support/long-form.ts";
import { recordingLogger } from "../../support/recording-logger.ts";
import { AckHistory } from "./ack-history.ts";
import { AutoAdvancingClock } from "./auto-advancing-clock.ts";
import { checkDamageReported, type DamagedStore } from "./check-damage-reported.ts";
import { openAll, runDiskWorkload } from "./disk-workload.ts";
import { SimulatedDisk } from "./simulated-disk.ts";

const seeds = examples(5, 60);

/** Runs the workload on a new disk for a while, then kills the process. */
async function createUsedDisk(seed: number, beforeKill: (disk: SimulatedDisk) => void) {
  const random = seeded(seed);
  const clock = new AutoAdvancingClock();
  const disk = new SimulatedDisk({ clock, random, walBytes: 4000 + random() * 60_000 });
  const history = new AckHistory();
  const opened = Promise.withResolvers<void>();
  const ended = Promise.withResolvers<void>();
  const working = runDiskWorkload({ disk: disk.boot(), random, history, onOpen: () => opened.resolve() });
  await Promise.race([opened.promise, working]);
  clock.after(50 + random() * 150, () => {
    beforeKill(disk);
    clock.after(random() * 5, () => ended.resolve());
  });
  await Promise.race([ended.promise, working.then(() => ended.promise)]);
  disk.crash("kill");
  return { disk, history, random };
}

/** Treats unreadable blobs as damaged, because a flipped bit is the only possible cause on these disks. */
function unreadableAsDamaged(blobs: BlobStore): BlobStore {
  const open: BlobStore["open"] = async (blobId) => {
    try {
      return await blobs.open(blobId);
    } catch (error) {
      throw hasCode(error, "storage-unreadable") ? new DepositoError("blob-damaged", error.message) : error;
    }
  };
  const list: BlobStore["list"] = (after, limit) => blobs.list(after, limit);
  return Object.assign(Object.create(blobs) as BlobStore, { open, list });
}

const kinds = [/\/hard-state$/, /\/log-\d+$/, /\/catalog-\d+$/, /\/blobs\//, /\/segments\//, /\/segment-index$/];

/** Flips one random bit, choosing each kind of file equally often. Returns the path. */
function flipSomething(disk: SimulatedDisk, random: () => number): string {
  for (;;) {
    const kind = kinds[Math.floor(random() * kinds.length)];
    const contents = disk.contents().filter(({ path }) => kind?.test(path));
    const chosen = contents[Math.floor(random() * contents.length)];
    if (chosen === undefined) continue;
    const position = Math.floor(random() * chosen.flipPositions);
    if (disk.flip(chosen.path, position, Math.floor(random() * 1000))) return chosen.path;
  }
}

test("simulated disk: after a bit flip at rest, corrupt data is never returned and any loss is reported", async (t) => {
  const damageCounts = new Map<DamagedStore | "nothing", number>();
  for (let seed = 1; seed <= seeds; seed += 1) {
    const { disk, history, random } = await createUsedDisk(seed, () => undefined);
    const flipped = flipSomething(disk, random);
    try {
      const { logger, messages } = recordingLogger("warn");
      const { stores, blobs } = await openAll(disk.boot(), logger);
      const saysSkipped = messages.some((line) => line.includes("part of a segment is unreadable"));
      const isIndexDamaged = flipped.endsWith("/segment-index");
      const found = await checkDamageReported(history, stores, unreadableAsDamaged(blobs), {
        saysSkipped,
        isIndexDamaged,
      });
      for (const kind of found.size === 0 ? (["nothing"] as const) : found)
        damageCounts.set(kind, (damageCounts.get(kind) ?? 0) + 1);
    } catch (error) {
      throw new Error(`seed ${seed}, ${flipped}`, { cause: error });
    }
    disk.crash("kill");
  }
  t.diagnostic(JSON.stringify(Object.fromEntries(damageCounts)));
  const outcomes = [...damageCounts.keys()];
  assert.ok(!outcomes.includes("log") && !outcomes.includes("hard-state"), "a spare did not repair the damage");
  assert.ok(outcomes.length >= examples(2, 3), outcomes.join());
});

test("simulated disk: rows and blobs that are corrupted while the stores are open are never returned", async (t) => {
  const damageCounts = new Map<DamagedStore | "nothing", number>();
  for (let seed = 1; seed <= seeds; seed += 1) {
    const { disk, history, random } = await createUsedDisk(seed, () => undefined);
    const { stores, blobs } = await openAll(disk.boot());
    const flipped = Array.from({ length: 3 }, () => flipSomething(disk, random));
    const isIndexDamaged = flipped.some((path) => path.endsWith("/segment-index"));
    const checked = checkDamageReported(history, stores, unreadableAsDamaged(blobs), { isIndexDamaged });
    const found = await checked.catch((error: unknown) => {
      throw new Error(`seed ${seed}, ${flipped.join()}`, { cause: error });
    });
    for (const kind of found.size === 0 ? (["nothing"] as const) : found)
      damageCounts.set(kind, (damageCounts.get(kind) ?? 0) + 1);
    disk.crash("kill");
  }
  t.diagnostic(JSON.stringify(Object.fromEntries(damageCounts)));
  assert.ok(damageCounts.size >= examples(2, 4), JSON.stringify([...damageCounts]));
});

test("simulated disk: a misdirected write of a hard-state slot loses no vote and no acknowledgement", async (t) => {
  let misdirected = 0;
  let lostAckStarts = 0;
  const hasEnoughCases = () => lostAckStarts > seeds / 6 && misdirected > seeds / 2;
  // In about half of the seeds, the hard state is not written before the kill. So a few seeds may have no case at all.
  for (let seed = 1; seed <= 2 * seeds || (!hasEnoughCases() && seed <= 50); seed += 1) {
    const { disk, history } = await createUsedDisk(seed, (running) => running.misdirectNextWrite("/hard-state"));
    misdirected += disk.events.countOf("write-misdirected");
    const { stores, blobs } = await openAll(disk.boot());
    for (const kind of await checkDamageReported(history, stores, blobs))
      assert.equal(kind, "hard-state", `seed ${seed}`);
    if (stores.log.recovered.lostAcks) lostAckStarts += 1;
    disk.crash("kill");
  }
  t.diagnostic(`${lostAckStarts} of ${misdirected} were detected at the next start`);
  assert.ok(hasEnoughCases(), `${lostAckStarts} of ${misdirected}`);
});
