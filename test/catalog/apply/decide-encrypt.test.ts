import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { type BlobId, type ClientId, logIndex } from "../../../node/base/ids.ts";
import type { Command } from "../../../node/catalog/commands/command-types.ts";
import { currentLevel } from "../../../node/catalog/model/level.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { secretFingerprint } from "../../../node/catalog/model/secret-fingerprint.ts";
import type { FileRecord, Outcome } from "../../../node/catalog/model/types.ts";
import { countPresent } from "../../../node/catalog/placement/holders.ts";
import { storingMembers } from "../../../node/catalog/placement/members.ts";
import { readEncryptionRun } from "../../../node/catalog/tables/encryption-run.ts";
import { readMembers, readVersionByBlob } from "../../../node/catalog/tables/read-rows.ts";
import { impliedMarker } from "../../../node/catalog/versions/legacy-versions.ts";
import { versionIdOf } from "../../../node/catalog/versions/s3-version-id.ts";
import { examples } from "../../support/long-form.ts";
import { assertCovering } from "../support/covering-walks.ts";
import {
  addKey,
  ann,
  atLevel3,
  bob,
  count,
  deposit,
  edit,
  encryptBlob,
  founderEpoch,
  founding,
  id,
  n1,
  n2,
  n3,
  remove,
  sha,
  TestCatalog,
} from "../support/fixture.ts";
import { put, restore, setRules } from "../support/history-fixture.ts";
import { allFiles, checkCatalog } from "../support/invariant-checker.ts";
import { commandOf, walkMembers } from "../support/random-commands.ts";
import { isMemberStep } from "../support/random-members.ts";
import { remoteCommandsOf, remoteWalk } from "../support/random-remotes.ts";
import { assignAll, placeOf, upload, withRemote } from "../support/remote-fixture.ts";

const codeOf = (outcome: Outcome) => (outcome.type === "refused" ? outcome.code : outcome.type);
const versionOf = (catalog: TestCatalog, blob: number) => readVersionByBlob(catalog, id<BlobId>(blob)) as FileRecord;

/** `in/a` has the plain versions 1 and 2, and is in a folder that encrypts. */
function withPlainVersions(rules: Parameters<typeof setRules>[2] = {}): TestCatalog {
  const catalog = setRules(new TestCatalog(founding([n1, n2, n3]), [ann]), "", { restorableMs: 1e9, ...rules });
  for (const blob of [1, 2]) put(catalog, "in/a", `content ${blob}`, blob);
  return setRules(catalog, "in/", { encryption: "s3" });
}

test("Encrypting a blob: it is refused for too few copies, an edited version, and one that has left or is gone", () => {
  const outcomeAfter = (change: Command | undefined, holders = [n1, n2]) => {
    const catalog = withPlainVersions();
    const command = encryptBlob(versionOf(catalog, 2), 9, holders);
    if (change !== undefined) catalog.apply(change);
    return codeOf(catalog.apply(command));
  };
  assert.equal(outcomeAfter(undefined), "done");
  assert.equal(outcomeAfter(remove({ name: "in/a" })), "done", "the version is in the trash");
  assert.equal(outcomeAfter(undefined, [n1]), "too-few-copies");
  assert.equal(outcomeAfter(edit({ name: "in/a", contentType: "text/plain" })), "precondition-failed");
  assert.equal(outcomeAfter(edit({ name: "in/a", newName: parseFileName("out/a") })), "file-not-found");
  assert.equal(outcomeAfter(remove({ name: "in/a", isPermanent: true })), "file-not-found");
});

test("Encrypting a blob: the version keeps who made it and who deleted it", () => {
  const catalog = setRules(new TestCatalog(), "", { restorableMs: 1e9 });
  const [maker, deleter] = [id<ClientId>(0x101), id<ClientId>(0x102)];
  for (const keyId of [maker, deleter]) catalog.apply(addKey(keyId));
  put(catalog, "a", "content", 1, { provenBy: secretFingerprint(sha(maker)) });
  catalog.apply(remove({ provenBy: secretFingerprint(sha(deleter)) }));
  setRules(catalog, "", { encryption: "s3" });
  catalog.apply(encryptBlob(versionOf(catalog, 1), 9, [n1, n2]));
  const { author, deletedBy } = versionOf(catalog, 9);
  assert.deepEqual([author?.keyId, deletedBy?.keyId], [maker, deleter]);
});

test("Encrypting a blob: it does not give up the replica that blocks a drain", () => {
  const catalog = new TestCatalog();
  catalog.deposited(deposit("content", 1, [n1, n2, n3], { replicas: count(3) }));
  catalog.apply({ type: "set-store", encryption: "s3" });
  catalog.apply({ type: "drain-member", node: n3, membershipEpoch: founderEpoch, cancel: false });
  assert.equal(codeOf(catalog.apply(encryptBlob(versionOf(catalog, 1), 9, [n1, n2]))), "forbidden");
});

test("Encrypting a blob: it does not give up the replica on a remote that the file is leaving", () => {
  const catalog = new TestCatalog();
  const remote = withRemote(catalog);
  put(setRules(catalog, "", { remote }), "a", "content", 1);
  upload(catalog, remote, 1, 1);
  assignAll(setRules(catalog, "", { remote: "none", encryption: "s3" }));
  assert.match(placeOf(catalog, 1), /far-$/);
  assert.equal(codeOf(catalog.apply(encryptBlob(versionOf(catalog, 1), 9, [n1, n2]))), "forbidden");
});

test("Encryption: a plain deposit that was under way when it was turned on is refused", () => {
  assert.equal(codeOf(put(withPlainVersions(), "in/late", "content", 3)), "must-encrypt");
});

test("Encrypting a blob: the version stays on as many machines", () => {
  const founders = founding([n1, n2, n3]);
  const members = founders.members.map((member) => ({ ...member, machine: member.id === n3 ? "other" : "one" }));
  const catalog = new TestCatalog({ ...founders, members });
  catalog.deposited(deposit("content", 1, [n1, n3]));
  catalog.apply({ type: "set-store", encryption: "s3" });
  assert.equal(codeOf(catalog.apply(encryptBlob(versionOf(catalog, 1), 8, [n1, n2]))), "node-busy");
  assert.equal(codeOf(catalog.apply(encryptBlob(versionOf(catalog, 1), 9, [n2, n3]))), "done");
});

test("Encrypting a blob: a delete marker of level 3 that is not migrated yet keeps its id", () => {
  const catalog = setRules(atLevel3(), "b/", { s3Versions: "enabled" });
  put(catalog, "b/a", "content", 1);
  catalog.apply(remove({ name: "b/a" }));
  catalog.apply({ type: "raise-level", level: currentLevel });
  catalog.apply({ type: "set-store", encryption: "s3" });
  assert.equal(codeOf(catalog.apply(encryptBlob(versionOf(catalog, 1), 9, [n1, n2]))), "done");
  assert.equal(impliedMarker(catalog, versionOf(catalog, 1), true)?.id, id(1));
});

test("Encrypting a blob: a revert that was planned before it still finds its version", () => {
  const catalog = withPlainVersions();
  catalog.apply(encryptBlob(versionOf(catalog, 1), 9, [n1, n2]));
  assert.equal(codeOf(catalog.apply(restore("in/a", 1))), "edited");
  assert.equal(versionOf(catalog, 1).name, "in/a");
  checkCatalog(catalog);
});

test("Encrypting a blob: the copy that a later move makes is another version", () => {
  const catalog = withPlainVersions({ s3Versions: "enabled" });
  const command = encryptBlob(versionOf(catalog, 2), 9, [n1, n2]);
  catalog.apply(command);
  const { sizeBytes, sha256, copies } = command;
  const copy = { blobId: id<BlobId>(10), sizeBytes, sha256, copies };
  catalog.apply(edit({ name: "in/a", newName: parseFileName("in/b"), copy }));
  assert.deepEqual(
    [2, 10].map((blob) => versionIdOf(versionOf(catalog, blob))),
    [id(2), id(10)],
  );
  checkCatalog(catalog);
});

test("Encrypting a blob: anywhere in a random walk it changes only the blob and its placement", async () => {
  const seen = new Set<string>();
  const rest = ({ blob: _, holders: __, remote: ___, replicas: ____, cappedFrom: _____, ...fields }: FileRecord) =>
    fields;
  await assertCovering(
    fc.property(remoteWalk, (walk) => {
      const catalog = new TestCatalog(founding(walkMembers), [ann, bob]);
      for (const [at, step] of walk.entries()) {
        const serial = 1000 + 2 * at;
        if (step.type === "remote") for (const each of remoteCommandsOf(catalog, step, serial)) catalog.apply(each);
        else if (!isMemberStep(step)) catalog.apply(commandOf(catalog, step, serial));
        const plain = allFiles(catalog).filter(({ blob }) => blob.seal === undefined);
        const file = at % 8 === 7 ? plain[at % plain.length] : undefined;
        if (file === undefined) continue;
        catalog.apply({ type: "set-store", encryption: "s3" });
        const outcome = catalog.apply(encryptBlob(file, serial + 1, walkMembers));
        catalog.apply({ type: "set-store", encryption: null });
        checkCatalog(catalog);
        if (outcome.type === "refused") continue;
        const after = readVersionByBlob(catalog, file.blob.blobId) as FileRecord;
        assert.deepEqual([rest(after), versionIdOf(after)], [rest(file), versionIdOf(file)]);
        assert.ok(countPresent(after.holders) >= Math.min(file.replicas, storingMembers(readMembers(catalog)).length));
        seen.add(file.ended === undefined ? "current" : "noncurrent").add(`remote ${file.remote?.state}`);
      }
      checkCatalog(catalog);
    }),
    { numRuns: examples(25, 150), seen, wanted: ["current", "noncurrent", "remote present", "remote missing"] },
  );
});

test("Request to encrypt: a pass's result ends its own request, and neither undoes a stop nor ends a newer one", () => {
  const catalog = withPlainVersions();
  const request = (isRunning: boolean) => catalog.apply({ type: "request-encryption", isRunning });
  const since = logIndex(catalog.next);
  const isRunningAfterNote = (isRunning: boolean, served = since) => {
    catalog.apply({ type: "note-encryption", since: served, isRunning, failed: 0, failures: [] });
    return readEncryptionRun(catalog)?.isRunning;
  };
  request(true);
  request(false);
  assert.equal(isRunningAfterNote(true), false);
  request(true);
  const newer = catalog.meta.applied.index;
  assert.equal(isRunningAfterNote(false), true);
  assert.equal(isRunningAfterNote(false, newer), false);
});
