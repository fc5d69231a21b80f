/** Tests what the console warns of before a move. */

import assert from "node:assert/strict";
import { test } from "node:test";
import type { PublicFolderJson } from "../../client/index.ts";
import { moveWarnings } from "../../console/state/files/move-warnings.ts";

const publications = [
  { folder: "site/", files: "all", list: false, patterns: ["*"] },
  { folder: "work/open/", files: "all", list: false, patterns: ["*"] },
  { folder: "photos/", files: "some", list: false, patterns: ["*.jpg"] },
  { folder: "acls/", files: "some", list: false, patterns: [], hasAcls: true },
  { folder: "blocked/", files: "some", list: false, patterns: [], hasAcls: true, blocksNewAcls: true },
  { folder: "index/", files: "none", list: true, patterns: [] },
] as unknown as PublicFolderJson[];

for (const [from, to, expected] of [
  ["a.txt", "site/deep/a.txt", ["becomesPublic"]],
  ["notes/", "site/notes/", ["becomesPublic"]],
  ["a.jpg", "photos/a.jpg", ["becomesPublic"]],
  ["photos/a.raw", "photos/a.jpg", ["becomesPublic"]],
  ["a.txt", "photos/a.txt", []],
  ["trip/", "photos/trip/", ["mayBecomePublic"]],
  ["open/", "work/open/", ["becomesPublic"]],
  ["a.txt", "work/a.txt", []],
  ["a.txt", "acls/a.txt", []],
  ["a.txt", "index/a.txt", ["becomesListed"]],
  ["site/a.txt", "work/open/a.txt", []],
  ["site/a.txt", "a.txt", ["stopsBeingPublic"]],
  ["photos/a.jpg", "photos/a.raw", ["stopsBeingPublic"]],
  ["acls/a.txt", "a.txt", ["mayStopBeingPublic"]],
  ["acls/a.txt", "acls/b.txt", []],
  ["blocked/a.txt", "blocked/b.txt", ["mayStopBeingPublic"]],
  ["site/", "web/", ["stopsBeingPublic"]],
  ["work/", "job/", ["mayStopBeingPublic"]],
  ["site", "site.txt", []],
] as const)
  test(`Console: moving ${from} to ${to} warns of ${expected.join(" and ") || "nothing"}`, () => {
    assert.deepEqual(moveWarnings(new Map([[from, to]]), publications), expected);
  });
