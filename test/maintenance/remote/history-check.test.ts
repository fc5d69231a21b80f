/** What `remote verify` and the scrub find in the blobs that only backups need. */

import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { readObject } from "../../../node/catalog/remotes/read-remotes.ts";
import { plainSize, sealedSize } from "../../../node/remote/format/sealed-blob.ts";
import type { VerifiedPage } from "../../../node/service/remotes/types.ts";
import { offsite, partBytes, signal, startWithRemote } from "./support/remote-cluster.ts";

async function start(t: TestContext, options: Parameters<typeof startWithRemote>[1] = {}) {
  const far = await startWithRemote(t, { nodes: 1, ...options, settings: { keepBackups: 50, ...options.settings } });
  const { cluster, store, service } = far;
  const point = async (name = offsite.name) => {
    await far.untilUploaded();
    return (await service.remotes.backUp(name, signal)).id;
  };
  const placeOf = async (name: string) => (await cluster.record(0, name)).remote?.location ?? assert.fail(name);
  return {
    ...far,
    point,
    placeOf,
    marks: () => far.record()?.backups.map(({ hasDamage }) => hasDamage === true),
    /** A second call undoes the first. */
    flip: ({ objectId, offset }: Awaited<ReturnType<typeof placeOf>>, at = 0) => {
      const bytes = Buffer.from(store.objects.get(`data/${objectId}`) ?? assert.fail());
      bytes.writeUInt8(bytes.readUInt8(offset + at) ^ 1, offset + at);
      store.objects.set(`data/${objectId}`, bytes);
    },
    verify: async () => {
      const pages: VerifiedPage[] = [];
      do
        pages.push(await cluster.advanceUntilSettled(service.remotes.verify(offsite.name, pages.at(-1)?.next, signal)));
      while (pages.at(-1)?.next !== undefined);
      const sum = (of: (page: VerifiedPage) => number) => pages.reduce((total, page) => total + of(page), 0);
      return {
        damaged: sum((page) => page.damagedFiles + page.damagedBackups),
        historyFiles: sum((page) => page.historyFiles),
        losses: pages.flatMap(({ losses }) =>
          losses.map(({ name, backups }) => [name, ...backups.map(({ id }) => id)]),
        ),
        skipped: [...new Set(pages.flatMap((page) => page.skippedRemotes))],
      };
    },
  };
}

test("History check: a blob's size follows from its sealed size", () => {
  for (const size of [0, 1, 65_535, 65_536, 65_537, 1 << 20, 5e12]) assert.equal(plainSize(sealedSize(size)), size);
});

test("History check: damage in a pack costs only the points that have the file, until it is intact again", async (t) => {
  const far = await start(t);
  for (const name of ["never", "early", "late"]) await far.put(`far/${name}`, 100);
  await far.put("far/live", 5000);
  await far.untilUploaded();
  const [never, early] = [await far.placeOf("far/never"), await far.placeOf("far/early")];
  assert.equal(early.objectId, (await far.placeOf("far/live")).objectId);
  await far.remove("far/never");
  const first = await far.point();
  await far.remove("far/early");
  await far.point();
  await far.remove("far/late");
  await far.point();

  far.flip(never);
  assert.deepEqual(await far.verify(), { damaged: 0, historyFiles: 2, losses: [], skipped: [] });
  far.flip(early);
  assert.partialDeepStrictEqual(await far.verify(), { damaged: 1, losses: [["far/early", first]] });
  assert.deepEqual(far.marks(), [true, false, false]);
  const { damagedAt } = far.record() ?? assert.fail();
  assert.deepEqual([(await far.verify()).damaged, far.record()?.damagedAt], [1, damagedAt]);
  far.flip(early);
  assert.deepEqual([(await far.verify()).damaged, far.marks()], [0, [false, false, false]]);
});

test("History check: it reads a replaced large file to its end, in pages", async (t) => {
  const far = await start(t, { remoteTuning: { verifyPageMs: 0 } });
  await far.put("far/dump", 20 * partBytes);
  const points = [await far.point(), await far.point()];
  const place = await far.placeOf("far/dump");
  await far.put("far/dump", 10);
  await far.point();
  far.flip(place, 19 * partBytes);

  assert.deepEqual(await far.verify(), {
    damaged: 2,
    historyFiles: 1,
    losses: [["far/dump", ...points]],
    skipped: [],
  });

  const { damagedAt } = far.record() ?? assert.fail();
  await far.verify();
  assert.deepEqual([far.marks(), far.record()?.damagedAt], [[true, true, false], damagedAt]);
});

test("History check: a file that is uploaded again during the check counts once", async (t) => {
  const far = await start(t, { remoteTuning: { verifyPageMs: 0 } });
  const names = Array.from({ length: 8 }, (_, n) => `far/${n}`);
  for (const name of names) await far.put(name, 10).then(far.untilUploaded);
  await far.point();
  for (const name of names) far.flip(await far.placeOf(name));

  const pages: VerifiedPage[] = [];
  do {
    pages.push(await far.service.remotes.verify(offsite.name, pages.at(-1)?.next, signal));
    await far.untilUploaded();
  } while (pages.at(-1)?.next !== undefined);

  const total = (field: "files" | "historyFiles") => pages.reduce((sum, page) => sum + page[field], 0);
  assert.deepEqual([total("files"), total("historyFiles"), (await far.verify()).historyFiles], [8, 0, 0]);
});

test("History check: its requests grow with the objects and the points, and not with their product", async (t) => {
  const far = await start(t, { remoteTuning: { verifyPageMs: 0 } });
  const count = 12;
  for (let n = 0; n < count; n++) await far.put(`far/${n}`, 10).then(far.untilUploaded);
  for (let n = 0; n < count; n++) await far.point();
  for (let n = 0; n < count; n++) await far.remove(`far/${n}`);
  far.store.calls.length = 0;

  assert.equal((await far.verify()).historyFiles, count);

  // Each cover is checked, and only the oldest one is asked for the blobs.
  const covers = far.store.calls.filter(({ method, key }) => method === "get" && key.startsWith("backups/"));
  assert.equal(covers.length, count + 1);
});

test("History check: it follows the backups on another remote, and passes with a note while that one is away", async (t) => {
  const far = await start(t);
  await far.service.remotes.add({ ...offsite, name: "other", bucket: "other", settings: { backupEveryMs: 0 } });
  await far.put("far/a", 10);
  const id = await far.point("other");
  far.flip(await far.placeOf("far/a"));
  await far.remove("far/a");

  assert.partialDeepStrictEqual(await far.verify(), { damaged: 1, losses: [["far/a", id]] });
  far.cluster.remote.faults.set("down", 1);
  assert.deepEqual(await far.verify(), { damaged: 0, historyFiles: 0, losses: [], skipped: ["other"] });
});

test("History check: the scrub finds damage in a deleted file, and reads nothing without a budget", async (t) => {
  const far = await start(t, {
    settings: { scrubBytesPerDay: 0 },
    remoteTuning: { minScrubAgeMs: 5000, probeEveryMs: 1000 },
  });
  await far.put("far/a", 10);
  await far.point();
  const place = await far.placeOf("far/a");
  await far.remove("far/a");
  far.flip(place);
  far.store.calls.length = 0;
  await far.pass(20_000);
  assert.deepEqual(
    far.store.calls.filter(({ method, key }) => method === "get" && /^(data|backups)\//.test(key)),
    [],
  );

  await far.service.remotes.set(offsite.name, { settings: { scrubBytesPerDay: 1e12 } });

  await far.cluster.until(() => far.marks()?.[0] === true, "the point is marked");
  assert.ok(readObject(far.replication.catalog, far.id, place.objectId)?.verifiedAt);
});
