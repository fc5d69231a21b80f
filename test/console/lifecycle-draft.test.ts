/** Tests the conversion between a lifecycle rule and the fields of its form. */

import assert from "node:assert/strict";
import { test } from "node:test";
import type { LifecycleRuleJson } from "../../client/index.ts";
import { lifecycleDraftOf, lifecycleRuleOf, newLifecycleRule } from "../../console/state/rules/lifecycle-draft.ts";

test("Console: the form keeps every field of a lifecycle rule", () => {
  const rule: Required<Omit<LifecycleRuleJson, "readOnly">> = {
    id: "all",
    enabled: false,
    prefix: " logs ",
    tags: [{ key: "kind", value: "" }],
    largerThanBytes: 0,
    smallerThanBytes: 1025,
    deleteAfterDays: 30,
    deleteOnDate: "2030-01-01",
    deleteVersionsAfterDays: 7,
    keepsNewest: 3,
    deleteLoneMarkers: false,
    endUploadsAfterDays: 2,
    transition: { afterDays: 0, storageClass: "cold" },
  };
  assert.deepEqual(lifecycleRuleOf(lifecycleDraftOf(rule)), rule);
});

test("Console: an incomplete or unreadable form stands for no lifecycle rule", () => {
  const empty = lifecycleDraftOf(newLifecycleRule([]));
  const expiring = { ...empty, deleteAfterDays: "1" };
  assert.equal(lifecycleRuleOf(empty), "no-action");
  assert.equal(lifecycleRuleOf({ ...expiring, storageClass: "cold" }), "transition");
  for (const largerThanBytes of ["1.000", "5 MB", "-1", "1e3"])
    assert.equal(lifecycleRuleOf({ ...expiring, largerThanBytes }), "number");
});
