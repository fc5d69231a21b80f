import assert from "node:assert/strict";
import { test } from "node:test";
import type { BlobId } from "../../../node/base/ids.ts";
import type { ObjectId, SavedCopy } from "../../../node/catalog/model/remote-types.ts";
import { readObject } from "../../../node/catalog/remotes/read-remotes.ts";
import { ann, deposit, founding, id, remove, TestCatalog } from "../support/fixture.ts";
import { setRules } from "../support/history-fixture.ts";
import { checkCatalog } from "../support/invariant-checker.ts";
import { walkMembers } from "../support/random-commands.ts";
import { applyAll, sealedBytes, upload, versionOf, withRemote } from "../support/remote-fixture.ts";

/** Blob 1 was uploaded in object 9, and its file has been deleted. */
function withDeadObject() {
  const catalog = new TestCatalog(founding(walkMembers), [ann]);
  const remoteId = withRemote(catalog);
  setRules(catalog, "", { remote: remoteId });
  applyAll(catalog, deposit("saved", 1, walkMembers));
  upload(catalog, remoteId, 9, 1);
  applyAll(catalog, remove());
  const objectId = id<ObjectId>(9);
  const restore = (blob: number, name: string, fields: Partial<SavedCopy> = {}) => {
    const savedCopy = { remoteId, objectId, offset: 0, sealedId: id<BlobId>(1), sealedBytes, ...fields };
    applyAll(catalog, deposit("saved", blob, walkMembers, { name, savedCopy }));
    checkCatalog(catalog, true);
    return versionOf(catalog, blob).remote?.state;
  };
  return { catalog, remoteId, objectId, restore };
}

test("Restored file: it takes its old place on the remote, which a second file cannot share", () => {
  const { catalog, remoteId, objectId, restore } = withDeadObject();

  assert.deepEqual([restore(2, "a"), restore(3, "b")], ["present", "missing"]);

  assert.partialDeepStrictEqual(readObject(catalog, remoteId, objectId), { liveBlobs: 1, isRevived: true });
  assert.equal(catalog.apply({ type: "retire-objects", remoteId, objectIds: [objectId] }).type, "refused");
});

test("Restored file: it is uploaded if its object is being deleted, or has no such place", () => {
  const { catalog, remoteId, objectId, restore } = withDeadObject();
  assert.equal(restore(2, "a", { offset: sealedBytes }), "missing");
  assert.equal(restore(3, "b", { objectId: id<ObjectId>(8) }), "missing");

  applyAll(catalog, { type: "retire-objects", remoteId, objectIds: [objectId] });

  assert.equal(restore(4, "c"), "missing");
});

test("Restored file: it follows today's rules, which may name another remote or none", () => {
  const { catalog, restore } = withDeadObject();
  setRules(catalog, "other/", { remote: withRemote(catalog, "other") });
  setRules(catalog, "near/", { remote: "none" });

  assert.deepEqual([restore(2, "other/a"), restore(3, "near/a")], ["missing", undefined]);
});
