import assert from "node:assert/strict";
import { test } from "node:test";
import { accessLimits } from "../../../../../node/service/access/limits.ts";
import { assertProblem } from "../../../support/problem-assertions.ts";
import { startApi } from "../../../support/running-api.ts";

const { http, client } = await startApi();
const addGroup = (name: string) => http.post("/v1/groups").set("Authorization", client.basic).send({ name });

test("Limits: a group over the limit is refused without Retry-After", async (t) => {
  t.mock.property(accessLimits, "groups", 1);
  assert.equal((await addGroup("first")).status, 201);
  const refused = await addGroup("one-more");
  assertProblem(refused, "limit-reached");
  assert.equal(refused.headers["retry-after"], undefined);
});
