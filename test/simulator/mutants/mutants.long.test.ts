import assert from "node:assert/strict";
import { test } from "node:test";
import { detectMutant } from "./hunt.ts";
import { mutants } from "./mutants.ts";

test("Mutants: a failure of a check that is not in foundBy does not count as detection", async () => {
  const early = mutants.find(({ name }) => name === "a vote is sent before it is durable");
  assert.ok(early !== undefined);
  assert.equal(await detectMutant({ ...early, foundBy: ["Network"] }, 2), undefined);
});

// Bugs of different layers that the first seeds find. `npm run simulate -- --mutants` plants all of them.
for (const name of [
  "an acknowledgement is sent before the sync",
  "an unreachable node does not block raising the level",
  "a small blob is acknowledged without a sync",
  "health: the forecast ignores keys",
  "remote: the inventory after a fork deletes unknown objects",
  "remote: a dead object of blobs is never collected",
  "spares: the old spare goes before the new one is written",
  "spares: a repair gives up the spare before it is complete",
  "points: a point is written before its last blob",
  "points: thinning goes by a point's own age, although it stands for later hours",
  "points: every object of blobs stays for the backups",
  "points: the span of a late upload reaches back to the oldest backup",
  "points: a check skips the dead part of a pack in use",
  "points: only the first read of a point keeps it",
  "points: a point waits for a file that the remote refuses",
  "mirrors: a cover is copied before its objects",
  "mirrors: objects are deleted before their covers",
  "mirrors: a mirror frees the objects that only an unknown point needs",
  "mirrors: the status names a time although a restore takes an unknown point",
])
  test(`Mutants: the simulator detects that ${name.replace(/^\w+: /, "")}`, async () => {
    const mutant = mutants.find((each) => each.name === name);
    assert.ok(mutant !== undefined);
    const caught = await detectMutant(mutant);
    assert.ok(caught !== undefined && mutant.foundBy.includes(caught.check));
  });
