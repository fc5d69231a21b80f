/** Regression tests: shrunk sequences that exposed a difference between a node and the reference model. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { run } from "./run.ts";
import { startNodes } from "./server.ts";
import { describe } from "./shrink.ts";
import type { Step } from "./steps.ts";

const suspended: readonly Step[] = [
  { operation: "createBucket", bucket: "alpha" },
  { operation: "versioning", bucket: "alpha", status: "Enabled" },
  { operation: "versioning", bucket: "alpha", status: "Suspended" },
];

/** Makes a version current again after `steps` have added to the undo history, and then deletes the file. */
function undeletedBehind(...steps: readonly Step[]): readonly Step[] {
  return [
    { operation: "rule", folder: "", rules: { keepVersionsDays: 2 } },
    { operation: "createBucket", bucket: "alpha" },
    { operation: "versioning", bucket: "alpha", status: "Enabled" },
    { operation: "put", name: "alpha/a", size: 1000 },
    { operation: "versioning", bucket: "alpha", status: "Suspended" },
    ...steps,
    { operation: "s3Delete", name: "alpha/a", version: 0 },
    { operation: "delete", name: "alpha/a" },
  ];
}

const faults: Readonly<Record<string, readonly Step[]>> = {
  "a folder's revert deletes an encrypted file": [
    { operation: "rule", folder: "", rules: { keepVersionsDays: 2, encryption: "sse-s3" } },
    { operation: "put", name: "alpha/a", size: 1000 },
    { operation: "revertFolder", folder: "alpha/", back: 1 },
  ],
  "a bucket's trash does not expire its S3 versions": [
    { operation: "trash", bucket: "alpha", days: 1 },
    { operation: "versioning", bucket: "alpha", status: "Enabled" },
    { operation: "put", name: "alpha/a", size: 1000 },
    { operation: "put", name: "alpha/a", size: 2000 },
  ],
  "a rename does not revive a rule that a lifecycle configuration overrides": [
    { operation: "rule", folder: "alpha/", rules: { deleteAfterDays: 1 } },
    { operation: "lifecycle", bucket: "alpha", rules: [{ folder: "alpha/", deleteAfterDays: 30 }] },
    { operation: "rename", from: "alpha/", into: "beta/" },
  ],
  "a moved file does not keep the replica count that an age rule gave it": [
    { operation: "rule", folder: "alpha/", rules: { later: { afterDays: 1, replicas: 1 } } },
    { operation: "put", name: "alpha/a", size: 2000 },
    { operation: "wait", hours: 49 },
    { operation: "move", name: "alpha/a", to: "beta/a" },
  ],
  "a public object elsewhere in the bucket does not prevent unpublishing a folder": [
    { operation: "publish", folder: "alpha/d/" },
    { operation: "s3Put", name: "alpha/a", size: 1000, public: true },
    { operation: "unpublish", folder: "alpha/d/" },
  ],
  "a deleted file stays in the trash when its null delete marker is deleted by id": [
    { operation: "rule", folder: "", rules: { keepVersionsDays: 30 } },
    { operation: "createBucket", bucket: "alpha" },
    { operation: "versioning", bucket: "alpha", status: "Enabled" },
    { operation: "versioning", bucket: "alpha", status: "Suspended" },
    { operation: "put", name: "alpha/d/b", size: 3000 },
    { operation: "revertFolder", folder: "alpha/", back: 6 },
    { operation: "s3Delete", name: "alpha/d/b", version: 3 },
  ],
  "a moved file does not keep its expired retention": [
    { operation: "createBucket", bucket: "alpha", lock: true },
    { operation: "lockBucket", bucket: "alpha", retain: { mode: "COMPLIANCE", days: 1 } },
    { operation: "put", name: "alpha/d/b", size: 4000 },
    { operation: "wait", hours: 49 },
    { operation: "move", name: "alpha/d/b", to: "beta/a" },
  ],
  "a rule that deletes old files also removes a lone delete marker": [
    { operation: "createBucket", bucket: "alpha", lock: true },
    { operation: "s3Delete", name: "alpha/d/b" },
    { operation: "rule", folder: "alpha/", rules: { deleteAfterDays: 1 } },
    { operation: "wait", hours: 49 },
  ],
  "an ACL that its bucket has disabled does not make a moved file public": [
    { operation: "createBucket", bucket: "alpha" },
    { operation: "createBucket", bucket: "beta" },
    { operation: "s3Put", name: "alpha/d/b", size: 2000, public: true },
    { operation: "s3Put", name: "beta/a", size: 1000, public: true },
    { operation: "ownership", bucket: "beta", enforced: true },
    { operation: "move", name: "beta/a", to: "alpha/d/c" },
  ],
  "a revert undoes a move from before versioning was enabled": [
    { operation: "rule", folder: "", rules: { keepVersionsDays: 2 } },
    { operation: "put", name: "alpha/d/c", size: 3000 },
    { operation: "move", name: "alpha/d/c", to: "alpha/a" },
    { operation: "versioning", bucket: "alpha", status: "Enabled" },
    { operation: "revertFolder", folder: "", back: 1 },
  ],
  "a revert reports content as lost if its null delete marker was replaced by a version": [
    ...suspended,
    { operation: "s3Put", name: "alpha/d/b", size: 1000 },
    { operation: "delete", name: "alpha/d/b" },
    { operation: "s3Put", name: "alpha/d/b", size: 4000 },
    { operation: "revertFile", name: "alpha/d/b", back: 2 },
  ],
  "a revert reports content as lost if its null delete marker was replaced by another marker": [
    ...suspended,
    { operation: "s3Put", name: "alpha/d/b", size: 1000 },
    { operation: "s3Delete", name: "alpha/d/b" },
    { operation: "s3Delete", name: "alpha/d/b" },
    { operation: "revertFolder", folder: "alpha/", back: 1 },
  ],
  "while versioning is suspended, the history is complete only as far back as the undo history": [
    { operation: "rule", folder: "", rules: { keepVersionsDays: 2 } },
    ...suspended,
    { operation: "s3Put", name: "alpha/d/b", size: 1000 },
    { operation: "delete", name: "alpha/d/b" },
    { operation: "s3Put", name: "alpha/d/b", size: 4000 },
    { operation: "wait", hours: 49 },
    { operation: "revertFolder", folder: "alpha/", back: 2 },
  ],
  "a replaced S3 version that is kept for 0 days frees its quota at once": [
    { operation: "createBucket", bucket: "alpha" },
    { operation: "versioning", bucket: "alpha", status: "Enabled" },
    { operation: "put", name: "alpha/d/b", size: 3000 },
    { operation: "versioning", bucket: "alpha", status: "Suspended" },
    { operation: "rule", folder: "alpha/", rules: { keepVersionsDays: 0 } },
    { operation: "put", name: "alpha/a", size: 2000 },
    { operation: "quota", bytes: 8900 },
    { operation: "s3Put", name: "alpha/d/b", size: 4000 },
  ],
  "a noncurrent null version that a write replaces frees its quota for that write": [
    { operation: "put", name: "alpha/a", size: 3000 },
    { operation: "versioning", bucket: "alpha", status: "Enabled" },
    { operation: "put", name: "alpha/a", size: 1000 },
    { operation: "versioning", bucket: "alpha", status: "Suspended" },
    { operation: "quota", bytes: 5900 },
    { operation: "put", name: "alpha/a", size: 4000 },
  ],
  "a moved S3 version stays under its old name, and can be restored after its copy was deleted by id": [
    { operation: "createBucket", bucket: "alpha", lock: true },
    { operation: "s3Put", name: "alpha/d/b", size: 3000, public: true, tag: "blue" },
    { operation: "move", name: "alpha/d/b", to: "alpha/a" },
    { operation: "s3Delete", name: "alpha/a", version: 0 },
    { operation: "restore", name: "alpha/d/b", version: 0 },
  ],
  "an undeleted version is listed before newer entries of the undo history": [
    { operation: "rule", folder: "", rules: { keepVersionsDays: 2 } },
    { operation: "createBucket", bucket: "alpha" },
    { operation: "versioning", bucket: "alpha", status: "Enabled" },
    { operation: "s3Put", name: "alpha/a", size: 1000 },
    { operation: "versioning", bucket: "alpha", status: "Suspended" },
    { operation: "s3Put", name: "alpha/a", size: 3000 },
    { operation: "s3Put", name: "alpha/a", size: 2000 },
    { operation: "s3Delete", name: "alpha/a", version: 0 },
  ],
  "the past shows an undeleted version that is older than a replaced delete marker": [
    ...undeletedBehind({ operation: "delete", name: "alpha/a" }, { operation: "s3Put", name: "alpha/a", size: 2000 }),
    { operation: "revertFile", name: "alpha/a", back: 1 },
  ],
  "the past shows a version that is undeleted by deleting the copy that a revert made of it": [
    ...undeletedBehind({ operation: "delete", name: "alpha/a" }, { operation: "revertFile", name: "alpha/a", back: 1 }),
    { operation: "revertFile", name: "alpha/a", back: 1 },
  ],
  "a new period replaces the one that versions had kept, also in a subfolder with rules of other kinds": [
    { operation: "rule", folder: "alpha/", rules: { keepVersionsDays: 30 } },
    { operation: "rule", folder: "alpha/d/", rules: { replicas: 3 } },
    { operation: "put", name: "alpha/d/b", size: 1000 },
    { operation: "put", name: "alpha/d/b", size: 2000 },
    { operation: "rule", folder: "alpha/", rules: { keepVersionsDays: null } },
    { operation: "rule", folder: "alpha/", rules: { keepVersionsDays: 1 } },
  ],
  "the past shows an undeleted version that is older than a replaced null version": [
    ...undeletedBehind(
      { operation: "s3Put", name: "alpha/a", size: 2000 },
      { operation: "s3Put", name: "alpha/a", size: 3000 },
    ),
    { operation: "revertFolder", folder: "alpha/", back: 1 },
  ],
  "the past shows an undeleted version that is older than a move": [
    ...undeletedBehind(
      { operation: "s3Put", name: "alpha/a", size: 2000 },
      { operation: "move", name: "alpha/a", to: "beta/a" },
    ),
    { operation: "revertFolder", folder: "alpha/", back: 1 },
  ],
  "a deposit of the same bytes gets a longer compliance default in place of its governance retention": [
    { operation: "lockFolder", folder: "alpha/", retain: { mode: "GOVERNANCE", days: 1 } },
    { operation: "put", name: "alpha/a", size: 1000 },
    { operation: "lockFolder", folder: "alpha/", retain: { mode: "COMPLIANCE", days: 3 } },
    { operation: "put", name: "alpha/a", size: 1000 },
  ],
  "a new content type resets a file's age": [
    { operation: "put", name: "alpha/a", size: 1000 },
    { operation: "rule", folder: "alpha/", rules: { deleteAfterDays: 2 } },
    { operation: "wait", hours: 49 },
    { operation: "edit", name: "alpha/a", html: true },
    { operation: "wait", hours: 49 },
  ],
  "a purge up to a version keeps the newer ones hidden behind their delete marker": [
    { operation: "createBucket", bucket: "alpha" },
    { operation: "versioning", bucket: "alpha", status: "Enabled" },
    { operation: "s3Put", name: "alpha/a", size: 1000 },
    { operation: "s3Put", name: "alpha/a", size: 2000 },
    { operation: "s3Put", name: "alpha/a", size: 3000 },
    { operation: "s3Delete", name: "alpha/a" },
    { operation: "purgeFile", name: "alpha/a", version: 1, isBound: true },
    { operation: "purgeFolder", folder: "alpha/", upTo: { name: "alpha/a", version: 0 } },
  ],
  "a revert does not move a file away from a name that it reports as lost": [
    { operation: "rule", folder: "", rules: { keepVersionsDays: 2 } },
    { operation: "put", name: "alpha/a", size: 1000 },
    { operation: "move", name: "alpha/a", to: "alpha/d/b" },
    { operation: "rule", folder: "alpha/d/", rules: { keepVersionsDays: 0 } },
    { operation: "revertFolder", folder: "alpha/", back: 1 },
  ],
  "a revert does not move a file away from a name that it reports as unchanged": [
    { operation: "rule", folder: "", rules: { keepVersionsDays: 2 } },
    { operation: "put", name: "alpha/a", size: 1000 },
    { operation: "put", name: "alpha/d/b", size: 1000 },
    { operation: "move", name: "alpha/a", to: "alpha/d/b" },
    { operation: "revertFolder", folder: "alpha/", back: 1 },
  ],
};

for (const [claim, steps] of Object.entries(faults))
  test(`Model: ${claim}`, async () => {
    const failure = await run(startNodes, steps);
    assert.equal(failure && describe(failure), undefined);
  });

test("Model: a cold S3 version that is deposited again gets the default lock instead of its expired one", async () => {
  const failure = await run(
    () => startNodes({ hasRemote: true }),
    [
      { operation: "rule", folder: "alpha/", rules: { remote: "far", later: { afterDays: 1, replicas: 1 } } },
      { operation: "lockFolder", folder: "alpha/", retain: { mode: "GOVERNANCE", days: 1 } },
      { operation: "put", name: "alpha/a", size: 1000 },
      { operation: "wait", hours: 49 },
      { operation: "put", name: "alpha/a", size: 1000 },
    ],
  );
  assert.equal(failure && describe(failure), undefined);
});

test("Model: a deposit of the bytes that a cold S3 version has makes a new version", async () => {
  const failure = await run(
    () => startNodes({ hasRemote: true }),
    [
      { operation: "createBucket", bucket: "alpha", lock: true },
      { operation: "rule", folder: "alpha/", rules: { remote: "far" } },
      { operation: "s3Put", name: "alpha/a", size: 1000, replicas: 1, hold: true, tag: "red", public: true },
      { operation: "put", name: "alpha/a", size: 1000, by: "adder" },
      { operation: "put", name: "alpha/a", size: 1000 },
    ],
  );
  assert.equal(failure && describe(failure), undefined);
});

test("Model: an add-only key makes a bucket through WebDAV, which gets no trash", async () => {
  const failure = await run(startNodes, [
    { operation: "davMakeFolder", folder: "beta/", by: "adder" },
    { operation: "put", name: "beta/a", size: 1000 },
    { operation: "davDelete", name: "beta/a" },
  ]);
  assert.equal(failure && describe(failure), undefined);
});
