import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import type { Command } from "../../../node/catalog/commands/command-types.ts";
import type { FileRecord } from "../../../node/catalog/model/types.ts";
import { countPresent } from "../../../node/catalog/placement/holders.ts";
import { hasReplica, nodeReplicaCount } from "../../../node/catalog/placement/remote-replica.ts";
import { readRemote } from "../../../node/catalog/remotes/read-remotes.ts";
import { digestHex } from "../../../node/catalog/tables/digest.ts";
import type { Entry } from "../../../node/raft/types.ts";
import { examples } from "../../support/long-form.ts";
import { ann, bob, founding, TestCatalog } from "../support/fixture.ts";
import { setRules } from "../support/history-fixture.ts";
import { allFiles, checkCatalog } from "../support/invariant-checker.ts";
import { commandOf, walkMembers } from "../support/random-commands.ts";
import { changeMembers, isMemberStep } from "../support/random-members.ts";
import { remoteCommandsOf, remoteWalk } from "../support/random-remotes.ts";
import { addRemote, applyAll, withRemote } from "../support/remote-fixture.ts";

function newCatalog(seed: number): TestCatalog {
  const catalog = new TestCatalog(founding(walkMembers), [ann, bob]);
  applyAll(catalog, { ...addRemote("other"), isBackup: seed % 2 === 1 || undefined });
  return setRules(catalog, "", { remote: withRemote(catalog), restorableMs: 7 });
}

/** The coverage that the tests assert holds for these seeds. */
function walks(short: number, long: number) {
  return Array.fromAsync({ length: examples(short, long) }, async (_, seed) => ({
    seed,
    steps: (await fc.sample(fc.noBias(remoteWalk), { seed, numRuns: 1 })).flat(),
  }));
}

function stateOf({ remote }: FileRecord): string {
  if (remote === undefined) return "none";
  return remote.state !== "present" && remote.damaged === true ? `${remote.state}!` : remote.state;
}

/** No command gives up a replica that the file's bytes or its count depend on, unless it reports or accepts a loss. */
function checkChange(catalog: TestCatalog, command: Command, before: FileRecord, after: FileRecord): void {
  const isGivenUp = before.remote !== undefined && readRemote(catalog, before.remote.id)?.state === "lost";
  if (before.remote?.location !== undefined && after.remote?.location === undefined && !isGivenUp) {
    assert.equal(command.type, "release-remote", "only a release gives up a location");
    assert.ok(countPresent(after.holders) > 0, "a release leaves a replica on a node");
  }
  if (before.remote?.state === "missing" && after.remote?.state === "present")
    assert.match(command.type, /^(finish-object|report-remote)$/, "only reading a replica back makes it count");
  if (command.type !== "report-replicas" && command.type !== "report-remote" && !isGivenUp)
    assert.ok(hasReplica(after) || !hasReplica(before), `${command.type} gave up the last replica`);
}

test("Remotes: tasks, entries, live counts and totals always agree with the records, and no last replica is given up", async () => {
  const seen = new Set<string>();
  for (const { seed, steps } of await walks(12, 100)) {
    const catalog = newCatalog(seed);
    try {
      for (const [at, step] of steps.entries()) {
        const serial = 1000 + at;
        if (step.type !== "remote" && isMemberStep(step)) {
          changeMembers(catalog, step, serial);
          continue;
        }
        const commands =
          step.type === "remote" ? remoteCommandsOf(catalog, step, serial) : [commandOf(catalog, step, serial)];
        for (const command of commands) {
          const files = new Map(allFiles(catalog).map((file) => [file.blob.blobId, file]));
          seen.add(`${command.type} ${catalog.apply(command).type}`);
          for (const after of allFiles(catalog)) {
            const before = files.get(after.blob.blobId);
            if (after.remote?.location?.sealedId !== undefined) seen.add("revived");
            if (before === undefined) continue;
            checkChange(catalog, command, before, after);
            seen.add(`${stateOf(before)} > ${stateOf(after)}`);
            if (nodeReplicaCount(after) === 0) seen.add("cold");
            // Without a row, a node that still has the bytes would delete them as an orphaned blob.
            else if (before.holders.length > 0) assert.ok(after.holders.length > 0, `${after.name} has no row`);
          }
        }
        checkCatalog(catalog, true);
      }
    } catch (cause) {
      throw new Error(`the walk of seed ${seed} failed`, { cause });
    }
  }
  const changes = ["none > missing", "missing > present", "missing > none", "present > missing!", "missing! > present"];
  const leaving = ["present > leaving", "leaving > present", "leaving > none", "present > none"];
  const outcomes = ["begin-object", "finish-object", "retire-objects", "forget-remote"].flatMap((type) => [
    `${type} done`,
    `${type} refused`,
  ]);
  const expected = [...changes, ...leaving, ...outcomes, "cold", "restore edited", "revived"];
  assert.deepEqual(
    expected.filter((each) => !seen.has(each)),
    [],
    "no walk covered these",
  );
});

test("Remotes: the rows do not depend on how entries are batched", async () => {
  for (const { seed, steps } of await walks(6, 40)) {
    const [oneByOne, batched] = [newCatalog(seed), newCatalog(seed)];
    const entries: Entry[] = [];
    for (const [at, step] of steps.entries()) {
      if (step.type !== "remote" && isMemberStep(step)) continue;
      const commands =
        step.type === "remote" ? remoteCommandsOf(oneByOne, step, 1000 + at) : [commandOf(oneByOne, step, 1000 + at)];
      for (const command of commands) {
        entries.push(oneByOne.entry(command));
        oneByOne.applyEntries(entries.slice(-1));
      }
    }
    const size = 3 + 7 * seed;
    for (let at = 0; at < entries.length; at += size) batched.applyEntries(entries.slice(at, at + size));
    assert.equal(digestHex(batched.meta.digest), digestHex(oneByOne.meta.digest), `seed ${seed}`);
    assert.deepEqual(batched.meta.totals, oneByOne.meta.totals);
    checkCatalog(batched, true);
  }
});
