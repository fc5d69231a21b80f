import assert from "node:assert/strict";
import { test } from "node:test";
import type { Grant } from "../../node/depot/grant.ts";
import { newUploadId } from "../../node/door/s3/multipart/unfinished.ts";

test("S3: the id of an upload never begins with a dash, which aws would take for an option", () => {
  const id = newUploadId({ tag: "" } as Grant, { secret: (count) => Buffer.alloc(count, 0xf8) });
  assert.match(id, /^\w/);
});
