import assert from "node:assert/strict";
import { test } from "node:test";
import { UploadCutOff } from "../../../client/errors.ts";
import { DepositoClient, NodesUnreachable } from "../../../client/index.ts";

/** Uploads through a proxy that resets the upload, as a browser sees it, and answers the probe with `livezStatus`. */
function upload(livezStatus: number): Promise<unknown> {
  const fetch: typeof globalThis.fetch = async (_url, init) => {
    if (init?.method === "GET") return new Response(null, { status: livezStatus });
    throw new TypeError("Failed to fetch");
  };
  const options = { endpoints: ["http://127.0.0.1:1"], clientId: "a", secret: "b", fetch, retry: { timeoutMs: 0 } };
  return new DepositoClient(options).put("big", new Uint8Array(2 << 20));
}

test("Library: an upload that is cut off while the node answers points to a proxy's size limit", async () => {
  await assert.rejects(
    upload(200),
    (error) => error instanceof UploadCutOff && /size limit of any proxy/.test(error.message),
  );
});

test("Library: an upload that is cut off because the node is down does not", async () => {
  await assert.rejects(upload(502), (error) => error instanceof NodesUnreachable && !/proxy/.test(error.message));
});
