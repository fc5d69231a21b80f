import assert from "node:assert/strict";
import { test } from "node:test";
import type { Command } from "../../../node/catalog/commands/command-types.ts";
import { markerFields } from "../../../node/catalog/folders/legacy-folders.ts";
import { foldersIn, readFolderRow } from "../../../node/catalog/folders/read-folders.ts";
import { currentLevel } from "../../../node/catalog/model/level.ts";
import type { PublicName } from "../../../node/catalog/model/names.ts";
import { isMigrated } from "../../../node/catalog/versions/legacy-versions.ts";
import { ann, atLevel3, remove, type TestCatalog } from "../support/fixture.ts";
import { historyOf, put, setRules } from "../support/history-fixture.ts";
import { allFiles, checkCatalog } from "../support/invariant-checker.ts";
import { applyAll } from "../support/remote-fixture.ts";

const raise = { type: "raise-level", level: currentLevel } as const;
const finish = { type: "finish-migration" } as const;

/** One step with all noncurrent versions. No name in these tests has more than one. */
function migrate(catalog: TestCatalog, ...buckets: string[]): Command {
  const versions = allFiles(catalog).flatMap(({ name, ended }) => (ended ? { name, isNewest: true } : []));
  return { type: "migrate", clientId: ann, buckets, versions };
}

test("Migration: rules, publications and the settings in marker files read the same afterwards", () => {
  const catalog = setRules(atLevel3(), "b/d/", { restorableMs: 7 });
  const publication = { name: "site" as PublicName, lists: [""] };
  applyAll(catalog, { type: "set-publication", clientId: ann, folder: "b/", ...publication });
  const metadata = {
    [markerFields.blocks]: '{"BlockPublicAcls":true,"IgnorePublicAcls":false}',
    [markerFields.ownership]: '"BucketOwnerEnforced"',
  };
  put(catalog, "c/", "", 1, { attributes: { metadata } });
  const folders = () => ["b/", "c/"].flatMap((bucket) => foldersIn(catalog, ann, bucket));
  const expected = [
    { prefix: "b/", publication },
    { prefix: "b/d/", rules: { s3VersionsMs: 7 } },
    { prefix: "c/", createdAt: 1001, settings: { ownership: "BucketOwnerEnforced", blocks: ["BlockPublicAcls"] } },
  ];
  assert.deepEqual(folders(), expected);
  applyAll(catalog, raise, migrate(catalog, "c/"), migrate(catalog, "c/"), finish);
  assert.deepEqual(folders(), expected);
  checkCatalog(catalog);
});

test("Migration: a file that gets a bucket's name after the upgrade is not taken for its settings", () => {
  const catalog = atLevel3();
  applyAll(catalog, raise);
  put(catalog, "b/", "", 1, { attributes: { metadata: { [markerFields.cors]: "[]" } } });
  applyAll(catalog, migrate(catalog, "b/"));
  assert.equal(readFolderRow(catalog, ann, "b/"), undefined);
});

test("Migration: a deleted version gets its delete marker once, and a replaced one gets none", () => {
  const catalog = setRules(atLevel3(), "b/", { s3Versions: "enabled" });
  put(catalog, "b/deleted", "x", 1);
  catalog.apply(remove({ name: "b/deleted" }));
  for (const blob of [2, 3]) put(catalog, "b/replaced", `content ${blob}`, blob);
  const step = migrate(catalog);
  applyAll(catalog, raise, step, step, finish);
  assert.deepEqual([historyOf(catalog, "b/deleted"), historyOf(catalog, "b/replaced")], ["- 1", "3* 2"]);
  assert.ok(allFiles(catalog).every(isMigrated));
  checkCatalog(catalog);
});
