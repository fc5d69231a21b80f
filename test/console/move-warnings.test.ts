/** Tests what the console warns of before a move. */

import assert from "node:assert/strict";
import { test } from "node:test";
import type { PublicFolderJson } from "../../client/index.ts";
import { moveWarnings } from "../../console/state/files/move-warnings.ts";

const publications = [
  { folder: "site/", files: "all", list: false, patterns: ["*"] },
  { folder: "work/open/", files: "all", list: false, patterns: ["*"] },
  { folder: "photos/", files: "some", list: false, patterns: ["*.jpg"] },
] as unknown as PublicFolderJson[];
const settings = { publications, rules: [{ folder: "" }, { folder: "logs/old/" }] };

for (const [from, to, expected] of [
  ["a.txt", "site/deep/a.txt", ["becomesPublic"]],
  ["notes/", "site/notes/", ["becomesPublic"]],
  ["a.jpg", "photos/a.jpg", ["mayBecomePublic"]],
  ["open/", "work/open/", ["becomesPublic"]],
  ["a.txt", "work/a.txt", []],
  ["site/a.txt", "work/open/a.txt", []],
  ["site/a.txt", "a.txt", []],
  ["site/", "web/", ["settingsStay"]],
  ["logs/", "site/logs/", ["becomesPublic", "settingsStay"]],
  ["logs", "logs.txt", []],
] as const)
  test(`Console: moving ${from} to ${to} warns of ${expected.join(" and ") || "nothing"}`, () => {
    assert.deepEqual(moveWarnings(new Map([[from, to]]), settings), expected);
  });
