import assert from "node:assert/strict";
import { once } from "node:events";
import { get, type IncomingMessage } from "node:http";
import { describe, test } from "node:test";
import { DepositoClient, OperatorClient } from "../../../../../client/index.ts";
import { localSessionTokens } from "../../../../../node/api/admission/session-tokens.ts";
import { DepositoError } from "../../../../../node/base/errors.ts";
import { InProcessServer, secrets } from "../../../../server/in-process-server.ts";
import { SteadyClock } from "../../../../support/steady-clock.ts";
import { adminToken, basicOf, newClient, otherAdminToken, startApi } from "../../../support/running-api.ts";

const hourMs = 3_600_000;
const unauthenticated = { slug: "unauthenticated" };

interface Credentials {
  readonly clientId: string;
  readonly secret: string;
}

describe("Sessions", async () => {
  const clock = new SteadyClock();
  const { http, port, service, cluster } = await startApi({ clock });
  const endpoints = [`http://127.0.0.1:${port}`];
  const clientOf = ({ clientId, secret }: Credentials) => new DepositoClient({ endpoints, clientId, secret });
  const operator = new OperatorClient({ endpoints, adminToken });
  const signIn = async ({ clientId, secret }: Credentials): Promise<Credentials> => ({
    clientId,
    secret: (await clientOf({ clientId, secret }).openSession()).token,
  });

  test("a token has the rights of the key that requested it, and no others", async () => {
    const owner = clientOf(await signIn(await newClient(service)));
    await owner.put("photos/a", "a photo");
    await owner.put("private", "text");
    const { keyId, secret } = await owner.addKey({ can: "read", folder: "photos/" });
    const session = await signIn({ clientId: keyId, secret });

    assert.equal((await clientOf(session).stat("photos/a")).size, 7);
    await assert.rejects(clientOf(session).stat("private"), { slug: "file-not-found" });
    await assert.rejects(clientOf(session).put("photos/b", "text"), { slug: "forbidden" });
    await assert.rejects(new OperatorClient({ endpoints, ...session }).client(keyId), { slug: "forbidden" });
    await assert.rejects(
      clientOf({ ...session, clientId: (await owner.account()).clientId }).account(),
      unauthenticated,
    );
    await assert.rejects(new OperatorClient({ endpoints, adminToken: session.secret }).cluster(), unauthenticated);
  });

  test("an operator's token manages clients, and reaches no files", async () => {
    const { clientId } = await newClient(service);
    const { token } = await operator.openSession();

    assert.equal((await new OperatorClient({ endpoints, adminToken: token }).client(clientId)).files, 0);
    await http.get("/v1/files/a").auth(token, { type: "bearer" }).expect(403);
    await assert.rejects(clientOf({ clientId, secret: token }).account(), unauthenticated);
  });

  test("a token can neither open another session nor replace the secret", async () => {
    const session = clientOf(await signIn(await newClient(service)));
    const { token } = await operator.openSession();

    await assert.rejects(session.openSession(), { slug: "forbidden" });
    await assert.rejects(session.rotateSecret(), { slug: "forbidden" });
    await assert.rejects(new OperatorClient({ endpoints, adminToken: token }).openSession(), { slug: "forbidden" });
  });

  test("replacing the secret, removing the key or disabling the client ends a session", async () => {
    const [replaced, disabled] = [await newClient(service), await newClient(service)];
    const key = { keyId: "reused", secret: "a chosen secret" };
    const owner = clientOf(await newClient(service));
    await owner.addKey({ ...key, can: "write" });
    const sessions = await Promise.all([replaced, disabled, { ...key, clientId: key.keyId }].map(signIn));

    await clientOf(replaced).rotateSecret();
    await operator.editClient(disabled.clientId, { disabled: true });
    await owner.removeKey(key.keyId);
    await owner.addKey({ ...key, can: "write" });

    for (const session of sessions) {
      await assert.rejects(clientOf(session).account(), unauthenticated);
      await assert.rejects(clientOf(session).put("a", "text"), unauthenticated);
    }
  });

  test("removing a client ends the sessions of its keys, also if another client takes a key's id and secret", async () => {
    const removed = await newClient(service);
    const key = { keyId: "inherited", secret: "a chosen secret", can: "write" } as const;
    await clientOf(removed).addKey(key);
    const sessions = await Promise.all([removed, { ...key, clientId: key.keyId }].map(signIn));

    await operator.removeClient(removed.clientId);
    await clientOf(await newClient(service)).addKey(key);

    for (const session of sessions) await assert.rejects(clientOf(session).account(), unauthenticated);
  });

  test("a key that cannot create keys cannot outlast its limits through a session", async () => {
    const owner = clientOf(await newClient(service));
    const endsAt = new Date(clock.wallMs() + hourMs).toISOString();
    for (const limit of [{ endsAt }, { folder: "a/" }, { can: "add" }] as const) {
      const { keyId, secret } = await owner.addKey({ can: "write", ...limit });
      const session = clientOf(await signIn({ clientId: keyId, secret }));
      await assert.rejects(session.addKey({ can: "write", ...limit }), { slug: "forbidden" });
    }
  });

  test("a session lasts 12 hours, or until its key expires", async (t) => {
    const credentials = await newClient(service);
    const startMs = clock.wallMs();
    const wallMs = t.mock.method(clock, "wallMs", () => startMs);
    const { token, expiresAt } = await clientOf(credentials).openSession();
    const operatorSession = new OperatorClient({ endpoints, adminToken: (await operator.openSession()).token });
    const session = clientOf({ ...credentials, secret: token });
    const endsAt = new Date(startMs + hourMs).toISOString();
    const { keyId, secret } = await session.addKey({ can: "read", endsAt });
    assert.equal((await clientOf({ clientId: keyId, secret }).openSession()).expiresAt, endsAt);
    assert.equal(Date.parse(expiresAt), startMs + 12 * hourMs);

    wallMs.mock.mockImplementation(() => startMs + 12 * hourMs - 60_000);
    await session.account();
    wallMs.mock.mockImplementation(() => startMs + 12 * hourMs);

    await assert.rejects(session.account(), { ...unauthenticated, message: /session has expired/ });
    await assert.rejects(operatorSession.cluster(), unauthenticated);
  });

  test("an event stream ends when its session expires", async (t) => {
    const startMs = clock.wallMs();
    t.mock.method(clock, "wallMs", () => startMs);
    const { token } = await operator.openSession({ expiresInSeconds: 1 });
    const request = get(`${endpoints[0]}/v1/cluster/events`, { headers: { authorization: `Bearer ${token}` } });

    // On a busy machine, the second may pass before the headers are sent.
    const ended = once(request, "response").then(([response]) => (response as IncomingMessage).toArray());

    await assert.rejects(ended, { code: "ECONNRESET" });
  });

  test("the root key's session is an operator's too, also without a quorum, until the password changes", async (t) => {
    const root = { clientId: "minioadmin", secret: "root password" };
    await service.ensureRootKey({ id: root.clientId, secret: root.secret });
    const session = await signIn(root);
    const asOperator = new OperatorClient({ endpoints, ...session });
    await asOperator.client((await clientOf(session).account()).clientId);

    const { replication } = cluster.node(0);
    const outage = t.mock.method(replication, "barrier", () => Promise.reject(new DepositoError("no-quorum", "none")));
    await asOperator.cluster();
    await new OperatorClient({ endpoints, adminToken: (await operator.openSession()).token }).cluster();
    outage.mock.restore();

    await service.ensureRootKey({ id: root.clientId, secret: "another password" });
    await assert.rejects(asOperator.cluster(), unauthenticated);
  });

  test("wrong secrets for a key do not lock out its session", async () => {
    const key = { clientId: "mistyped", secret: "a chosen secret" };
    await clientOf(await newClient(service)).addKey({ keyId: key.clientId, secret: key.secret, can: "read" });
    const session = await signIn(key);
    const send = (secret: string) => http.get("/v1/clients/me").set("authorization", basicOf(key.clientId, secret));

    let status = 401;
    while (status === 401) ({ status } = await send("a wrong secret"));

    assert.equal(status, 429);
    await send(session.secret).expect(200);
  });

  test("a damaged token is refused, and a chosen secret that starts like a token is still a secret", async () => {
    const { clientId, secret: token } = await signIn(await newClient(service));

    for (const secret of [token.slice(0, -4), token.slice(0, 20), "deposito-session."])
      await assert.rejects(clientOf({ clientId, secret }).account(), unauthenticated);
    const owner = clientOf({ clientId, secret: token });
    await assert.rejects(owner.addKey({ keyId: "odd", secret: token.slice(0, 201), can: "read" }), {
      slug: "invalid-body",
    });
    await owner.addKey({ keyId: "odd", secret: token.slice(0, 200), can: "read" });
    assert.equal((await clientOf({ clientId: "odd", secret: token.slice(0, 200) }).account()).clientId, clientId);
  });

  test("a session ends when its admin token leaves the configuration", async () => {
    const sessions = localSessionTokens();
    const before = await startApi({ sessions });
    const after = await startApi({ sessions, adminToken: "the next admin token" });
    const open = async (known: string): Promise<string> =>
      (await before.http.post("/v1/sessions").auth(known, { type: "bearer" }).expect(201)).body.token;

    await after.http
      .get("/v1/cluster")
      .auth(await open(otherAdminToken), { type: "bearer" })
      .expect(200);
    await after.http
      .get("/v1/cluster")
      .auth(await open(adminToken), { type: "bearer" })
      .expect(401);
  });
});

test("Sessions: a token lasts while its cluster secret is configured, and works on a node that joins later", async (t) => {
  const node = (await InProcessServer.configured(t, "n1")).serve();
  await node.untilMembers(["n1"]);
  const operator = new OperatorClient({ endpoints: [node.apiUrl], adminToken: secrets.adminToken });
  const statusOf = async (url: string, token: string) => {
    const headers = { authorization: `Bearer ${token}`, connection: "close" };
    return (await fetch(`${url}/v1/cluster`, { method: "HEAD", headers })).status;
  };
  const restart = async (settings: { readonly secret: string; readonly otherSecret?: string }) => {
    await node.stop();
    await node.serve({}, settings).untilMembers(["n1"]);
  };
  const secret = "the next secret of the cluster";
  const before = (await operator.openSession()).token;

  await restart({ secret, otherSecret: secrets.secret });
  assert.equal(await statusOf(node.apiUrl, before), 200);
  const during = (await operator.openSession()).token;
  await restart({ secret });
  assert.equal(await statusOf(node.apiUrl, before), 401);

  const joiner = await InProcessServer.create(t);
  await joiner.start({}, { join: (await operator.invite()).token });
  assert.equal(await statusOf(joiner.apiUrl, during), 200);
});
