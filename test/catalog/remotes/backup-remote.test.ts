/** The backup adds a copy. Its reference is the same catalog without a backup. */
import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { isWithBytes, placeCopies } from "../../../node/catalog/apply/deposit-copies.ts";
import type { Command } from "../../../node/catalog/commands/command-types.ts";
import { allPartsPrefix } from "../../../node/catalog/model/multipart-names.ts";
import { isReadable } from "../../../node/catalog/placement/holders.ts";
import { readBackupRemote, readRemoteScanDue, uploadTarget } from "../../../node/catalog/remotes/read-remotes.ts";
import { readMembers } from "../../../node/catalog/tables/read-rows.ts";
import { rulesFor } from "../../../node/catalog/tables/rules.ts";
import { examples } from "../../support/long-form.ts";
import { ann, bob, count, founding, id, nodes, TestCatalog } from "../support/fixture.ts";
import { put, setRules } from "../support/history-fixture.ts";
import { allFiles, checkCatalog } from "../support/invariant-checker.ts";
import { commandOf, walkMembers } from "../support/random-commands.ts";
import { changeMembers, isMemberStep, mixedWalk } from "../support/random-members.ts";
import {
  addRemote,
  applyAll,
  assignAll,
  beginObject,
  finishObject,
  placeOf,
  refill,
  release,
  reportRemote,
  upload,
  versionOf,
  withRemote,
} from "../support/remote-fixture.ts";

const addBackup = (name = "safe"): Command => ({ ...addRemote(name), isBackup: true });

function withBackup(catalog: TestCatalog) {
  applyAll(catalog, addBackup());
  const dueSince = readRemoteScanDue(catalog) ?? assert.fail("the existing files are not scanned");
  assignAll(catalog);
  applyAll(catalog, { type: "finish-remote-scan", dueSince });
  return readBackupRemote(catalog)?.id ?? assert.fail("there is no backup");
}

/** A deposit that repeats an unreadable file without usable copies succeeds only if the backup has the bytes. */
function needsBackup(catalog: TestCatalog, command: Command): boolean {
  if (command.type !== "deposit") return false;
  const file = allFiles(catalog).find(({ clientId, name }) => clientId === command.clientId && name === command.name);
  const members = readMembers(catalog);
  if (file?.blob.sha256 !== command.sha256 || isReadable(file.holders, members)) return false;
  return !isWithBytes(command) || "type" in placeCopies(command, command.replicas ?? file.replicas, members);
}

test("Backup remote: after any commands, every file has the count and the holders that it has without a backup", async () => {
  const local = (catalog: TestCatalog) => allFiles(catalog).map(({ remote: _, ...file }) => file);
  let compared = 0;
  for (let seed = 0; seed < examples(6, 200); seed += 1) {
    const create = () => new TestCatalog(founding(walkMembers), [ann, bob]);
    const [plain, backedUp] = [create(), create()];
    const remoteId = withBackup(backedUp);
    const steps = (await fc.sample(fc.noBias(mixedWalk({ withLoss: false })), { seed, numRuns: 1 })).flat();
    for (const [at, step] of steps.entries()) {
      if (!isMemberStep(step) && needsBackup(plain, commandOf(plain, step, 1000 + at))) continue;
      // Versions are log indexes.
      while (plain.next < backedUp.next) assignAll(plain);
      for (const catalog of [plain, backedUp])
        if (isMemberStep(step)) changeMembers(catalog, step, 1000 + at);
        else catalog.apply(commandOf(catalog, step, 1000 + at));
      const blobIds = allFiles(backedUp).map(({ blob }) => blob.blobId);
      applyAll(backedUp, beginObject(remoteId, id(at)), finishObject(remoteId, id(at), blobIds));
      assert.deepEqual(local(backedUp), local(plain), `seed ${seed}, step ${at}`);
      assert.ok(allFiles(backedUp).every(({ remote }) => remote?.state === "present"));
      compared += blobIds.length;
      // From here on they differ, because the backup still has the file that the nodes have lost.
      if (plain.meta.totals.none > 0) break;
      assert.deepEqual(backedUp.meta.totals, plain.meta.totals);
    }
    checkCatalog(backedUp, true);
  }
  assert.ok(compared > 100, `only ${compared} records were compared`);
});

for (const nodeCount of [1, 3])
  for (const rules of [{}, { replicas: count(1) }])
    test(`Backup remote: its upload, damage and removal leave a file as it was (${nodeCount} nodes, ${JSON.stringify(rules)})`, () => {
      const catalog = setRules(new TestCatalog(founding(nodes(nodeCount))), "b/", rules);
      put(catalog, "b/a", "x", 1);
      const [file, place] = [versionOf(catalog, 1), placeOf(catalog, 1)];
      const remoteId = withBackup(catalog);
      assert.equal(placeOf(catalog, 1), `${place} safe?`);
      upload(catalog, remoteId, 1, 1);
      assert.equal(placeOf(catalog, 1), `${place} safe`);
      applyAll(catalog, reportRemote(remoteId, "lost", 1, 1), reportRemote(remoteId, "found", 1, 1));
      assert.equal(placeOf(catalog, 1), `${place} safe`);
      applyAll(catalog, { type: "set-remote", remoteId, state: "draining" });
      assignAll(catalog);
      checkCatalog(catalog, true);
      applyAll(catalog, release(remoteId, 1));
      assert.deepEqual(versionOf(catalog, 1), file);
    });

test("Backup remote: a remote rule keeps its meaning, and a cold file whose rule ends returns to a node first", () => {
  const catalog = new TestCatalog(founding(nodes(3)));
  const far = withRemote(catalog);
  withBackup(catalog);
  setRules(catalog, "cold/", { remote: far, replicas: count(1) });
  setRules(catalog, "out/", { remote: "none" });
  put(catalog, "cold/a", "x", 1);
  put(catalog, "out/a", "y", 2);
  upload(catalog, far, 1, 1);
  assert.equal(placeOf(catalog, 1), "1: 0 far");
  assert.equal(versionOf(catalog, 2).remote, undefined);

  assignAll(setRules(catalog, "cold/", { remote: null }));
  assert.equal(placeOf(catalog, 1), "1: 0+1? far-");
  refill(catalog, 1);
  applyAll(catalog, release(far, 1));
  assert.equal(placeOf(catalog, 1), "1: 1 safe?");
});

test("Backup remote: there is only one, no rule names it, and it gets no parts of uploads", () => {
  const catalog = new TestCatalog(founding(nodes(1)));
  const remoteId = withBackup(catalog);
  assert.equal(uploadTarget(catalog, rulesFor([], `${allPartsPrefix}1`)), undefined);
  assert.equal(catalog.apply({ type: "set-rules", clientId: ann, folder: "b/", remote: remoteId }).type, "refused");
  assert.equal(catalog.apply(addBackup("second")).type, "refused");
  applyAll(catalog, { type: "set-remote", remoteId, state: "draining" }, addBackup("second"));
  assert.equal(catalog.apply({ type: "set-remote", remoteId, state: "active" }).type, "refused");
});
