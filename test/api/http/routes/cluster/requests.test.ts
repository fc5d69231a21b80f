import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoClient, OperatorClient } from "../../../../../client/index.ts";
import { requestRecord } from "../../../../support/request-record.ts";
import { adminToken, basicOf, startApi } from "../../../support/running-api.ts";

const { cluster, client, http, port } = await startApi();
const endpoints = [`http://127.0.0.1:${port}`];

test("/v1/requests: an operator sees all requests, and an owner only its client's", async () => {
  const views = [
    new OperatorClient({ endpoints, adminToken }),
    new DepositoClient({ endpoints, clientId: client.clientId, secret: client.secret }),
  ];
  const starts = await Promise.all(views.map((view) => view.liveRequests()));
  for (const [at, id] of ["other", client.clientId, null].entries()) {
    const { local } = cluster.node(at).service.requests;
    local.count(id, true, 0, 0);
    local.add(requestRecord({ client: id }));
  }
  const filter = { errors: true, bucket: "photos", minDurationMs: 1 };
  const seen = views.map(async (view, index) => [
    (await view.recentFailures(filter)).failures.length,
    (await view.liveRequests({ ...filter, cursor: starts[index]?.cursor })).requests.length,
    (await view.requestActivity()).minutes.reduce((sum, { errors }) => sum + errors, 0),
    (await view.recentFailures({ caller: "nobody" })).failures.length,
  ]);
  assert.deepEqual(await Promise.all(seen), [
    [3, 3, 3, 0],
    [1, 1, 1, 0],
  ]);
});

test("/v1/requests: an administrator may ask, but no ordinary user or restricted key", async () => {
  const create = (path: string, body: object) =>
    http.post(path).set({ authorization: client.basic }).send(body).expect(201);
  const password = "a long enough password";
  const { body: key } = await create("/v1/keys", { can: "read" });
  await create("/v1/users", { name: "ana", password, policies: ["readwrite"] });
  await create("/v1/users", { name: "boss", password, admin: true });
  for (const route of ["failures", "live", "activity"]) {
    const ask = (id: string, secret: string) =>
      http.get(`/v1/requests/${route}`).set({ authorization: basicOf(id, secret) });
    await ask(key.keyId, key.secret).expect(403);
    await ask("ana", password).expect(403);
    await ask("boss", password).expect(200);
  }
});

test("/v1/requests: a malformed cursor or filter is refused", async () => {
  for (const query of ["live?cursor=x", "failures?minDurationMs=soon", "failures?errors=yes", "activity?bucket=b"])
    await http.get(`/v1/requests/${query}`).set({ authorization: client.basic }).expect(400);
});
