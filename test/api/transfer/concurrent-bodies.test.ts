import assert from "node:assert/strict";
import { test } from "node:test";
import { startApi } from "../support/running-api.ts";

test("API: many concurrent large bodies all succeed, and none hits the idle timeout", async () => {
  const api = await startApi({ uploadIdleMs: 5000 });
  const body = Buffer.alloc(300_000, "large");
  const statuses = await Promise.all(
    Array.from({ length: 64 }, async (_, at) => {
      const response = await fetch(`http://127.0.0.1:${api.port}/v1/files/large/${at}`, {
        method: "PUT",
        headers: { authorization: api.client.basic },
        body,
      });
      await response.text();
      return response.status;
    }),
  );
  assert.deepEqual(new Set(statuses), new Set([201]));
});
