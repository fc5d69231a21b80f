import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import type { Command } from "../../../node/catalog/commands/command-types.ts";
import { areBucketsCounted, readBucketTotals, readRecount } from "../../../node/catalog/tables/bucket-totals.ts";
import { examples } from "../../support/long-form.ts";
import { ann, bob, founding, nodes, refusal, remove, TestCatalog } from "../support/fixture.ts";
import { put, removalOf, setRules } from "../support/history-fixture.ts";
import { allFiles, checkCatalog } from "../support/invariant-checker.ts";
import { anyWalk, commandOf, walkMembers } from "../support/random-commands.ts";

const raise = { type: "raise-level", level: 6 } as const;

/** The commands of a leader that lists the files now, and proposes them one by one later. */
function scanOf(catalog: TestCatalog): Command[] {
  const { since } = readRecount(catalog) ?? assert.fail("no count is due");
  const pages = allFiles(catalog).map(({ clientId, name }) => [{ clientId, name }]);
  return [...pages, []].map((files) => ({ type: "count-files", since, files, isLast: files.length === 0 }));
}

test("Bucket count: the totals become exact, whatever is written between a scan and its commands, and with two leaders", async () => {
  const walk = anyWalk({ withLoss: false });
  await fc.assert(
    fc.property(walk, walk, fc.iterator(fc.nat(5), { minLength: Infinity }), (before, during, turns) => {
      const catalog = new TestCatalog({ ...founding(walkMembers), level: 5 }, [ann, bob]);
      for (const [at, step] of before.entries()) catalog.apply(commandOf(catalog, step, 1000 + at));
      catalog.apply(raise);
      const scans = [scanOf(catalog), scanOf(catalog)];
      for (const [at, step] of during.entries()) {
        catalog.apply(commandOf(catalog, step, 2000 + at));
        const page = scans[turns.next().value as number]?.shift();
        if (page !== undefined) catalog.apply(page);
        checkCatalog(catalog);
      }
      for (const page of scans.flat()) catalog.apply(page);
      assert.ok(areBucketsCounted(catalog));
      checkCatalog(catalog);
    }),
    { numRuns: examples(25, 300) },
  );
});

test("Bucket count: an old version that gets another stored name after the scan is counted once", () => {
  const catalog = setRules(new TestCatalog({ ...founding(nodes(3)), level: 5 }), "b/", { s3Versions: "enabled" });
  put(catalog, "b/undeleted", "1", 1);
  catalog.apply(remove({ name: "b/undeleted" }));
  put(catalog, "b/deleted", "22", 2);
  catalog.apply(raise);
  const scan = scanOf(catalog);
  catalog.apply(removalOf(catalog, "b/undeleted", 0));
  catalog.apply(remove({ name: "b/deleted" }));
  for (const page of scan) catalog.apply(page);
  const { current, versions } = readBucketTotals(catalog, ann, "b/");
  assert.deepEqual({ current, versions }, { current: { files: 1, bytes: 1 }, versions: { files: 1, bytes: 2 } });
});

test("Bucket count: a quota is refused until it can be enforced", () => {
  const catalog = new TestCatalog({ ...founding(nodes(3)), level: 5 });
  const setQuota = () =>
    catalog.apply({ type: "set-bucket", clientId: ann, folder: "b/", change: { quotaBytes: 5 }, at: 1 });
  catalog.apply(raise);
  assert.equal(refusal(setQuota()), "precondition-failed");
  for (const page of scanOf(catalog)) catalog.apply(page);
  assert.equal(setQuota().type, "done");
});
