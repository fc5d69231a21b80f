/** Tests the rows of the trash and of time travel, without a browser. */

import assert from "node:assert/strict";
import { test } from "node:test";
import type { FileVersion, PastFile } from "../../client/index.ts";
import { beforeLastChange } from "../../console/state/history/last-change.ts";
import { folderRows, isRestorable, localTimeValue, tallyOf } from "../../console/state/history/past.ts";
import { keptAmongNewest, trashRows } from "../../console/state/history/trash.ts";

const dayMs = 86_400_000;
const day = (number: number) => new Date(number * dayMs).toISOString();
const content = { version: 1, size: 10, sha256: "", contentType: "text/plain", since: day(0) };

function deleted(name: string, onDay: number, more: Partial<FileVersion> = {}): FileVersion {
  return { name, ...content, ended: "deleted", endedAt: day(onDay), keptUntil: day(onDay + 7), ...more };
}

function past(name: string, change: PastFile["change"], movedTo?: string): PastFile {
  const hasPast = !["added", "lost", "unknown"].includes(change);
  return { name, change, past: hasPast ? content : null, current: null, ...(movedTo && { movedTo }) };
}

test("Trash: a subfolder is one row, with its last deletion and its first expiry", () => {
  const files = [deleted("d/", 9), deleted("d/a", 2), deleted("d/sub/b", 1), deleted("d/sub/deep/c", 3)];
  assert.deepEqual(
    trashRows(files, "d/", "").map((row) => [row.name, row.size, row.deletedMs / dayMs, row.expiresMs / dayMs]),
    [
      ["d/sub/", 20, 3, 8],
      ["d/a", 10, 2, 9],
    ],
  );
});

test("Trash: a search finds all words in any order and at any depth, ignoring case and accents", () => {
  const files = ["2026/a", "2026/Relatório 1.pdf", "2026/old/2026 relatorio.pdf"].map((name) => deleted(name, 1));
  const found = (folder: string) => trashRows(files, folder, " RELATORIO  2026").map(({ name }) => name);
  assert.deepEqual(found(""), ["2026/Relatório 1.pdf", "2026/old/2026 relatorio.pdf"]);
  assert.deepEqual(found("2026/"), ["2026/old/2026 relatorio.pdf"]);
  assert.equal(trashRows(files, "", "*.pdf").length, 2);
});

test("Trash: a lock postpones the expiry, and a legal hold has none", () => {
  const cases = [{ lockedUntil: day(30) }, { lockedUntil: day(2) }, { lockedUntil: null }, { keptUntil: day(36_501) }];
  const files = cases.map((more, index) => deleted(`${index}`, 1, more));
  assert.deepEqual(
    trashRows(files, "", "").map(({ expiresMs }) => expiresMs / dayMs),
    [30, 8, Number.POSITIVE_INFINITY, 36_501],
  );
});

test("Trash: a row stays while among the newest only if all its files do, and only until another rule acts", () => {
  const counted = [
    deleted("a", 1, { whileAmongNewest: 2 }),
    deleted("b", 1, { whileAmongNewest: 3, keptAtMostUntil: day(31) }),
  ];
  assert.deepEqual(keptAmongNewest(counted), { count: 2, atMostMs: 31 * dayMs });
  assert.equal(keptAmongNewest([...counted, deleted("c", 1)]), undefined);
});

test("Time travel: a folder's rows include what was added since, and a move counts once", () => {
  const changes = [
    past("d/a", "moved", "d/new/a"),
    past("d/b", "added"),
    past("d/new/a", "added"),
    past("d/old/x", "lost"),
  ];
  const then = { files: [past("d/a", "moved", "d/new/a"), past("d/c", "unchanged")], folders: ["d/old/", "d/same/"] };
  assert.deepEqual(
    folderRows(then, changes, "d/").map((row) => [row.name, isRestorable(row)]),
    [
      ["d/new/", true],
      ["d/old/", false],
      ["d/same/", false],
      ["d/a", true],
      ["d/b", true],
      ["d/c", false],
    ],
  );
  assert.deepEqual(tallyOf(changes), { moved: 1, added: 1, lost: 1 });
});

test("Time travel: the time field's value is read back as the same second", () => {
  const timeMs = Date.parse("2026-07-01T23:30:15Z");
  assert.equal(new Date(localTimeValue(timeMs + 999)).getTime(), timeMs);
});

test("Time travel: it opens just before the last change, and changes without a pause count as one", () => {
  assert.equal(beforeLastChange([61_500, 5000, 63_000, 60_000]), 59_999);
  assert.equal(beforeLastChange([5000]), 4999);
  assert.equal(beforeLastChange([]), undefined);
});
