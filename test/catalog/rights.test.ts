import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import * as library from "../../client/base/rights.ts";
import {
  actions,
  allows,
  intersectRights,
  normalizeRights,
  prefixesOf,
  presetActions,
} from "../../node/catalog/model/rights.ts";

const anyName = fc.string({ unit: fc.constantFrom("a", "/", "\uffff", "😀"), maxLength: 3 });
const anyRights = fc.array(fc.record({ prefix: anyName, actions: fc.subarray([...actions]) }), { maxLength: 5 });
const anyAction = fc.constantFrom(...actions);

test("Rights: the library predicts what a node allows", async () => {
  assert.deepEqual([library.actions, library.presetActions], [actions, presetActions]);
  await fc.assert(
    fc.property(anyRights, anyAction, anyName, (rights, action, name) => {
      assert.equal(allows(normalizeRights(rights), action, name), library.allows(rights, action, name));
    }),
  );
});

test("Rights: an intersection allows exactly what both lists allow", async () => {
  const normal = anyRights.map(normalizeRights);
  await fc.assert(
    fc.property(normal, normal, anyAction, anyName, (one, other, action, name) => {
      const both = allows(one, action, name) && allows(other, action, name);
      assert.equal(allows(intersectRights(one, other), action, name), both);
    }),
  );
});

test("Rights: a name lies under one of an action's prefixes if the action is allowed, and otherwise under none", async () => {
  await fc.assert(
    fc.property(anyRights.map(normalizeRights), anyAction, anyName, (rights, action, name) => {
      const containing = prefixesOf(rights, action).filter((prefix) => name.startsWith(prefix));
      assert.equal(containing.length, Number(allows(rights, action, name)));
    }),
  );
});

test("Rights: the number of lookups does not multiply the reads of a list", () => {
  let reads = 0;
  const rights = Array.from({ length: 1000 }, (_, at) => ({
    get prefix() {
      reads += 1;
      return `${1000 + at}/`;
    },
    actions: presetActions.read,
  }));
  for (let at = 0; at < 1000; at++) assert.ok(allows(rights, "get", `${1000 + at}/a`));
  intersectRights(rights, rights);
  assert.ok(reads < 20 * rights.length, `${reads} reads`);
});
