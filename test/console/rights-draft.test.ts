/** Tests of the forms for rights: rows, how they read back, and generated passwords. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { presetActions, type Right } from "../../client/base/rights.ts";
import { generatePassword } from "../../console/state/access/generate-password.ts";
import { readBack } from "../../console/state/access/read-back.ts";
import {
  conflictOf,
  type Holder,
  keyRightsOf,
  levelActions,
  levelOf,
  rightsOf,
  rowsOf,
  withNewRow,
} from "../../console/state/access/rights-draft.ts";

test("Rights form: unedited rows keep their prefixes and actions exactly", () => {
  const rights: readonly Right[] = ["", "/", "/a/", "photos/", "logs", " spaced /", "star*"].map((prefix) => ({
    prefix,
    actions: ["put", "list"],
  }));
  assert.deepEqual(rightsOf(rowsOf(rights)), rights);
});

test("Rights form: a typed name is a folder, unless it ends in *, and only / stands for all files", () => {
  const prefixesOf = (folder: string) =>
    rightsOf(withNewRow([]).map((row) => ({ ...row, folder }))).map(({ prefix }) => prefix);
  const typed = ["photos", " /photos/2026/ ", "logs*", "/", "", "  "];
  assert.deepEqual(typed.map(prefixesOf), [["photos/"], ["photos/2026/"], ["logs"], [""], [], []]);
});

test("Rights form: actions count as a preset only if they are exactly its actions", () => {
  assert.equal(levelOf(["get", "list"]), "read");
  assert.equal(levelOf(presetActions.full), "full");
  for (const actions of [["get"], ["list", "get", "delete"], ["list", "list"]] as const)
    assert.equal(levelOf(actions), undefined);
});

test("User form: generated passwords differ, and have no characters that look alike", () => {
  const passwords = new Set(Array.from({ length: 100 }, generatePassword));
  assert.equal(passwords.size, 100);
  for (const password of passwords) assert.match(password, /^(?:[a-km-np-z2-9]{5}(?:-|$)){4}$/);
});

type Chosen = Record<string, keyof typeof levelActions>;
const rowsFor = (chosen: Chosen) =>
  rowsOf(Object.entries(chosen).map(([prefix, level]) => ({ prefix, actions: levelActions[level] })));

test("Rights form: a row that would not hold as it reads is a conflict", () => {
  const conflicts = (holder: Holder, chosen: Chosen) =>
    rowsFor(chosen).flatMap((row, _, rows) => conflictOf(row, rows, holder)?.type ?? []);
  assert.deepEqual(conflicts("user", { "": "read", "a/": "add", "a/b/": "full", "a/c/": "none" }), []);
  assert.deepEqual(conflicts("user", { "a/": "write", "a/b/": "read" }), ["more-above"]);
  assert.deepEqual(conflicts("user", { "a/": "none", "a/b/": "read" }), ["denied-above"]);
  assert.deepEqual(conflicts("policy", { "a/": "add", "b/": "full", "c/d/": "full" }), [
    "not-in-policy",
    "not-in-policy",
  ]);
  assert.deepEqual(conflicts("key", { "a/": "add", "b/c/": "full" }), []);
  assert.deepEqual(conflicts("key", { "a/": "add", "a/b/": "none" }), ["not-with-denial"]);
});

test("Rights form: only rows with one preset make a plain key", () => {
  assert.deepEqual(keyRightsOf(rowsFor({ "a/": "add", "b/": "add" })), { can: "add", folders: ["a/", "b/"] });
  const others: Chosen[] = [
    { "a/": "add", "b/": "read" },
    { "": "read", "a/": "none" },
    { "": "full" },
    { logs: "read" },
  ];
  for (const chosen of others) assert.equal(keyRightsOf(rowsFor(chosen)).can, "custom");
});

test("Rights list: a denial reads as no access only if it leaves nothing", () => {
  const exceptions = { denied: [{ prefix: "a/", actions: presetActions.read }], limited: [] };
  const closed = (chosen: Chosen, isPolicy = false) =>
    readBack({ rights: rightsOf(rowsFor(chosen)), exceptions, isPolicy }).closed;
  assert.deepEqual(closed({ "": "read" }), [{ prefix: "a/", showsNames: false }]);
  assert.deepEqual(closed({ "": "write" }), []);
  assert.deepEqual(closed({ "": "read", "a/b/": "add" }), []);
  assert.deepEqual(closed({ "": "read" }, true), []);
});
