import assert from "node:assert/strict";
import { test } from "node:test";
import { logIndex } from "../../../node/base/ids.ts";
import type { RemoteRecord } from "../../../node/catalog/model/remote-types.ts";
import { keptBackups, supersededBackups } from "../../../node/maintenance/remote-backup/retention.ts";

const hourMs = 3_600_000;
const dayMs = 24 * hourMs;

/** Makes a backup at each time, thins after each, and returns the times that stay. */
function thinned(times: readonly number[], fields: Partial<RemoteRecord>, kindAt = (_at: number) => ({})) {
  let record = { isBackup: true, settings: { keepBackups: 3 }, backups: [], ...fields } as RemoteRecord;
  for (const [position, at] of times.entries()) {
    const summary = { isPoint: true, files: 1, missingFiles: 0, keyNames: [], ...kindAt(at) };
    const backups = [...record.backups, { id: `${at}`, index: logIndex(position + 1), at, sizeBytes: 1, summary }];
    const superseded = supersededBackups({ ...record, backups }, at);
    record = { ...record, backups: backups.filter((backup) => !superseded.includes(backup)) };
  }
  return record.backups.map(({ at }) => at);
}

const every = (stepMs: number, count: number, startMs = 1) =>
  Array.from({ length: count }, (_, n) => startMs + n * stepMs);
const month = { historyMs: 30 * dayMs };

test("Retention: after 40 days, the state at each of 24 hours and 30 midnights is kept, and little else", () => {
  const times = every(hourMs / 4, 40 * 96);

  const kept = thinned(times, month);

  for (const boundary of [...every(hourMs, 24, 39 * dayMs), ...every(dayMs, 30, 10 * dayMs)])
    assert.ok(kept.includes(times.findLast((at) => at < boundary) ?? -1), `the point before ${boundary}`);
  assert.ok(kept.length <= 25 + 31 + 3 && Number(kept[0]) > 8 * dayMs, String(kept));
});

test("Retention: no number of backups pushes out the first point or yesterday's", () => {
  assert.deepEqual(thinned([1, 2, 3, ...every(1, 500, dayMs)], month).slice(0, -3), [1, 3]);
});

test("Retention: the state of a quiet year stays for the period after its first change", () => {
  assert.equal(thinned([1, ...every(dayMs, 30, 365 * dayMs)], month)[0], 1);
  assert.notEqual(thinned([1, ...every(dayMs, 34, 365 * dayMs)], month)[0], 1);
});

test("Retention: a clock that is set back takes no point", () => {
  const before = every(dayMs, 5, 100 * dayMs);
  assert.deepEqual(thinned([...before, ...every(1, 4), ...every(1, 4, 105 * dayMs)], month).slice(0, 5), before);
});

test("Retention: partial backups push out the newest point only on cold storage without a history", () => {
  const kept = (fields: Partial<RemoteRecord>) => thinned(every(1, 6), fields, (at) => ({ isPoint: at <= 2 }));
  assert.deepEqual(
    [kept({}), kept({ isBackup: undefined })],
    [
      [2, 4, 5, 6],
      [4, 5, 6],
    ],
  );
});

test("Retention: a clock that is a year ahead for some hours takes no day", () => {
  const before = every(dayMs, 5, 100 * dayMs);
  assert.deepEqual(thinned([...before, ...every(hourMs, 5, 465 * dayMs)], month).slice(0, 5), before);
});

test("Retention: a day without a point keeps its last partial backup, also after the next point", () => {
  const times = every(dayMs, 8);
  assert.deepEqual(
    thinned(times, month, (at) => ({ isPoint: at < dayMs || at > 6 * dayMs })),
    times,
  );
});

test("Retention: a point that left out a blob does not replace the day's last whole one", () => {
  const kept = thinned([1, 2, 3, 4, ...every(1, 4, dayMs)], month, (at) => (at === 4 ? { hasGaps: true } : {}));
  assert.deepEqual(kept.slice(0, -3), [1, 3, 4]);
});

const pointAt = (at: number, fields = {}) => ({
  id: `${at}`,
  index: at,
  at,
  sizeBytes: 1,
  summary: { isPoint: true, files: 1 },
  ...fields,
});
const backupWith = (backups: readonly object[], fields = {}) =>
  ({ isBackup: true, settings: { keepBackups: 1 }, backups, ...fields }) as RemoteRecord;

test("Retention: without a history too, the newest point stays while it is unreadable", () => {
  const record = backupWith([pointAt(1, { sizeBytes: undefined }), pointAt(2, { summary: { isPoint: false } })]);
  assert.deepEqual(supersededBackups(record, 3), []);
});

test("Retention: on an idle server too, each backup is either kept or superseded", () => {
  const record = backupWith(
    every(dayMs, 40).map((at) => pointAt(at)),
    month,
  );
  assert.deepEqual([...supersededBackups(record, 50 * dayMs), ...keptBackups(record, 50 * dayMs)], record.backups);
});
