import assert from "node:assert/strict";
import { test } from "node:test";
import { parseUploadMetadata } from "../../../../node/api/http/uploads/upload-metadata.ts";

test("Upload metadata: an empty guard is refused, because it would protect nothing", () => {
  for (const key of ["sha256", "ifMatch", "ifNoneMatch", "idempotencyKey"])
    for (const value of ["", null])
      assert.throws(() => parseUploadMetadata({ name: "a", [key]: value }), { code: "invalid-header" }, key);
});
