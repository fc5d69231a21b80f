/** Tests of the form for a user: rights as rows, and generated passwords. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { presetActions, type Right } from "../../client/base/rights.ts";
import { generatePassword } from "../../console/state/access/generate-password.ts";
import { levelOf, rightsOf, rowsOf, withNewRow } from "../../console/state/access/rights-draft.ts";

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
