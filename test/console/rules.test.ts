/** Tests how the console works out a folder's settings, and the edits and warnings of its forms. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { ruleFor } from "../../client/display/folder-rules.ts";
import type { FolderRulesJson, RulesEdit } from "../../client/index.ts";
import { changesNothing, draftOf, editOf } from "../../console/state/rules/draft.ts";
import { cautionsOf, effectiveRules, ownKinds, settingKinds, withEdit } from "../../console/state/rules/settings.ts";
import { changedLimits } from "../../console/state/rules/upload-limits.ts";
import { versionsDraftOf, versionsEditOf } from "../../console/state/rules/versions-draft.ts";

const folders: readonly FolderRulesJson[] = [
  { folder: "logs/keep/", deleteAfterDays: 0, remote: "none" },
  { folder: "", keepVersionsDays: 7 },
  { folder: "logs/", deleteAfterDays: 90 / 86_400, later: { afterDays: 1.5, replicas: 1 }, remote: "attic" },
  { folder: "tmp/", keepVersionsDays: 0, replicas: 3, endUploadsAfterDays: 365 },
  { folder: "vault/", keepVersionsDays: 36_500, versioned: true, lock: { retention: { mode: "governance", days: 9 } } },
  { folder: "veeam/", keepVersionsDays: 30, versioned: true, lock: {} },
];
const suggested = { replicas: 2, remote: "attic" };

test("Console: each setting comes from the innermost folder that has it, even if that turns it off", () => {
  assert.deepEqual(ruleFor(folders, "logs/keep/a/", "deleteAfterDays"), { value: 0, folder: "logs/keep/" });
  assert.deepEqual(ruleFor(folders, "logs/keep/a/", "keepVersionsDays"), { value: 7, folder: "" });
  assert.equal(ruleFor(folders, "logs2/", "remote"), undefined);
});

test("Console: a form that was only opened changes nothing", () => {
  for (const { folder } of [...folders, { folder: "logs/other/" }]) {
    for (const kind of settingKinds) {
      const edit = editOf(folder, kind, draftOf(folders, folder, kind, suggested));
      // The form of a folder without a lock opens with a suggestion.
      const isSuggestion = kind === "lock" && effectiveRules(folders, folder).lock === undefined;
      assert.equal(edit && changesNothing(folders, kind, edit), !isSuggestion, `${folder} ${kind}`);
    }
  }
});

test("Console: a period is a whole number in digits, of at most 100 years", () => {
  const draft = { ...draftOf(folders, "a/", "deleteAfterDays", suggested), choice: "set" } as const;
  const daysOf = (amount: string, unit: "day" | "hour" | "year" = "day") =>
    editOf("a/", "deleteAfterDays", { ...draft, amount, unit })?.deleteAfterDays;
  assert.deepEqual([daysOf(" 30 "), daysOf("6", "hour"), daysOf("100", "year")], [30, 0.25, 36_500]);
  for (const amount of ["", "0", "-1", "1.000", "1,5", "1e3", "36501"]) assert.equal(daysOf(amount), undefined, amount);
});

test("Console: a versioned folder without a history of its own keeps it for 100 years, not for its parent's time", () => {
  const after = withEdit(folders, { folder: "veeam/", keepVersionsDays: null });
  assert.equal(effectiveRules(after, "veeam/").keepVersionsDays, 36_500);
  assert.deepEqual([ownKinds(folders, "veeam/"), ownKinds(after, "veeam/")], [["keepVersionsDays"], []]);
});

test("Console: a change warns of what it means for later files, also if it only lets a parent's rule apply", () => {
  const typesOf = (edit: RulesEdit) => cautionsOf(folders, edit).map(({ type }) => type);
  assert.deepEqual(cautionsOf(folders, { folder: "tmp/a/", deleteAfterDays: 3 }), [
    { type: "expiry", days: 3, restorableDays: 0 },
  ]);
  assert.deepEqual(typesOf({ folder: "logs/keep/", deleteAfterDays: null }), ["expiry"]);
  assert.deepEqual(typesOf({ folder: "", keepVersionsDays: null }), ["no-history"]);
  assert.deepEqual(typesOf({ folder: "logs/", remote: null }), ["one-replica"]);
  assert.deepEqual(typesOf({ folder: "tmp/", replicas: 2 }), []);
  const lock = { retention: { mode: "compliance", days: 1 } } as const;
  assert.deepEqual(typesOf({ folder: "tmp/", lock }), ["lock-stays", "compliance"]);
  assert.deepEqual(typesOf({ folder: "vault/", lock: {} }), []);
});

test("Console: with a backup, one replica is a risk only in a folder that opts out", () => {
  const cautions = (edit: RulesEdit) => cautionsOf(folders, edit, { hasBackup: true });
  assert.deepEqual(cautions({ folder: "logs/", remote: null }), []);
  assert.deepEqual(cautions({ folder: "logs/", remote: "none" }), [{ type: "one-replica" }]);
});

test("Console: a number of earlier versions enables S3 versioning, and a period does not", () => {
  const draft = versionsDraftOf({ days: 7 }, { isVersioned: false, inherits: false });
  assert.deepEqual(versionsEditOf("a/", draft, false), { folder: "a/", keepVersionsDays: 7 });
  const ofNumber = (newest: string) => versionsEditOf("a/", { ...draft, choice: "newest", newest }, false);
  assert.deepEqual(ofNumber("3"), { status: "enabled", keep: { newest: 3 } });
  for (const typed of ["", "0", "101", "1.000"]) assert.equal(ofNumber(typed), undefined, typed);
});

test("Console: a limit on uploads is lifted before the other gets stricter", () => {
  assert.deepEqual(changedLimits({ idle: 7, age: 1 }, { idle: 1, age: 0 }), ["age", "idle"]);
  assert.deepEqual(changedLimits({ idle: 1, age: 0 }, { idle: 0, age: 1 }), ["idle", "age"]);
  assert.deepEqual(changedLimits({ idle: 1, age: 0 }, { idle: 1, age: 9 }), ["age"]);
});
