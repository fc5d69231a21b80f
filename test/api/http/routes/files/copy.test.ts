import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import { assertProblem } from "../../../support/problem-assertions.ts";
import { startApi } from "../../../support/running-api.ts";

const { http, client } = await startApi();
const copy = (name: string, fields: Record<string, string> = {}) =>
  http
    .post(`/v1/copies/${name}`)
    .set({ Authorization: client.basic, ...fields })
    .send({ from: "source" });
await http.put("/v1/files/source").set("Authorization", client.basic).send("bytes");

test("Copies: a retry returns the outcome of the first attempt", async () => {
  for (const outcome of ["created", "unchanged"]) {
    const key = { "Idempotency-Key": randomUUID() };
    assert.equal((await copy("twice", key)).body.outcome, outcome);
    assert.equal((await copy("twice", key)).body.outcome, outcome);
  }
});

test("Copies: a Deposito-Replicas header is refused, because the replica count belongs in the body", async () => {
  assertProblem(await copy("counted", { "Deposito-Replicas": "3" }), "invalid-header");
});
