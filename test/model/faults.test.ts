/** Shrunk sequences on which a node once differed from the reference model. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { describe, run } from "./run.ts";
import { startNodes } from "./server.ts";
import type { Step } from "./steps.ts";

const suspended: readonly Step[] = [
  { verb: "createBucket", bucket: "alpha" },
  { verb: "versioning", bucket: "alpha", status: "Enabled" },
  { verb: "versioning", bucket: "alpha", status: "Suspended" },
];

const faults: Readonly<Record<string, readonly Step[]>> = {
  "a moved file does not keep the count that a rule gave it for its age": [
    { verb: "rule", folder: "alpha/", rules: { later: { afterDays: 1, replicas: 1 } } },
    { verb: "put", name: "alpha/a", size: 20 },
    { verb: "wait", hours: 49 },
    { verb: "move", name: "alpha/a", to: "beta/a" },
  ],
  "a public object elsewhere in the bucket does not keep a folder from being unpublished": [
    { verb: "publish", folder: "alpha/d/" },
    { verb: "s3Put", name: "alpha/a", size: 10, public: true },
    { verb: "unpublish", folder: "alpha/d/" },
  ],
  "a deleted file stays in the trash when its marker null is deleted by id": [
    { verb: "rule", folder: "", rules: { keepVersionsDays: 30 } },
    { verb: "createBucket", bucket: "alpha" },
    { verb: "versioning", bucket: "alpha", status: "Enabled" },
    { verb: "versioning", bucket: "alpha", status: "Suspended" },
    { verb: "put", name: "alpha/d/b", size: 30 },
    { verb: "revertFolder", folder: "alpha/", back: 6 },
    { verb: "s3Delete", name: "alpha/d/b", version: 3 },
  ],
  "a moved file leaves its expired retention behind": [
    { verb: "createBucket", bucket: "alpha", lock: true },
    { verb: "lockBucket", bucket: "alpha", retain: { mode: "COMPLIANCE", days: 1 } },
    { verb: "put", name: "alpha/d/b", size: 40 },
    { verb: "wait", hours: 49 },
    { verb: "move", name: "alpha/d/b", to: "beta/a" },
  ],
  "a rule that deletes old files also removes a lone delete marker": [
    { verb: "createBucket", bucket: "alpha", lock: true },
    { verb: "s3Delete", name: "alpha/d/b" },
    { verb: "rule", folder: "alpha/", rules: { deleteAfterDays: 1 } },
    { verb: "wait", hours: 49 },
  ],
  "an ACL that its bucket has turned off does not make a moved file public": [
    { verb: "createBucket", bucket: "alpha" },
    { verb: "createBucket", bucket: "beta" },
    { verb: "s3Put", name: "alpha/d/b", size: 20, public: true },
    { verb: "s3Put", name: "beta/a", size: 10, public: true },
    { verb: "ownership", bucket: "beta", enforced: true },
    { verb: "move", name: "beta/a", to: "alpha/d/c" },
  ],
  "a revert undoes a move from before versioning was enabled": [
    { verb: "rule", folder: "", rules: { keepVersionsDays: 2 } },
    { verb: "put", name: "alpha/d/c", size: 30 },
    { verb: "move", name: "alpha/d/c", to: "alpha/a" },
    { verb: "versioning", bucket: "alpha", status: "Enabled" },
    { verb: "revertFolder", folder: "", back: 1 },
  ],
  "a revert reports content as lost whose delete marker null was replaced": [
    ...suspended,
    { verb: "s3Put", name: "alpha/d/b", size: 10 },
    { verb: "delete", name: "alpha/d/b" },
    { verb: "s3Put", name: "alpha/d/b", size: 40 },
    { verb: "revertFile", name: "alpha/d/b", back: 2 },
  ],
  "a revert reports content as lost whose delete marker null was replaced by another": [
    ...suspended,
    { verb: "s3Put", name: "alpha/d/b", size: 10 },
    { verb: "s3Delete", name: "alpha/d/b" },
    { verb: "s3Delete", name: "alpha/d/b" },
    { verb: "revertFolder", folder: "alpha/", back: 1 },
  ],
  "while versioning is suspended the history is complete only as far as the undo history": [
    { verb: "rule", folder: "", rules: { keepVersionsDays: 2 } },
    ...suspended,
    { verb: "s3Put", name: "alpha/d/b", size: 10 },
    { verb: "delete", name: "alpha/d/b" },
    { verb: "s3Put", name: "alpha/d/b", size: 40 },
    { verb: "wait", hours: 49 },
    { verb: "revertFolder", folder: "alpha/", back: 2 },
  ],
  "a replaced S3 version that is kept for 0 days frees its quota at once": [
    { verb: "createBucket", bucket: "alpha", lock: true },
    { verb: "rule", folder: "alpha/", rules: { keepVersionsDays: 0 } },
    { verb: "put", name: "alpha/d/b", size: 30 },
    { verb: "put", name: "alpha/a", size: 20 },
    { verb: "quota", bytes: 80 },
    { verb: "s3Put", name: "alpha/d/b", size: 40 },
  ],
  "a moved S3 version stays under its old name, and a revert brings it back after its copy was deleted by id": [
    { verb: "createBucket", bucket: "alpha", lock: true },
    { verb: "s3Put", name: "alpha/d/b", size: 30, public: true, tag: "blue" },
    { verb: "move", name: "alpha/d/b", to: "alpha/a" },
    { verb: "s3Delete", name: "alpha/a", version: 0 },
    { verb: "restore", name: "alpha/d/b", version: 0 },
  ],
  "an undeleted version comes before newer entries of the undo history": [
    { verb: "rule", folder: "", rules: { keepVersionsDays: 2 } },
    { verb: "createBucket", bucket: "alpha" },
    { verb: "versioning", bucket: "alpha", status: "Enabled" },
    { verb: "s3Put", name: "alpha/a", size: 10 },
    { verb: "versioning", bucket: "alpha", status: "Suspended" },
    { verb: "s3Put", name: "alpha/a", size: 30 },
    { verb: "s3Put", name: "alpha/a", size: 20 },
    { verb: "s3Delete", name: "alpha/a", version: 0 },
  ],
  "a revert takes no file from a name that it reports as lost": [
    { verb: "rule", folder: "", rules: { keepVersionsDays: 2 } },
    { verb: "put", name: "alpha/a", size: 10 },
    { verb: "move", name: "alpha/a", to: "alpha/d/b" },
    { verb: "rule", folder: "alpha/d/", rules: { keepVersionsDays: 0 } },
    { verb: "revertFolder", folder: "alpha/", back: 1 },
  ],
  "a revert takes no file from a name that it reports as unchanged": [
    { verb: "rule", folder: "", rules: { keepVersionsDays: 2 } },
    { verb: "put", name: "alpha/a", size: 10 },
    { verb: "put", name: "alpha/d/b", size: 10 },
    { verb: "move", name: "alpha/a", to: "alpha/d/b" },
    { verb: "revertFolder", folder: "alpha/", back: 1 },
  ],
};

for (const [claim, steps] of Object.entries(faults))
  test(`Model: ${claim}`, async () => {
    const failure = await run(startNodes, steps);
    assert.equal(failure && describe(failure), undefined);
  });
