import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { DepositoClient } from "../../../../../client/index.ts";
import { startFaultyProxy } from "../../../../client/support/faulty-proxy.ts";
import { startApi } from "../../../support/running-api.ts";

const key = "2d5e1c6a-8f0b-4c3e-9a7d-1b2c3d4e5f60";

describe("API: retries after a response with credentials was lost", async () => {
  const api = await startApi();
  const endpoint = `http://127.0.0.1:${api.port}`;

  test("a retried registration creates no second client and returns the same secret", async () => {
    const register = () => api.http.post("/v1/clients").set("Idempotency-Key", `"${key}"`).expect(201);
    const [first, second] = [await register(), await register()];
    assert.deepEqual(second.body, first.body);
  });

  test("registration ignores a guessable idempotency key", async () => {
    const register = () => api.http.post("/v1/clients").set("Idempotency-Key", "register-1").expect(201);
    const [first, second] = [await register(), await register()];
    assert.notEqual(second.body.clientId, first.body.clientId);
  });

  test("a secret rotation can be retried with the previous secret, but only with the same idempotency key", async () => {
    const { body: client } = await api.http.post("/v1/clients").expect(201);
    const rotate = (withKey: string) =>
      api.http.post("/v1/clients/me/secret").auth(client.clientId, client.secret).set("Idempotency-Key", withKey);
    const first = await rotate(key).expect(200);
    const second = await rotate(key).expect(200);
    assert.deepEqual(second.body, first.body);
    await rotate(key.replace("2d", "3d")).expect(401);
    await api.http.get("/v1/clients/me").auth(client.clientId, first.body.secret).expect(200);
    await api.http.get("/v1/clients/me").auth(client.clientId, client.secret).expect(401);
  });

  test("a replaced secret is refused on other routes, even with the idempotency key of its rotation", async () => {
    const { body: client } = await api.http.post("/v1/clients").expect(201);
    const rotate = () =>
      api.http.post("/v1/clients/me/secret").auth(client.clientId, client.secret).set("Idempotency-Key", key);
    await rotate().expect(200);
    for (const path of ["/v1/clients/me", "/v1/records", "/v1/files/a.txt", "/v1/cluster/unsafe-files"])
      await api.http.get(path).auth(client.clientId, client.secret).set("Idempotency-Key", key).expect(401);
    await api.http
      .delete("/v1/files/a.txt")
      .auth(client.clientId, client.secret)
      .set("Idempotency-Key", key)
      .expect(401);
    await rotate().expect(200);
  });

  test("the client library retries both registration and rotation", async () => {
    let responseCount = 0;
    const wire = await startFaultyProxy(endpoint, {
      toClient: () => (bytes) => (responseCount++ % 2 === 0 ? undefined : bytes),
    });
    const credentials = await DepositoClient.register({ endpoints: [wire] });
    const { secret } = await new DepositoClient({ endpoints: [wire], ...credentials }).rotateSecret();
    const client = new DepositoClient({ endpoints: [endpoint], clientId: credentials.clientId, secret });
    assert.equal((await client.account()).clientId, credentials.clientId);
  });
});
