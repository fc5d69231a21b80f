import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../support/manual-clock.ts";
import { assertProblem } from "../support/problem-assertions.ts";
import { startApi } from "../support/running-api.ts";

const clock = new ManualClock();
const { http, client, cluster, service } = await startApi({ clock });
const authorization = { Authorization: client.basic };
const grant = await service.authenticate(client);
await service.rules.set(grant, "b/", { s3Versions: "enabled" });
const put = (name: string) => http.put(`/v1/files/${name}`).set(authorization).send("bytes");
const slowCopy = () => {
  cluster.onCall = ({ type }) => {
    if (type !== "copy") return;
    cluster.onCall = () => undefined;
    clock.advance(1000);
  };
};

test("Move of an S3 version: a slow copy keeps the response alive with white space", async () => {
  await put("b/a");
  slowCopy();
  const single = await http.patch("/v1/records/b/a").set(authorization).send({ name: "b/c" });
  assert.deepEqual([single.text[0], single.body.name], [" ", "b/c"]);
  slowCopy();
  const changes = [{ name: "b/c", edit: { name: "b/é" } }];
  const batch = await http.post("/v1/changes").set(authorization).send({ changes });
  assert.deepEqual([batch.text[0], batch.body.results[0].name], [" ", "b/é"]);
});

test("Move: if nothing is copied, a late refusal keeps its HTTP status", async (t) => {
  for (const name of ["plain", "taken"]) await put(name);
  const { edit } = service;
  t.mock.method(service, "edit", async (request: Parameters<typeof edit>[0]) => {
    await Promise.resolve();
    clock.advance(1000);
    return await edit(request);
  });
  const response = await http.patch("/v1/records/plain").set(authorization).send({ name: "taken", overwrite: false });
  assertProblem(response, "precondition-failed");
});
