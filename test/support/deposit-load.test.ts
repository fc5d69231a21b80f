import assert from "node:assert/strict";
import { test } from "node:test";
import { type ApiClient, Reply } from "./api-client.ts";
import { DepositLoad } from "./deposit-load.ts";
import { sha256Of } from "./sha256.ts";

test("Deposit load: a file is not reported lost just because a node briefly has no leader", async () => {
  const [bytes, others] = [Buffer.from("deposited"), Buffer.from("others")];
  const refusal = Buffer.from('{"type":"/problems/no-quorum"}');
  const replies = [
    new Reply(503, { "content-type": "application/problem+json" }, refusal),
    new Reply(200, {}, bytes),
    new Reply(200, {}, others),
  ];
  const client = { retrieve: async () => replies.shift() ?? assert.fail("too many requests") } as unknown as ApiClient;
  const load = new DepositLoad({ client, nodes: [], writers: 0, replicas: 1, sizeBytes: 0 });
  load.acknowledged.set("f", { sha256: sha256Of(bytes), replicas: 1, startMs: 0, atMs: 0 });
  assert.deepEqual(await load.lostFrom("n1"), []);
  assert.deepEqual(await load.lostFrom("n1"), [`f: 200 ${sha256Of(others)}`]);
});
