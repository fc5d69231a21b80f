import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { describe, test } from "node:test";
import { actions } from "../../../../../client/base/rights.ts";
import {
  clientAccount,
  clientEntry,
  clientPage,
  clientRemoval,
  registeredClient,
  rotatedSecret,
} from "../../../../../client/wire.ts";
import { DepositoError } from "../../../../../node/base/errors.ts";
import type { ClientId } from "../../../../../node/base/ids.ts";
import { ManualClock } from "../../../../support/manual-clock.ts";
import { assertProblem } from "../../../support/problem-assertions.ts";
import { head, RawConnection } from "../../../support/raw-http.ts";
import { adminToken, basicOf, newClient, startApi, type TestClient } from "../../../support/running-api.ts";

describe("clients", async () => {
  const { http, client, service } = await startApi();

  test("with open registration anyone can register, with a label, an empty object or no body", async () => {
    const labelled = await http.post("/v1/clients").send({ label: "laptop" });
    assert.equal(labelled.status, 201);
    assert.equal(registeredClient.strict().parse(labelled.body).label, "laptop");
    assert.equal(labelled.headers["cache-control"], "no-store");
    assert.equal((await http.post("/v1/clients").send({})).body.label, null);
    assert.equal((await http.post("/v1/clients")).status, 201);
  });

  test("registration without a quorum returns a retryable 503", async () => {
    service.failure = new DepositoError("no-quorum", "no majority answered");
    assertProblem(await http.post("/v1/clients"), "no-quorum");
  });

  test("a registered client authenticates with its id and secret, and its account reports its usage", async () => {
    const { body } = await http.post("/v1/clients").send({ label: "l" });
    const auth = { Authorization: basicOf(body.clientId, body.secret) };
    await http.put("/v1/files/a").set(auth).set("Deposito-Replicas", "3").send("12345");
    const account = clientAccount.strict().parse((await http.get("/v1/clients/me").set(auth)).body);
    assert.deepEqual(account, {
      clientId: body.clientId,
      label: "l",
      files: 1,
      bytes: 5,
      replicaBytes: 15,
      formerVersions: { count: 0, bytes: 0 },
      quotaBytes: null,
      createdAt: body.createdAt,
      keyId: body.clientId,
      rights: [{ prefix: "", actions }],
      fullAccess: true,
    });
  });

  test("an operator removes a client and its files over several requests, and sees what remains", async () => {
    const clock = new ManualClock();
    const { http, cluster } = await startApi({ clock });
    const { body } = await http.post("/v1/clients");
    const auth = { Authorization: basicOf(body.clientId, body.secret) };
    await http.put("/v1/files/a").set(auth).send("12345");
    const path = `/v1/clients/${body.clientId}`;
    const operator = { Authorization: `Bearer ${adminToken}` };
    assertProblem(await http.delete(path).set(auth), "forbidden");
    assertProblem(await http.get(path).set(auth), "forbidden");
    const { files, lastUsedAt, disabled } = clientEntry.strict().parse((await http.get(path).set(operator)).body);
    assert.deepEqual([files, disabled], [1, false]);
    assert.notEqual(lastUsedAt, null, "the upload counts as a use at once");
    // Each command takes longer than the time budget of one request.
    cluster.node(0).replication.intercept = (command, propose) => {
      if (command.type !== "edit-client") clock.advance(60_000);
      return propose();
    };
    const remove = async () => clientRemoval.strict().parse((await http.delete(path).set(operator)).body);
    assert.deepEqual(await remove(), { clientId: body.clientId, removed: false, files: 0, bytes: 0 });
    assert.deepEqual(await remove(), { clientId: body.clientId, removed: true, files: 0, bytes: 0 });
    for (const id of [body.clientId, "none"])
      assertProblem(await http.get(`/v1/clients/${id}`).set(operator), "client-not-found");
  });

  test("rotating the secret invalidates the old secret", async () => {
    const { body } = await http.post("/v1/clients");
    const reply = await http.post("/v1/clients/me/secret").set("Authorization", basicOf(body.clientId, body.secret));
    const { secret } = rotatedSecret.strict().parse(reply.body);
    assertProblem(
      await http.get("/v1/clients/me").set("Authorization", basicOf(body.clientId, body.secret)),
      "unauthenticated",
    );
    assert.equal((await http.get("/v1/clients/me").set("Authorization", basicOf(body.clientId, secret))).status, 200);
  });

  test("an operator lists clients page by page, and edits a client's settings", async () => {
    const operator = { Authorization: `Bearer ${adminToken}` };
    const { body } = await http.post("/v1/clients").send({ label: "camera" });
    const found = [];
    let next: string | null = null;
    do {
      const reply = await http
        .get("/v1/clients")
        .query({ limit: 2, ...(next && { after: next }) })
        .set(operator);
      const page = clientPage.strict().parse(reply.body);
      found.push(...page.clients);
      ({ next } = page);
    } while (next !== null);
    assert.equal(found.find(({ clientId }) => clientId === body.clientId)?.label, "camera");
    assert.equal(new Set(found.map(({ clientId }) => clientId)).size, found.length);
    const change = { label: null, quotaBytes: 5000, disabled: true };
    const reply = await http.patch(`/v1/clients/${body.clientId}`).set(operator).send(change);
    assert.deepEqual(reply.body, { ...clientEntry.strict().parse(reply.body), ...change });
    const unknown = await http.patch("/v1/clients/nobody").set(operator).send({ disabled: true });
    assertProblem(unknown, "client-not-found");
    const clientAuth = { Authorization: basicOf(client.clientId, client.secret) };
    assertProblem(await http.get("/v1/clients").set(clientAuth), "forbidden");
    assertProblem(await http.patch(`/v1/clients/${body.clientId}`).set(clientAuth).send(change), "forbidden");
  });

  test("secrets may contain colons; the id may not", async () => {
    const reply = await http.get("/v1/clients/me").set("Authorization", basicOf(client.clientId, `${client.secret}:x`));
    assertProblem(reply, "unauthenticated");
  });
});

describe("replacing a secret aborts the requests in flight that use it", async () => {
  const clock = new ManualClock();
  const { http, service, port } = await startApi({ clock });

  /** Resolves once the node has authenticated the client and waits for the body. */
  async function startRequest({ basic }: TestClient, line: string, sizeBytes: number, ...fields: readonly string[]) {
    const connection = await RawConnection.open(port);
    const defaults = ["Host: x", `Authorization: ${basic}`, `Content-Length: ${sizeBytes}`, "Expect: 100-continue"];
    connection.write(head(`${line} HTTP/1.1`, ...defaults, ...fields));
    assert.equal((await connection.reply()).status, 100);
    return connection;
  }

  for (const route of ["PUT /v1/files/a", "PATCH /v1/records/a", "PATCH /v1/uploads"] as const)
    test(`${route}: a body that is completed after the replacement has no effect`, async () => {
      const client = await newClient(service);
      const auth = { Authorization: client.basic };
      await http.put("/v1/files/a").set(auth).set("Deposito-Replicas", "2").type("text/plain").send("before");
      const tus = { ...auth, "Tus-Resumable": "1.0.0" };
      const metadata = `name ${Buffer.from("a").toString("base64")}`;
      const upload = await http.post("/v1/uploads").set({ ...tus, "Upload-Length": "14", "Upload-Metadata": metadata });
      const [line, ...fields] = {
        "PUT /v1/files/a": [route],
        "PATCH /v1/records/a": [route, "Content-Type: application/json"],
        "PATCH /v1/uploads": [
          `PATCH ${upload.headers["location"]}`,
          "Tus-Resumable: 1.0.0",
          "Upload-Offset: 0",
          "Content-Type: application/offset+octet-stream",
        ],
      }[route];
      const connection = await startRequest(client, line ?? "", 14, ...fields);
      const { secret } = await service.resetSecret(client.clientId as ClientId);
      connection.write('{"replicas":1}');
      assertProblem(await connection.reply(), "unauthenticated");
      const now = { Authorization: basicOf(client.clientId, secret) };
      const { text, headers } = await http.get("/v1/files/a").set(now).buffer(true);
      assert.deepEqual([text, headers["deposito-replicas"]], ["before", "2"]);
    });

  test("an idle upload and an idle download are disconnected", async () => {
    const client = await newClient(service);
    await http.put("/v1/files/a").set("Authorization", client.basic).send("a file");
    const upload = await startRequest(client, "PUT /v1/files/b", 10);
    service.readScript = async function* (bytes, signal) {
      yield bytes.subarray(0, 1);
      await once(signal, "abort");
    };
    const download = await RawConnection.open(port);
    download.write(head("GET /v1/files/a HTTP/1.1", "Host: x", `Authorization: ${client.basic}`));
    await download.until("\r\n\r\na");
    clock.advance(1000);
    assert.equal(upload.socket.readyState, "open");
    await service.resetSecret(client.clientId as ClientId);
    clock.advance(1000);
    await Promise.all([upload.closed(), download.closed()]);
  });

  test("after a body that took a second, the secret is checked again with a quorum, regardless of local state", async (t) => {
    const client = await newClient(service);
    t.mock.method(service, "isValid", () => true);
    const upload = await startRequest(client, "PUT /v1/files/a", 1);
    await service.resetSecret(client.clientId as ClientId);
    clock.advance(1000);
    upload.write("a");
    assertProblem(await upload.reply(), "unauthenticated");
  });

  test("the periodic credential check stops when the request completes", async (t) => {
    const client = await newClient(service);
    const validityChecks = t.mock.method(service, "isValid");
    const upload = await startRequest(client, "PUT /v1/files/a", 1);
    clock.advance(1000);
    assert.equal(validityChecks.mock.callCount(), 1);
    upload.write("a");
    assert.equal((await upload.reply()).status, 201);
    await http.get("/v1/files/a").set("Authorization", client.basic);
    const count = validityChecks.mock.callCount();
    clock.advance(10_000);
    assert.equal(validityChecks.mock.callCount(), count);
  });
});

test("a browser script with a replaced secret is refused without triggering the browser's login dialog", async () => {
  const { http } = await startApi();
  const put = () => http.put("/v1/files/a").set("Authorization", `Basic ${btoa(`${randomUUID()}:old`)}`);
  for (const [reply, scheme] of [
    [await put().send("a"), "Basic"],
    [await put().set("X-Requested-With", "XMLHttpRequest").send("a"), "X-Basic"],
  ] as const) {
    assertProblem(reply, "unauthenticated");
    assert.equal(reply.headers["www-authenticate"]?.split(" ")[0], scheme);
  }
});

describe("registration for operators only", async () => {
  const { http, client } = await startApi({ registration: "admin" });

  test("the admin token can register a client; anonymous requests get 401, and clients get 403", async () => {
    assert.equal((await http.post("/v1/clients").set("Authorization", `Bearer ${adminToken}`)).status, 201);
    const anonymous = await http.post("/v1/clients");
    assertProblem(anonymous, "unauthenticated");
    assert.equal(anonymous.headers["www-authenticate"], 'Bearer realm="deposito"');
    assertProblem(await http.post("/v1/clients").set("Authorization", client.basic), "forbidden");
    assertProblem(await http.post("/v1/clients").set("Authorization", `Bearer ${adminToken}x`), "unauthenticated");
  });
});
