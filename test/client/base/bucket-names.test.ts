import assert from "node:assert/strict";
import { test } from "node:test";
import { isBucketName, suggestBucketName } from "../../../client/index.ts";

test("Bucket names: the suggestion for any folder is a bucket name that resembles it", () => {
  const suggestions = {
    "my.photos": "my.photos",
    Photos: "photos",
    "Férias 2026!": "ferias-2026",
    "a..b": "a-b",
    "10.0.0.1": "10-0-0-1",
    HR: "hr-bucket",
    写真: "files",
    "all-files": "all-files-bucket",
    [`${"a".repeat(62)} b`]: "a".repeat(62),
  };
  for (const [name, suggestion] of Object.entries(suggestions)) {
    assert.equal(suggestBucketName(name), suggestion);
    assert.equal(isBucketName(suggestion), true);
    assert.equal(isBucketName(name), name === suggestion);
  }
});
