import assert from "node:assert/strict";
import { test } from "node:test";
import { assertProblem } from "../../../support/problem-assertions.ts";
import { startApi } from "../../../support/running-api.ts";

// At level 3, a hundred public folders reach the limit.
const { http, client } = await startApi({ cluster: { level: 3 } });
const publish = (name: string) =>
  http.put(`/v1/public-folders/${name}/`).set("Authorization", client.basic).send({ name });

test("Limits: a public folder over the limit is refused without Retry-After", async () => {
  for (let at = 0; at < 100; at += 1) assert.equal((await publish(`folder-${at}`)).status, 200);
  const refused = await publish("one-more");
  assertProblem(refused, "limit-reached");
  assert.equal(refused.headers["retry-after"], undefined);
});
