import assert from "node:assert/strict";
import { test } from "node:test";
import { FileKey } from "../../../../node/encryption/file-key.ts";
import { testKey } from "../../../support/test-keys.ts";
import { startCliUser } from "../../support/cli-user.ts";

test("stat: shows a file's encryption, and no SHA-256 where a customer's key hides it", async () => {
  const { api, run } = await startCliUser();
  const bytes = Buffer.from("text");
  await api.cluster.deposit(0, "a", bytes);
  await api.cluster.deposit(0, "b", bytes, { encryption: { kind: "s3", key: testKey } });
  await api.cluster.deposit(0, "c", bytes, { encryption: { kind: "customer", key: new FileKey(Buffer.alloc(32, 7)) } });
  const { stdout } = await run(["stat", "a", "b", "c"]);
  const lines = stdout.replaceAll(/ +/g, " ").match(/^\w$|sha256|encryption \S+/gm);
  assert.deepEqual(lines, ["a", "sha256", "b", "sha256", "encryption sse-s3", "c", "encryption sse-c"]);
});

test("stat and history: name who made a version, and who deleted it", async () => {
  const { api, client, run } = await startCliUser();
  await api.service.rules.set(api.cluster.grant, "", { restorableMs: 86_400_000 });
  await client.put("a", "text");
  assert.match((await run(["stat", "a"])).stdout, /made by +the client's secret\n/);
  assert.match((await run(["history", "a"])).stdout, /kept until +made by\n.* the client's secret\n$/);
  await run(["rm", "a"]);
  const { stdout } = await run(["history", "/", "--deleted"]);
  assert.match(stdout, /made by +deleted by +file\n.* the client's secret +the client's secret +a\n$/);
});
