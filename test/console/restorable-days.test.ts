/** Tests how the console computes the period in which a deletion can be undone. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { keepsSome, restorableDays } from "../../console/state/files/restorable-days.ts";

test("Console: the undo period of a deletion is the shortest retention among the rules that apply", () => {
  const rules = [
    { folder: "", keepVersionsDays: 7 },
    { folder: "logs/", keepVersionsDays: 1 },
    { folder: "logs/old/", keepVersionsDays: 0 },
    { folder: "photos/", replicas: 3 },
  ];
  const daysOf = (...names: readonly string[]) =>
    restorableDays(
      names.map((name) => ({ name })),
      rules,
    );
  assert.deepEqual([daysOf("a"), daysOf("photos/a"), daysOf("logs/a"), daysOf("logs/old/a")], [7, 7, 1, 0]);
  assert.deepEqual([daysOf("photos/"), daysOf("logs/"), daysOf("a", "logs/a")], [7, 0, 1]);
  assert.deepEqual(
    ["logs/", "logs/old/", "logs/old/a"].map((name) => keepsSome([{ name }], rules)),
    [true, false, false],
  );
  assert.equal(restorableDays([{ name: "a" }], []), 0);
  assert.equal(restorableDays([{ name: "a" }], undefined), undefined, "the rules are unknown");
});

test("Console: a filtered rule shortens the undo period, unless it keeps the newest versions", () => {
  const rule = { id: "a", deletes: "versions", afterDays: 2 } as const;
  const rules = [
    { folder: "b/", keepVersionsDays: 30, filtered: [{ ...rule, keepsNewest: 1 }] },
    { folder: "b/big/", filtered: [{ ...rule, largerThanBytes: 9 }] },
  ];
  assert.deepEqual(
    ["b/a", "b/big/a", "b/"].map((name) => restorableDays([{ name }], rules)),
    [30, 2, 2],
  );
});
