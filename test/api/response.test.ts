import assert from "node:assert/strict";
import { once } from "node:events";
import { IncomingMessage, ServerResponse } from "node:http";
import { Socket } from "node:net";
import { test } from "node:test";
import { endStartedResponse } from "../../node/api/response.ts";
import { systemClock } from "../../node/base/clock.ts";

const chunkBytes = 64 * 1024;

/** Returns the length that a chunk still has after it has arrived behind the response. */
async function lengthAfterDrain({ hasReader }: { readonly hasReader: boolean }): Promise<number> {
  const request = new IncomingMessage(new Socket());
  request.headers = { "content-length": String(chunkBytes) };
  if (hasReader) request.on("data", () => undefined);
  const response = new ServerResponse(request) as Parameters<typeof endStartedResponse>[0]["response"];
  endStartedResponse({ request, response, clock: systemClock }, new Uint8Array());
  const chunk = Buffer.alloc(chunkBytes);
  request.push(chunk);
  request.push(null);
  await once(request, "end");
  return chunk.length;
}

test("Responses: the rest of a refused body is freed as it arrives, unless something still reads it", async () => {
  assert.equal(await lengthAfterDrain({ hasReader: false }), 0);
  assert.equal(await lengthAfterDrain({ hasReader: true }), chunkBytes);
});
