import assert from "node:assert/strict";
import { test } from "node:test";
import { findAlteration } from "../../../../node/api/s3/auth/signature-mismatch.ts";

test("Wrong signatures: a query that is larger than any link is not tried in other forms", () => {
  for (const query of ["a&".repeat(100), `a=${"b".repeat(10_000)}`]) {
    const request = { method: "GET", headers: {} } as Parameters<typeof findAlteration>[0]["request"];
    const textsOf = () => assert.fail("the query was tried");
    assert.equal(findAlteration({ request, query, signature: "0", textsOf, isValid: () => false }), undefined);
  }
});
