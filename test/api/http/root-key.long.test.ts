import assert from "node:assert/strict";
import { once } from "node:events";
import { get, type IncomingMessage } from "node:http";
import { test } from "node:test";
import { DepositoClient, OperatorClient } from "../../../client/index.ts";
import { unsafeFilePage } from "../../../client/wire.ts";
import { DepositoError } from "../../../node/base/errors.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { readFile } from "../../../node/catalog/tables/read-rows.ts";
import { basicOf, startApi } from "../support/running-api.ts";

const root = { clientId: "minioadmin", secret: "root password" };
const authorization = basicOf(root.clientId, root.secret);
const listedOrigin = "https://app.example";

async function start(corsOrigins = [listedOrigin]) {
  const api = await startApi({ registration: "admin", corsOrigins });
  await api.service.ensureRootKey({ id: root.clientId, secret: root.secret });
  const options = { endpoints: [`http://127.0.0.1:${api.port}`], ...root };
  return { ...api, options, asClient: new DepositoClient(options), asOperator: new OperatorClient(options) };
}

test("Root key: it is a client and an operator, and the keys that it creates are only clients", async () => {
  const { http, routes, options, asClient, asOperator } = await start();
  await asClient.put("a", "text");
  const account = await asClient.account();
  assert.equal(account.root, true);
  assert.equal((await asOperator.client(account.clientId)).files, 1);
  await http.post("/v1/clients").set({ authorization }).expect(201);
  const { keyId, secret } = await asClient.addKey({ can: "write", admin: true });
  assert.equal((await new DepositoClient({ ...options, clientId: keyId, secret }).account()).root, undefined);
  const ownSecret = (await asOperator.replaceSecret(account.clientId)).secret;
  for (const { method, path } of routes.filter(({ auth }) => auth === "operator"))
    for (const other of [basicOf(keyId, secret), basicOf(account.clientId, ownSecret)])
      await http[method](path.replace(/\{\w+\}/, "n1"))
        .set({ authorization: other })
        .expect(403);
});

test("Root key: no page of another origin can use it from the browser's store, whatever corsOrigins allows", async () => {
  for (const corsOrigins of [[], [listedOrigin], ["*"]]) {
    const { http } = await start(corsOrigins);
    const form = { authorization, origin: listedOrigin, "content-type": "text/plain" };
    for (const headers of [form, { ...form, "sec-fetch-site": "same-site" }])
      await http.post("/v1/cluster/nodes/n2/drain").set(headers).expect(403);
    const { headers } = await http.get("/v1/clients").set(form).expect(200);
    assert.equal(headers["access-control-allow-credentials"], undefined);
    assert.doesNotMatch((await http.get("/v1/clients").expect(401)).headers["www-authenticate"] ?? "", /Basic/);
  }
});

test("Root key: an allowed page that sends the key itself may use it", async () => {
  const { http } = await start();
  const headers = { authorization, origin: listedOrigin, "sec-fetch-site": "cross-site", "x-requested-with": "page" };
  await http.post("/v1/clients").set(headers).expect(201);
});

test("Root key: without a quorum it can still read the status, and nothing else", async (t) => {
  const { http, cluster, client } = await start();
  t.mock.method(cluster.node(0).replication, "barrier", () => Promise.reject(new DepositoError("no-quorum", "none")));
  await http.get("/v1/cluster").set({ authorization }).expect(200);
  await http
    .get("/v1/cluster")
    .set({ authorization: basicOf(root.clientId, "wrong password") })
    .expect(503);
  await http.get("/v1/cluster").set({ authorization: client.basic }).expect(503);
  await http.get("/v1/cluster/backup").set({ authorization }).expect(503);
});

test("Root key: its event stream ends when the password changes", async () => {
  const { port, service } = await start();
  const request = get({
    host: "127.0.0.1",
    port,
    path: "/v1/cluster/events",
    headers: { authorization },
    agent: false,
  });
  const [stream] = (await once(request, "response")) as [IncomingMessage];
  assert.equal(stream.statusCode, 200);
  const ended = once(stream.resume(), "end");
  await service.ensureRootKey({ id: root.clientId, secret: "another password" });
  await ended;
});

test("Administrators: an operator's route hides the names that a Deny hides", async () => {
  const { http, service, cluster, asClient } = await start();
  const grant = await service.authenticate(root);
  const Condition = { StringLike: { "s3:prefix": "pay/*" } };
  const Statement = [{ Effect: "Deny", Action: "s3:ListBucket", Resource: "arn:aws:s3:::docs", Condition }];
  await service.policies.set(grant, { name: "no-pay", document: JSON.stringify({ Statement }) });
  await service.users.add(grant, { name: "ana", password: root.secret, isAdministrator: true, policies: ["no-pay"] });
  for (const name of ["docs/menu", "docs/pay/bob"]) {
    await asClient.put(name, name);
    const record = readFile(cluster.node(0).replication.catalog, grant.clientId, parseFileName(name));
    await cluster.loseReplicas(record ?? assert.fail(name));
  }
  const headers = { authorization: basicOf("ana", root.secret) };
  const { files } = unsafeFilePage.parse((await http.get("/v1/cluster/unsafe-files").set(headers)).body);
  assert.deepEqual(
    files.map(({ name }) => name),
    ["docs/menu", undefined],
  );
});

test("Administrators: an earlier version that lacks replicas has its file's name, unless a Deny hides versions", async () => {
  const { http, service, cluster, asClient } = await start();
  const grant = await service.authenticate(root);
  const Statement = [{ Effect: "Deny", Action: "s3:ListBucketVersions", Resource: "arn:aws:s3:::docs" }];
  await service.policies.set(grant, { name: "no-past", document: JSON.stringify({ Statement }) });
  await service.users.add(grant, { name: "ana", password: root.secret, isAdministrator: true, policies: ["no-past"] });
  await asClient.rules.set({ folder: "docs/", keepVersionsDays: 1 });
  await asClient.put("docs/menu", "soup");
  const record = readFile(cluster.node(0).replication.catalog, grant.clientId, parseFileName("docs/menu"));
  await asClient.remove("docs/menu");
  await cluster.loseReplicas(record ?? assert.fail());
  for (const [id, name] of [
    [root.clientId, "docs/menu"],
    ["ana", undefined],
  ] as const) {
    const { body } = await http.get("/v1/cluster/unsafe-files").set({ authorization: basicOf(id, root.secret) });
    assert.deepEqual(
      unsafeFilePage.parse(body).files.map((file) => [file.name, file.earlier]),
      [[name, true]],
    );
  }
});

test("Administrators: a demotion ends an operator's event stream", async () => {
  const { port, asClient } = await start();
  await asClient.addUser({ name: "ana", password: root.secret, rights: [], admin: true });
  const headers = { authorization: basicOf("ana", root.secret) };
  const request = get({ host: "127.0.0.1", port, path: "/v1/cluster/events", headers, agent: false });
  const [stream] = (await once(request, "response")) as [IncomingMessage];
  assert.equal(stream.statusCode, 200);
  const closed = new Promise((resolve) => stream.resume().once("close", resolve));
  await asClient.setUser("ana", { admin: false });
  await closed;
});
