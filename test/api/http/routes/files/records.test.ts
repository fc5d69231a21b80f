import assert from "node:assert/strict";
import type { Socket } from "node:net";
import { describe, test } from "node:test";
import { editPlan, fileRecord, recordPage } from "../../../../../client/wire.ts";
import type { Service } from "../../../../../node/service/service.ts";
import { minFreeBytes } from "../../../../support/in-process-cluster.ts";
import { ManualClock } from "../../../../support/manual-clock.ts";
import { assertProblem } from "../../../support/problem-assertions.ts";
import { head, RawConnection, waitForNoConnections } from "../../../support/raw-http.ts";
import { newClient, startApi, type TestClient } from "../../../support/running-api.ts";

describe("records", async () => {
  const { http, client, cluster, service } = await startApi();
  const auth = { Authorization: client.basic };
  const put = (name: string) => http.put(`/v1/files/${name}`).set(auth).send(name);

  test("GET returns the record with its own ETag, and never 304, because placement changes without a new ETag", async () => {
    await put("one");
    const reply = await http.get("/v1/records/one").set(auth);
    const record = fileRecord.strict().parse(reply.body);
    assert.equal(reply.headers["etag"], `"v${record.version}"`);
    assert.equal(record.etag, `"${record.sha256}"`);
    const again = await http.get("/v1/records/one").set(auth).set("If-None-Match", `"v${record.version}"`);
    assert.deepEqual([again.status, again.headers["cache-control"]], [200, "no-store"]);
    assertProblem(await http.get("/v1/records/one").set(auth).set("If-Match", '"v0"'), "precondition-failed");
  });

  test("a search by words finds the names that have them all, and refuses none or too many", async () => {
    for (const name of ["Invoice 1 2026.pdf", "2026/invoices/b.pdf", "Invoice 2025.pdf"])
      await put(`words/${encodeURI(name)}`);
    const search = (words: string) => http.get("/v1/records").query({ prefix: "words/", words }).set(auth);
    const { records } = recordPage.parse((await search(" 2026\u00a0 INVOICE ")).body);
    assert.deepEqual(
      records.map(({ name }) => name),
      ["words/2026/invoices/b.pdf", "words/Invoice 1 2026.pdf"],
    );
    assert.equal((await search("a ".repeat(16))).status, 200);
    for (const words of ["", " ", "a ".repeat(17)]) assertProblem(await search(words), "invalid-query");
  });

  test("GET with verify=true responds once the replicas are read, and sends keep-alive bytes until then", async () => {
    const clock = new ManualClock();
    const slow = await startApi({ clock });
    const slowAuth = { Authorization: slow.client.basic };
    await slow.http.put("/v1/files/large").set(slowAuth).send("large");
    const [started, read] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    const { verify } = slow.service;
    slow.service.verify = async (...args) => {
      started.resolve();
      await read.promise;
      return verify(...args);
    };
    const pending = fetch(`http://127.0.0.1:${slow.port}/v1/records/large?verify=true`, { headers: slowAuth });
    await started.promise;
    clock.advance(25_000);
    const response = await pending;
    assert.equal(response.status, 200);
    read.resolve();
    const text = await response.text();
    assert.match(text, /^ +\{/);
    const { placement } = fileRecord.strict().parse(JSON.parse(text));
    assert.ok(placement.every(({ verifiedAt }) => verifiedAt !== undefined));
  });

  test("GET with verify=true limits one client's concurrent verifications, and another client does not queue behind them", async () => {
    const busy = await startApi();
    const ben = await newClient(busy.service);
    for (const { basic } of [busy.client, ben])
      await busy.http.put("/v1/files/a").set("Authorization", basic).send(basic);
    const started: string[] = [];
    const [benStarted, read] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    const { verify } = busy.service;
    busy.service.verify = async (record, signal) => {
      started.push(record.clientId);
      if (record.clientId === ben.clientId) benStarted.resolve();
      await read.promise;
      return verify(record, signal);
    };
    const send = ({ basic }: TestClient) =>
      fetch(`http://127.0.0.1:${busy.port}/v1/records/a?verify=true`, { headers: { Authorization: basic } });
    const pending = [...Array.from({ length: 20 }, () => send(busy.client)), send(ben)];
    await benStarted.promise;
    assert.ok(started.length <= 3, `${started.length} at once`);
    read.resolve();
    for (const response of await Promise.all(pending)) assert.equal(response.status, 200);
  });

  test("GET with verify=true also returns the record's ETag", async () => {
    await put("verified");
    const reply = await http.get("/v1/records/verified?verify=true").set(auth);
    assert.equal(reply.headers["etag"], `"v${reply.body.version}"`);
  });

  test("the placement shows the current state of each holder", async () => {
    const { http, client, cluster } = await startApi();
    const placement = async (query = "") => {
      const { body } = await http.get(`/v1/records/placed${query}`).set("Authorization", client.basic);
      return fileRecord
        .strict()
        .parse(body)
        .placement.toSorted((one, other) => one.node.localeCompare(other.node));
    };
    await cluster.deposit(0, "placed", Buffer.from("placed"), { replicas: 3 });
    const { blob, holders } = await cluster.record(0, "placed");
    await cluster.loseReplicas({ blob, holders: holders.filter(({ node }) => node === "n2") });
    cluster.takeDown(2);
    const [verified, ...others] = await placement("?verify=true");
    assert.deepEqual([verified?.node, verified?.state, typeof verified?.verifiedAt], ["n1", "present", "string"]);
    assert.deepEqual(others, [
      { node: "n2", state: "damaged" },
      { node: "n3", state: "away" },
    ]);
    cluster.bringUp(2);
    await cluster.setReplicas("placed", 1);
    await cluster.setReplicas("placed", 3);
    assert.ok((await placement()).some(({ state }) => state === "missing"));
  });

  test("PATCH changes the replica count or the media type, and honours the record's ETag", async () => {
    await put("edited");
    const seen = await http.get("/v1/records/edited").set(auth);
    const changed = await http
      .patch("/v1/records/edited")
      .set(auth)
      .set("If-Match", seen.headers["etag"] ?? "")
      .send({ replicas: 3 });
    assert.equal(changed.status, 200);
    assert.equal(fileRecord.strict().parse(changed.body).replicas, 3);
    assert.equal(changed.headers["etag"], `"v${changed.body.version}"`);
    assert.ok(changed.body.version > seen.body.version);
    const stale = await http
      .patch("/v1/records/edited")
      .set(auth)
      .set("If-Match", seen.headers["etag"] ?? "")
      .send({ replicas: 1 });
    assertProblem(stale, "precondition-failed");
    const merged = await http
      .patch("/v1/records/edited")
      .set(auth)
      .set("Content-Type", "application/merge-patch+json")
      .send(JSON.stringify({ contentType: "text/plain; charset=utf-8" }));
    assert.equal(merged.body.contentType, "text/plain; charset=utf-8");
    assert.equal(merged.body.replicas, 3);
  });

  test("PATCH with dryRun=true returns the plan with rounded free space, and changes nothing", async () => {
    const { http, client, cluster } = await startApi();
    const auth = { Authorization: client.basic };
    await http.put("/v1/files/planned").set(auth).send("planned");
    const { holders } = await cluster.record(0, "planned");
    const free =
      cluster.ids.find((id) => !holders.some(({ node }) => node === id)) ?? assert.fail("every node holds a replica");
    cluster.freeBytes.set(free, minFreeBytes + 123_456_789);
    const seen = await http.get("/v1/records/planned").set(auth);
    const send = (query: string) => http.patch(`/v1/records/planned?${query}`).set(auth);
    const plan = await send("dryRun=true").send({ replicas: 3 });
    assert.equal(plan.status, 200);
    assert.deepEqual(editPlan.strict().parse(plan.body), {
      replicas: 3,
      bytesToCopy: seen.body.size,
      bytesToFree: 0,
      copyTo: [{ node: free, roomAfter: 120_000_000 }],
      freeOn: [],
    });
    const lower = await send("dryRun=true").send({ replicas: 1 });
    const { freeOn, bytesToFree } = editPlan.strict().parse(lower.body);
    assert.deepEqual([freeOn.length, bytesToFree], [1, seen.body.size]);
    assert.ok(holders.some(({ node }) => node === freeOn[0]?.node));
    assert.deepEqual((await http.get("/v1/records/planned").set(auth)).body, seen.body);
    assertProblem(await send("dryRun=true").send({ replicas: 9 }), "replicas-out-of-range");
    assertProblem(await send("dryRun=true").set("If-Match", '"v0"').send({ replicas: 1 }), "precondition-failed");
    assertProblem(await send("dryRun=yes").send({ replicas: 1 }), "invalid-query");
    assert.equal((await send("dryRun=false").send({ replicas: 1 })).body.replicas, 1);
  });

  test("Prefer: wait=N on PUT and PATCH returns the record as of the end of the wait, and sets Preference-Applied", async (t) => {
    const { whenReplicated } = service;
    const waits = t.mock.method(service, "whenReplicated");
    const put = await http.put("/v1/files/waited").set(auth).set("Prefer", "wait=3").send("waited");
    assert.equal(put.headers["preference-applied"], "wait=3");
    // No node creates the third replica, so another change ends the wait.
    waits.mock.mockImplementationOnce(async (...args) => {
      const [record] = await Promise.all([whenReplicated(...args), cluster.setReplicas("waited", 2)]);
      return record;
    });
    const patch = http.patch("/v1/records/waited").set(auth);
    const reply = await patch.set("Prefer", "respond-async, wait=9999").send({ replicas: 3 });
    assert.equal(reply.headers["preference-applied"], "wait=50");
    const { version } = await cluster.record(0, "waited");
    assert.deepEqual([reply.body.replicas, reply.body.version, reply.headers["etag"]], [2, version, `"v${version}"`]);
    const none = await http.patch("/v1/records/waited").set(auth).set("Prefer", "wait=long").send({ replicas: 1 });
    assert.deepEqual([none.status, none.headers["preference-applied"]], [200, undefined]);
    assert.deepEqual(
      waits.mock.calls.map((call) => call.arguments[1].withinMs),
      [3000, 50_000],
    );
  });

  test("a media range is refused as a content type", async () => {
    await put("typed");
    const edit = http.patch("/v1/records/typed").set(auth);
    assertProblem(await edit.send({ contentType: "image/*" }), "invalid-body");
  });

  test("the wait for replicas is aborted when the client disconnects", async (t) => {
    await put("left");
    const { whenReplicated } = service;
    const started = Promise.withResolvers<{ readonly wait: Promise<unknown>; readonly signal: AbortSignal }>();
    t.mock.method(service, "whenReplicated", (...args: Parameters<Service["whenReplicated"]>) => {
      const wait = whenReplicated(...args);
      started.resolve({ wait, signal: args[1].signal });
      return wait;
    });
    const pending = http.patch("/v1/records/left").set(auth).set("Prefer", "wait=60").send({ replicas: 3 });
    const gone = assert.rejects(pending.then((reply) => reply));
    const { wait, signal } = await started.promise;
    pending.abort();
    await Promise.all([wait, gone]);
    assert.ok(signal.aborted);
  });

  test("DELETE honours If-Match, returns 204 once, and 404 afterwards", async () => {
    await put("gone");
    assertProblem(await http.delete("/v1/files/gone").set(auth).set("If-Match", '"other"'), "precondition-failed");
    const reply = await http.delete("/v1/files/gone").set(auth);
    assert.deepEqual([reply.status, reply.text], [204, ""]);
    assertProblem(await http.delete("/v1/files/gone").set(auth), "file-not-found");
    assertProblem(await http.get("/v1/records/gone").set(auth), "file-not-found");
  });

  test("another client's file is indistinguishable from a missing file", async () => {
    const otherClient = { Authorization: (await newClient(service)).basic };
    for (const route of ["files", "records"]) {
      const name = `private-${route}`;
      const ask = () => http.get(`/v1/${route}/${name}`).set(otherClient).set("X-Request-Id", "same");
      const missing = await ask();
      assert.equal((await put(name)).status, 201);
      const foreign = await ask();
      assertProblem(foreign, "file-not-found");
      assert.equal(foreign.text, missing.text);
      assert.deepEqual({ ...foreign.headers, date: "" }, { ...missing.headers, date: "" });
    }
    assert.deepEqual((await http.get("/v1/records").set(otherClient)).body, { records: [], prefixes: [], next: null });
  });

  test("the list is sorted by UTF-8 bytes and grouped by the delimiter, and each page continues after the previous one", async () => {
    const lister = { Authorization: (await newClient(service)).basic };
    for (const name of ["b", "a/1", "a/2", "%C3%A9", "%F0%9F%98%80", "%EF%BC%A1"]) {
      await http.put(`/v1/files/${name}`).set(lister).send("x");
    }
    const page = async (query: string) =>
      recordPage.strict().parse((await http.get(`/v1/records?${query}`).set(lister)).body);
    const names = (of: Awaited<ReturnType<typeof page>>) => of.records.map(({ name }) => name);
    assert.deepEqual(names(await page("")), ["a/1", "a/2", "b", "é", "Ａ", "😀"]);
    const grouped = await page("delimiter=%2F&limit=2");
    assert.deepEqual([grouped.prefixes, names(grouped), grouped.next], [["a/"], ["b"], "b"]);
    const rest = await page("delimiter=/&limit=1000&after=b");
    assert.deepEqual([names(rest), rest.next], [["é", "Ａ", "😀"], null]);
    assert.deepEqual(names(await page("prefix=a/")), ["a/1", "a/2"]);
    assert.deepEqual(names(await page("after=forged%20cursor%00")), ["é", "Ａ", "😀"]);
  });

  test("a page has 100 records by default and at most 1000", async () => {
    const lister = { Authorization: (await newClient(service)).basic };
    await Promise.all(Array.from({ length: 102 }, (_, at) => http.put(`/v1/files/${at}`).set(lister)));
    const defaultPage = await http.get("/v1/records").set(lister);
    assert.equal(defaultPage.body.records.length, 100);
    assert.equal((await http.get("/v1/records?limit=1000").set(lister)).body.records.length, 102);
    assert.equal((await http.get("/v1/records?limit=1").set(lister)).body.records.length, 1);
  });
});

describe("many concurrent list requests", async () => {
  const { port, server, service, client, http } = await startApi();

  test("only a few run at a time, and queued requests of disconnected clients are dropped", async () => {
    const { promise, resolve } = Promise.withResolvers<void>();
    const list = service.list.bind(service);
    let started = 0;
    service.list = async (request) => {
      started += 1;
      await promise;
      return list(request);
    };
    let arrived = 0;
    server.on("request", () => (arrived += 1));
    const request = head("GET /v1/records HTTP/1.1", "Host: x", `Authorization: ${client.basic}`);
    const connections = await Promise.all(Array.from({ length: 16 }, () => RawConnection.open(port)));
    for (const connection of connections) connection.write(request);
    while (arrived < connections.length || started < 8) await nextTick();
    await nextTick();
    assert.equal(started, 8);
    for (const { socket } of connections) socket.destroy();
    await waitForNoConnections(server);
    resolve();
    assert.equal((await http.get("/v1/records").set("Authorization", client.basic)).status, 200);
    assert.equal(started, 9);
  });
});

test("a client that stops reading a compressed page of records is disconnected after a minute, as for any other response", async () => {
  const { server, client, http } = await startApi();
  const auth = { Authorization: client.basic };
  await Promise.all(Array.from({ length: 30 }, (_, at) => http.put(`/v1/files/${at}`).set(auth)));
  const limits: number[] = [];
  server.once("connection", (socket: Socket) => {
    socket.setTimeout = (limitMs) => {
      limits.push(limitMs);
      return socket;
    };
  });
  const page = await http.get("/v1/records").set(auth).set("Accept-Encoding", "gzip");
  assert.equal(page.headers["content-encoding"], "gzip");
  assert.ok(limits.includes(60_000), limits.join());
});

function nextTick(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}
