import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../support/manual-clock.ts";
import { assertProblem } from "../support/problem-assertions.ts";
import { startApi } from "../support/running-api.ts";

const clock = new ManualClock();
const { http, client, service } = await startApi({ clock });
const file = (method: "get" | "put" | "delete", name: string) =>
  http[method](`/v1/files/${name}`).set("Authorization", client.basic);
const patch = (name: string) => http.patch(`/v1/records/${name}`).set("Authorization", client.basic);

/** Deposits a file. Returns an `If-Unmodified-Since` header with the date that a reader gets a few seconds later. */
async function dateOf(name: string): Promise<Record<string, string>> {
  await file("put", name).send("first");
  clock.advance(5000);
  const { headers } = await file("get", name);
  return { "If-Unmodified-Since": headers["last-modified"] ?? "" };
}

test("If-Unmodified-Since: an unmodified file can be replaced, edited and deleted (RFC 9110 §13.1.4)", async () => {
  const seen = await dateOf("same");
  assert.equal((await patch("same").set(seen).send({ replicas: 3 })).status, 200);
  const again = await dateOf("other");
  assert.equal((await file("put", "other").set(again).send("second")).status, 200);
  const last = await dateOf("last");
  assert.equal((await file("delete", "last").set(last)).status, 204);
});

test("If-Unmodified-Since: a Last-Modified date from the first second after a change stays valid", async () => {
  await file("put", "fresh").send("first");
  const { headers } = await file("get", "fresh");
  const seen = { "If-Unmodified-Since": headers["last-modified"] ?? "" };
  clock.advance(5000);
  assert.equal((await file("get", "fresh").set(seen)).status, 200);
  assert.equal((await file("put", "fresh").set(seen).send("second")).status, 200);
});

test("If-Unmodified-Since: a newer file is neither replaced, edited nor deleted", async () => {
  const seen = await dateOf("newer");
  await file("put", "newer").send("second");
  assertProblem(await file("put", "newer").set(seen).send("third"), "precondition-failed");
  assertProblem(await patch("newer").set(seen).send({ replicas: 3 }), "precondition-failed");
  assertProblem(await file("delete", "newer").set(seen), "precondition-failed");
  assert.equal((await file("get", "newer").responseType("blob")).body.toString(), "second");
});

test("If-Unmodified-Since: the log detects a concurrent write, also one that creates the file", async () => {
  const seen = await dateOf("between");
  const record = service.record.bind(service);
  service.record = async (clientId, name) => {
    service.record = record;
    const found = await record(clientId, name).catch((error: unknown) => error);
    await file("put", name).send("in between");
    if (found instanceof Error) throw found;
    return found as Awaited<ReturnType<typeof record>>;
  };
  const { record: interrupted } = service;
  assertProblem(await file("put", "between").set(seen).send("third"), "precondition-failed");
  service.record = interrupted;
  assertProblem(await file("put", "nothing").set(seen).send("third"), "precondition-failed");
});

test("If-Unmodified-Since: a retry with the same Idempotency-Key returns the stored response", async () => {
  const seen = await dateOf("again");
  const key = { "Idempotency-Key": '"8e03978e-40d5-43e8-bc93-6894a57f9324"' };
  const put = () => file("put", "again").set(seen).set(key).send("second");
  assert.equal((await put()).status, 200);
  assert.equal((await put()).status, 200);
  const other = { "Idempotency-Key": '"0d1f3a52-9a3e-4c7b-8f7d-2b1c5e6f7a80"' };
  assertProblem(await file("put", "again").set(seen).set(other).send("third"), "precondition-failed");
});

test("If-Unmodified-Since: the OpenAPI document lists the header wherever it is honoured", async () => {
  const { body } = await http.get("/openapi.json");
  const { "/v1/files/{name}": files, "/v1/records/{name}": records } = body.paths;
  for (const { parameters } of [files.put, files.delete, records.patch])
    assert.ok(parameters.some(({ name }: { name: string }) => name === "If-Unmodified-Since"));
});

test("Conditions: a route that cannot evaluate a condition refuses the request instead of ignoring the condition", async () => {
  await file("put", "kept").send("first");
  const changes = [
    ["post", "/v1/changes", { changes: [{ name: "kept", remove: true }] }],
    ["post", "/v1/versions/kept", { version: 1 }],
    ["delete", "/v1/versions/kept", undefined],
    ["post", "/v1/reverts", { prefix: "", all: true, to: "2020-01-01T00:00:00Z" }],
    ["patch", "/v1/rules", { folder: "logs/", deleteAfterDays: 1 }],
    ["put", "/v1/public-folders/shown/", { name: "shown" }],
  ] as const;
  const conditions = { "If-Match": '"other"', "If-None-Match": "*", "If-Unmodified-Since": new Date(0).toUTCString() };
  for (const [method, path, body] of changes)
    for (const [field, value] of Object.entries(conditions))
      assertProblem(
        await http[method](path)
          .set({ Authorization: client.basic, [field]: value })
          .send(body),
        "invalid-header",
      );
  assert.equal((await file("get", "kept")).status, 200);
});

test("Conditions: a registration refuses a condition, which it would not evaluate", async () => {
  assertProblem(await http.post("/v1/clients").set("If-None-Match", "*").send({}), "invalid-header");
});
