import assert from "node:assert/strict";
import { test } from "node:test";
import { newUploadId } from "../../../../node/service/multipart/upload-store.ts";
import type { Grant } from "../../../../node/service/request/grant.ts";

test("S3: an upload id never starts with a dash, which the AWS CLI would parse as an option", () => {
  const id = newUploadId({ tag: "" } as Grant, { secret: (count) => Buffer.alloc(count, 0xf8) });
  assert.match(id, /^\w/);
});
