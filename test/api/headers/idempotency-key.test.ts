import assert from "node:assert/strict";
import { test } from "node:test";
import { startApi } from "../support/running-api.ts";

const { http, client } = await startApi();
const put = (name: string, key: string) =>
  http.put(`/v1/files/${name}`).set("Authorization", client.basic).set("Idempotency-Key", key).send("bytes");

const good = {
  "a UUID": "8e03978e-40d5-43e8-bc93-6894a57f9324",
  "a word": "again",
  "one character": "1",
  "255 characters": "k".repeat(255),
  "every visible character": String.fromCharCode(...Array.from({ length: 94 }, (_, at) => 33 + at)),
};
for (const [at, [title, key]] of Object.entries(good).entries()) {
  test(`Idempotency-Key: ${title} is a valid key, and is the same key with or without quotes`, async () => {
    const first = await put(`file-${at}`, `"${key}"`);
    const again = await put(`file-${at}`, key);
    assert.deepEqual([first.status, again.status, again.body.outcome], [201, 201, "created"]);
  });
}

test("Idempotency-Key: values that the IETF draft does not allow are still accepted", async () => {
  for (const key of ["two words", '"left open', '"one", "two"', "caf\u00e9"])
    assert.equal((await put(`odd-${key.length}`, key)).status, 201);
});

test("Idempotency-Key: the header is accepted when a resumable upload is created", async () => {
  const reply = await http.post("/v1/uploads").set("Authorization", client.basic).set({
    "Idempotency-Key": "again",
    "Tus-Resumable": "1.0.0",
    "Upload-Length": "5",
    "Upload-Metadata": "name YQ==",
  });
  assert.equal(reply.status, 201);
});
