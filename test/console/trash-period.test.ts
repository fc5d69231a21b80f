/** Tests when and where the console turns on a trash. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { foldersLackingTrash, getsTrash } from "../../console/state/files/trash-period.ts";

test("Console: a new folder gets a trash by default, and never in place of a period that applies", () => {
  const answers = (keepVersionsDays: number | undefined) =>
    [undefined, true, false].map((choice) => getsTrash([{ folder: "", keepVersionsDays }], "new/", choice));
  assert.deepEqual(answers(undefined), [true, true, false]);
  assert.deepEqual(answers(0), [false, true, false]);
  for (const days of [7, 90]) assert.deepEqual(answers(days), [false, false, false]);
});

test("Console: a trash is offered for the outermost folder that would take effect and that the user may configure", () => {
  const rules = [
    { folder: "kept/", keepVersionsDays: 7 },
    { folder: "kept/tmp/", keepVersionsDays: 0 },
  ];
  const lacking = (...names: readonly string[]) => foldersLackingTrash(names, rules, () => true);
  assert.deepEqual(lacking("a/b/c", "a/d/", "kept/file"), ["a/"]);
  assert.deepEqual([lacking("kept/"), lacking("kept/tmp/x/y")], [["kept/tmp/"], ["kept/tmp/"]]);
  assert.deepEqual(lacking("file"), [""]);
  const mayConfigure = (folder: string) => folder.startsWith("a/b/");
  assert.deepEqual(foldersLackingTrash(["a/b/c"], rules, mayConfigure), ["a/b/"]);
  assert.deepEqual(foldersLackingTrash(["a/b/c", "a/d"], rules, mayConfigure), [], "a/d would still be lost");
});
