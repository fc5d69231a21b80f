import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { RequestQueue } from "../../../node/api/admission/request-queue.ts";
import { recordingLogger } from "../../support/recording-logger.ts";
import { until } from "../../support/until.ts";
import { newClient, startApi } from "../support/running-api.ts";

/** Starts an API on which a deposit holds the only slot of the test's address, until `finish`. */
async function startBusyApi(t: TestContext, waitingBytes = 1 << 20) {
  const { logger, lines } = recordingLogger("warn");
  const api = await startApi({ logger, limits: { requestsInFlight: 2, waitingBytes } });
  const { promise, resolve: finish } = Promise.withResolvers<void>();
  api.service.beforeDecision = promise;
  const stored: string[] = [];
  const put = async (name: string, { basic } = api.client): Promise<void> => {
    await api.http.put(`/v1/files/${name}`).set("Authorization", basic).send("bytes").expect(201);
    stored.push(name);
  };
  const holder = await newClient(api.service);
  const first = put("first", holder);
  await until("the deposit starts", () => api.service.depositsInFlight > 0);
  const { mock } = t.mock.method(RequestQueue.prototype, "acquire");
  const waiting = (count: number) => until("the requests wait", () => mock.callCount() >= count);
  const release = (): Promise<void> => {
    finish();
    return first;
  };
  return { api, lines, put, stored, waiting, finish: release };
}

test("Admission: requests beyond the limit wait, and the clients at one address take turns", async (t) => {
  const { api, put, stored, waiting, finish } = await startBusyApi(t);
  const other = await newClient(api.service);
  const puts: Promise<void>[] = [];
  for (const name of ["a1", "a2", "a3"]) await waiting(puts.push(put(name)));
  await waiting(puts.push(put("b1", other)));
  await Promise.all([finish(), ...puts]);
  assert.deepEqual(stored, ["first", "a1", "b1", "a2", "a3"]);
});

test("Admission: a request is refused if its secret was replaced while it waited", async (t) => {
  const { api, waiting, finish } = await startBusyApi(t);
  const listing = Promise.resolve(api.http.get("/v1/records").set("Authorization", api.client.basic));
  await waiting(1);
  await api.service.resetSecret(api.cluster.client);
  await finish();
  assert.equal((await listing).status, 401);
});

test("Admission: refusals are logged with their client and reason, in a few lines", async (t) => {
  const { api, lines, finish } = await startBusyApi(t, 0);
  for (let count = 0; count < 10; count++)
    await api.http.get("/v1/records").set("Authorization", api.client.basic).expect(429);
  await finish();
  assert.equal(lines.length, 3);
  assert.match(lines.join(""), new RegExp(`${api.client.clientId}.*no memory for more waiting requests`));
});
