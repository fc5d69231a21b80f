import assert from "node:assert/strict";
import { test } from "node:test";
import { InProcessCluster, someBytes } from "../../support/in-process-cluster.ts";

test("Deposit: a missing content type is detected from the name and the bytes, and an explicit one is kept", async () => {
  const cluster = await InProcessCluster.start({ nodes: 1 });
  const typeOf = async (name: string, bytes: Buffer, more = {}) =>
    (await cluster.deposit(0, name, bytes, { replicas: 1, ...more })).record.contentType;
  const text = Buffer.from("São João\n".repeat(10_000)); // too large to be buffered, so chunk boundaries split characters
  assert.equal(await typeOf("notes.txt", text), "text/plain; charset=utf-8");
  assert.equal(
    await typeOf("notes.txt", Buffer.from("São", "latin1")),
    "text/plain",
    "new bytes get their own charset",
  );
  assert.equal(await typeOf("cat.jpg", someBytes(100)), "image/jpeg");
  assert.equal(await typeOf("cat", someBytes(100)), "application/octet-stream");
  assert.equal(await typeOf("chosen.txt", text, { contentType: "text/markdown" }), "text/markdown");
  assert.equal(await typeOf("chosen.txt", Buffer.from("more")), "text/markdown");
  const again = await cluster.deposit(0, "notes.txt", Buffer.from("São", "latin1"), { replicas: 1 });
  assert.equal(again.outcome, "unchanged");
});
