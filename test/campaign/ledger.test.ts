import assert from "node:assert/strict";
import { test } from "node:test";
import { Reply } from "../support/api-client.ts";
import { sha256Of } from "../support/sha256.ts";
import { Ledger, type LedgerClient } from "./ledger.ts";

test("Campaign: a name is not changed again while a deposit with a lost response could still take effect after that change", async () => {
  const done = new AbortController();
  const ledger = new Ledger();
  const calls: string[] = [];
  /** Makes the writer remove whatever it may, and retry after a lost response. */
  const random = () => (calls.at(-1)?.startsWith("lost") ? 0.9 : 0.05);
  const client: LedgerClient = {
    deposit: async (_node, name, body) => {
      assert.ok(body instanceof Uint8Array);
      if (calls.length === 0) {
        calls.push(`lost ${name}`);
        throw new Error("no answer");
      }
      calls.push(`deposited ${name}`);
      if (calls.length === 4) done.abort();
      const placement = [{ node: "n1", state: "present" }];
      const record = { name, sha256: sha256Of(body), replicas: 1, outcome: "created", placement };
      return new Reply(201, {}, Buffer.from(JSON.stringify(record)));
    },
    remove: async (_node, name) => {
      calls.push(`removed ${name}`);
      if (calls.length === 4) done.abort();
      return new Reply(204, {}, Buffer.alloc(0));
    },
    edit: () => assert.fail("no replica count is changed"),
  };
  await ledger.runWriters({ client, writers: 1, nodes: () => ["n1"], random, end: done.signal });
  assert.deepEqual(calls, ["lost kept/0/0", "deposited kept/0/0", "deposited kept/0/1", "removed kept/0/1"]);
});
