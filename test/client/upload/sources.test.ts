import assert from "node:assert/strict";
import { createReadStream } from "node:fs";
import { Readable } from "node:stream";
import { describe, test } from "node:test";
import { DepositoClient, OperatorClient, type Source } from "../../../client/index.ts";
import { startApi } from "../../api/support/running-api.ts";

describe("Library: deposit sources", async () => {
  const api = await startApi();
  const client = new DepositoClient({ endpoints: [`http://127.0.0.1:${api.port}`], ...api.client });

  test("every binary type of the runtime is accepted", async () => {
    const bytes = Uint8Array.from([0, 1, 2, 3]);
    const sources = [bytes.buffer, new DataView(bytes.buffer), new Uint16Array(bytes.buffer), new Blob([bytes])];
    for (const source of sources) {
      await client.put("bytes", source);
      assert.deepEqual(await (await client.get("bytes")).bytes(), bytes);
    }
  });

  test("a source that does not yield bytes is refused with the cause", async () => {
    const refusals: readonly (readonly [unknown, RegExp])[] = [
      [undefined, /^source: undefined is not a string, buffer, Blob, stream or function$/],
      [{ a: 1 }, /^source: /],
      [Readable.from(["text"]), /found a string; open the stream without an encoding$/],
      [() => "text", /must return a stream of bytes$/],
    ];
    for (const [source, message] of refusals)
      await assert.rejects(client.put("none", source as Source), { name: "TypeError", message });
  });

  test("endpoints that are not a list are refused with an example", () => {
    const endpoints = "http://127.0.0.1:4001" as unknown as string[];
    assert.throws(() => new DepositoClient({ ...api.client, endpoints }), /must be a list .* \["http/);
  });

  test("an admin token with characters that are invalid in a header is refused as unauthenticated", () => {
    const sign = () => new OperatorClient({ endpoints: ["http://127.0.0.1:4001"], adminToken: "\u201ctoken\u201d" });
    assert.throws(sign, { slug: "unauthenticated", status: 401 });
  });

  test("a missing file rejects the deposit and does not crash the process", async () => {
    await assert.rejects(client.put("none", createReadStream("missing")), { code: "ENOENT" });
    await assert.rejects(client.get("none"), { slug: "file-not-found" });
  });
});
