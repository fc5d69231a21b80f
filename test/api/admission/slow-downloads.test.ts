import assert from "node:assert/strict";
import { once } from "node:events";
import { get, type IncomingMessage } from "node:http";
import { type TestContext, test } from "node:test";
import { basicOf, startApi } from "../support/running-api.ts";

/** Starts an API on which no request can wait for a slot, and every download stalls after its first bytes. */
async function startStalledApi(t: TestContext, requestsInFlight: number) {
  const api = await startApi({ limits: { requestsInFlight, waitingBytes: 0 } });
  const { service, http, client } = api;
  for (const name of ["party/film", "contracts/offer"])
    await http.put(`/v1/files/${name}`).set("Authorization", client.basic).send("x").expect(201);
  service.sizeScript = 100 << 20;
  service.readScript = async function* (_bytes, signal) {
    yield Buffer.alloc(128 << 10);
    await once(signal, "abort");
  };
  /** Resolves to the status once the response has started. */
  const start = async (path: string, authorization: string): Promise<number | undefined> => {
    const request = get({ host: "127.0.0.1", port: api.port, path, agent: false, headers: { authorization } });
    t.after(() => void request.destroy());
    const [response] = (await once(request, "response")) as [IncomingMessage];
    return response.on("error", () => undefined).statusCode;
  };
  /** Starts downloads until one is refused. Returns how many run. */
  const fill = async (authorization: string): Promise<number> => {
    let count = 0;
    while ((await start("/v1/files/party/film", authorization)) === 200) count += 1;
    return count;
  };
  const newUser = async (name: string): Promise<string> => {
    const [password, rights] = ["a long password", [{ prefix: "", actions: ["list", "get", "put"] }] as const];
    await service.users.add(api.cluster.grant, { name, password, rights });
    return basicOf(name, password);
  };
  const newLink = async (folder: string, maker = client.basic): Promise<string> => {
    const { body } = await http.post("/v1/folder-links").set("Authorization", maker).send({ folder, kind: "view" });
    const [, id = "", secret = ""] = /#\/link\/([^.]+)\.(.+)/.exec((body as { url: string }).url) ?? [];
    return basicOf(id, secret);
  };
  return { http, start, fill, newUser, newLink };
}

test("Slow downloads: a user's take half of the slots, and stop neither other users nor the user's short requests", async (t) => {
  const { http, start, fill, newUser } = await startStalledApi(t, 40);
  const [ben, ana] = [await newUser("ben"), await newUser("ana")];
  assert.equal(await fill(ben), 20);
  assert.equal(await start("/v1/files/party/film", ana), 200);
  for (const user of [ben, ana]) {
    assert.equal(await start("/v1/records", user), 200);
    await http
      .put("/v1/files/party/note")
      .set("Authorization", user)
      .send(user)
      .ok(({ status }) => status < 300);
  }
});

test("Slow downloads: a large upload counts with them", async (t) => {
  const { http, fill, newUser } = await startStalledApi(t, 4);
  const ben = await newUser("ben");
  await fill(ben);
  await http
    .put("/v1/files/party/large")
    .set("Authorization", ben)
    .send(Buffer.alloc(2 << 20))
    .expect(429);
});

test("Slow downloads: each link has its own share, and the many links of one user leave room for another's", async (t) => {
  const { start, fill, newUser, newLink } = await startStalledApi(t, 60);
  const [ben, ana] = [await newUser("ben"), await newUser("ana")];
  const counts: number[] = [];
  for (let link = 0; link < 6; link++) counts.push(await fill(await newLink("party/", ben)));
  assert.deepEqual([counts[0], counts[1] !== 0, counts[5]], [30, true, 0]);
  assert.equal(await start("/v1/files/party/film", await newLink("party/", ana)), 200);
});

test("Slow downloads: fifty guests get a folder's archive at once, and further guests see their folders", async (t) => {
  const { start, newLink } = await startStalledApi(t, 2000);
  const [party, customer] = [await newLink("party/"), await newLink("contracts/")];
  for (let guest = 0; guest < 50; guest++) assert.equal(await start("/v1/archive?prefix=party/", party), 200);
  assert.equal(await start("/v1/records?prefix=party/", party), 200);
  assert.equal(await start("/v1/records?prefix=contracts/", customer), 200);
  assert.equal(await start("/v1/archive?prefix=contracts/", customer), 200);
});
