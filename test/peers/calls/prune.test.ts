import assert from "node:assert/strict";
import { test } from "node:test";
import { pair } from "../support/pair.ts";

test("prune: a peer learns whether it is a dry run, and answers with its count or that it has none yet", async () => {
  const tally = { blobs: 2, bytes: 2 ** 40 };
  const { coordinator, holder } = await pair({ prune: async (isDryRun) => (isDryRun ? tally : undefined) });
  assert.deepEqual(await coordinator.client().prune(holder.id, true), tally);
  assert.equal(await coordinator.client().prune(holder.id, false), undefined);
});
