import assert from "node:assert/strict";
import { test } from "node:test";
import { logIndex } from "../../../node/base/ids.ts";
import type { RemoteRecord } from "../../../node/catalog/model/remote-types.ts";
import { keptBackups, reasonsToKeep, supersededBackups } from "../../../node/maintenance/remote-backup/retention.ts";

const hourMs = 3_600_000;
const dayMs = 24 * hourMs;

/**
 * Makes a backup at each time, thins after each, and returns the times that stay. `ranMs` says for how long the server
 * has run between two times. Without a result, as below level 10, nothing records that.
 */
function thinned(
  times: readonly number[],
  fields: Partial<RemoteRecord>,
  kindAt = (_at: number) => ({}),
  ranMs = (from: number, to: number): number | undefined => Math.max(0, to - from),
) {
  let record = { isBackup: true, settings: { keepBackups: 3 }, backups: [], ...fields } as RemoteRecord;
  for (const [position, at] of times.entries()) {
    const summary = { isPoint: true, files: 1, missingFiles: 0, keyNames: [], ...kindAt(at) };
    const ran = ranMs(times[position - 1] ?? at, at);
    const agedMs = ran === undefined ? undefined : (record.agedMs ?? 0) + 2 * ran;
    const made = { id: `${at}`, index: logIndex(position + 1), at, sizeBytes: 1, summary, agedMs };
    const backups = [...record.backups, made];
    const superseded = supersededBackups({ ...record, backups, agedMs }, at);
    record = { ...record, agedMs, backups: backups.filter((backup) => !superseded.includes(backup)) };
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

const fiveDays = every(dayMs, 5, 100 * dayMs);
const skipsLongGaps = (from: number, to: number) => (to - from > dayMs ? 0 : to - from);
for (const [title, later, ranMs] of [
  ["a clock that is a year ahead for two weeks", every(hourMs, 12 * 24, 465 * dayMs), skipsLongGaps],
  ["an outage of 40 days", every(hourMs, 48, 145 * dayMs), skipsLongGaps],
  ["a clock that gains a day with each backup", every(dayMs, 100, 105 * dayMs), () => hourMs / 4],
  ["a clock that is a year ahead for a night below level 10", every(hourMs, 12, 465 * dayMs), () => undefined],
] as const)
  test(`Retention: ${title} takes no day`, () => {
    assert.deepEqual(thinned([...fiveDays, ...later], month, undefined, ranMs).slice(0, 5), fiveDays);
  });

for (const [title, hoursOn, days] of [
  ["always on", 24, 32],
  ["on for half of each day", 12, 32],
  ["on for six hours a day", 6, 61],
  ["below level 10", undefined, 32],
] as const)
  test(`Retention: a server that is ${title} keeps ${days} daily points for a period of 30 days`, () => {
    const ranMs = () => hoursOn && hoursOn * hourMs;
    assert.equal(thinned(every(dayMs, 100), month, undefined, ranMs).length, days);
  });

test("Retention: a server that hardly runs does not fill its list of backups", () => {
  const backups = every(dayMs, 1000).map((at) => pointAt(at, { agedMs: 0 }));
  assert.ok(keptBackups(backupWith(backups, month), 1000 * dayMs).length < 900);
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

test("Retention: while points leave out a blob, the last whole one outlasts the period", () => {
  const kept = thinned([1, 2, ...every(dayMs, 60, dayMs)], month, (at) => (at > 2 ? { hasGaps: true } : {}));
  assert.equal(kept[0], 2);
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

test("Retention: the last point without gaps is not called the newest", () => {
  const record = backupWith([pointAt(1), pointAt(2, { summary: { isPoint: true, hasGaps: true } })]);
  const reasons = reasonsToKeep(record, 3);
  assert.deepEqual(
    record.backups.map((backup) => reasons.get(backup)),
    [["before-gaps"], ["recent", "newest-point"]],
  );
});

test("Retention: on an idle server too, each backup is either kept or superseded", () => {
  const record = backupWith(
    every(dayMs, 40).map((at) => pointAt(at)),
    month,
  );
  assert.deepEqual([...supersededBackups(record, 50 * dayMs), ...keptBackups(record, 50 * dayMs)], record.backups);
});

test("Retention: each backup has all its reasons", () => {
  const nowMs = 10 * dayMs + 3 * hourMs;
  const read = (agoMs: number) => ({ lastRead: { at: nowMs - agoMs, agedMs: 2 * (nowMs - agoMs) } });
  const table = [
    [dayMs, {}, ["first"]],
    [dayMs + 1, read(23 * hourMs), ["read"]],
    [dayMs + 2, read(26 * hourMs), undefined],
    [dayMs + 3, {}, ["day"]],
    [8 * dayMs, {}, ["hour", "day"]],
    [10 * dayMs, {}, ["hour"]],
    [10 * dayMs + hourMs, {}, undefined],
    [10 * dayMs + hourMs + 1, {}, ["recent", "newest-point", "hour", "day"]],
    [10 * dayMs + hourMs + 2, { summary: { isPoint: false } }, ["recent"]],
    [10 * dayMs + hourMs + 3, { summary: undefined, sizeBytes: undefined }, ["recent"]],
  ] as const;
  const backups = table.map(([at, fields]) => pointAt(at, { agedMs: 2 * at, ...fields }));
  const record = backupWith(backups, { ...month, agedMs: 2 * nowMs });

  const reasons = reasonsToKeep(record, nowMs);

  assert.deepEqual(
    record.backups.map((backup) => reasons.get(backup)),
    table.map(([, , expected]) => expected),
  );
});

test("Retention: readers cannot fill the list of backups, and the latest ones keep their points", () => {
  const backups = every(1, 100).map((at) => pointAt(at, { lastRead: { at: 1000 - at, agedMs: 0 } }));
  assert.deepEqual(
    keptBackups(backupWith(backups), 1000).map(({ at }) => at),
    [...every(1, 32), 100],
  );
});
