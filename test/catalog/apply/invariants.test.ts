import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { countPresent } from "../../../node/catalog/placement/holders.ts";
import { digestHex } from "../../../node/catalog/tables/digest.ts";
import type { Entry } from "../../../node/raft/types.ts";
import { examples } from "../../support/long-form.ts";
import { assertCovering } from "../support/covering-walks.ts";
import { ann, bob, founding, TestCatalog } from "../support/fixture.ts";
import { allFiles, checkCatalog } from "../support/invariant-checker.ts";
import { anyWalk, commandOf, walkMembers } from "../support/random-commands.ts";

const firstSerial = 1000;

function newCatalog(): TestCatalog {
  return new TestCatalog(founding(walkMembers), [ann, bob]);
}

test("Invariants: counters, totals, digest and replica rows always agree with the records", async () => {
  const seen = new Set<string>();
  const outcomes = ["created", "replaced", "replicas-changed", "unchanged", "edited", "done", "bytes-needed"];
  const refusals = ["precondition-failed", "file-not-found", "replicas-out-of-range", "behind-fence"];
  await assertCovering(
    fc.property(anyWalk({ withLoss: true }), (walk) => {
      const catalog = newCatalog();
      for (const [i, step] of walk.entries()) {
        const outcome = catalog.apply(commandOf(catalog, step, firstSerial + i));
        checkCatalog(catalog);
        const label =
          outcome.type === "deposited" ? outcome.how : outcome.type === "refused" ? outcome.code : outcome.type;
        seen.add(label);
      }
    }),
    { numRuns: examples(40, 150), seen, wanted: [...outcomes, ...refusals] },
  );
});

test("Invariants: present replicas never fall below the smaller of the old and new replica count", async () => {
  const seen = new Set<string>();
  await assertCovering(
    fc.property(anyWalk({ withLoss: false }), (walk) => {
      const catalog = newCatalog();
      for (const [i, step] of walk.entries()) {
        const before = allFiles(catalog);
        catalog.apply(commandOf(catalog, step, firstSerial + i));
        for (const file of allFiles(catalog)) {
          const previous = before.find(({ blob }) => blob.blobId === file.blob.blobId);
          if (previous === undefined) continue;
          const enough = Math.min(previous.replicas, file.replicas);
          assert.ok(countPresent(file.holders) >= Math.min(countPresent(previous.holders), enough));
          if (countPresent(file.holders) < countPresent(previous.holders)) seen.add("dropped replica");
        }
      }
    }),
    { numRuns: examples(20, 150), seen, wanted: ["dropped replica"] },
  );
});

test("Determinism: rows, digest and outcomes do not depend on how entries are batched", async () => {
  await fc.assert(
    fc.property(anyWalk({ withLoss: true }), fc.array(fc.integer({ min: 1, max: 9 })), (walk, cuts) => {
      const oneByOne = newCatalog();
      const start = new Map(oneByOne.rows);
      const startMeta = oneByOne.meta;
      const entries: Entry[] = [];
      const outcomes = walk.map((step, i) => {
        const entry = oneByOne.entry(commandOf(oneByOne, step, firstSerial + i));
        entries.push(entry);
        return oneByOne.applyEntries([entry]).results;
      });
      const batched = newCatalog();
      batched.rows.clear();
      for (const [key, row] of start) batched.rows.set(key, row);
      batched.meta = startMeta;
      const results: unknown[] = [];
      for (let at = 0, i = 0; at < entries.length; i++) {
        const size = cuts[i % Math.max(1, cuts.length)] ?? entries.length;
        results.push(...batched.applyEntries(entries.slice(at, at + size)).results);
        at += size;
      }
      assert.deepEqual(results, outcomes.flat());
      assert.equal(digestHex(batched.meta.digest), digestHex(oneByOne.meta.digest));
      assert.deepEqual(contents(batched), contents(oneByOne));
      checkCatalog(batched);
    }),
    { numRuns: examples(12, 100) },
  );
});

function contents(catalog: TestCatalog): readonly string[] {
  return [...catalog.rows.values()]
    .toSorted((a, b) => Buffer.compare(a.key, b.key))
    .map(({ key, value }) => `${Buffer.from(key).toString("hex")} ${Buffer.from(value).toString("hex")}`);
}
