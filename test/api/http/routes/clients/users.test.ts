import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { describe, test } from "node:test";
import { DepositoClient, OperatorClient, presetActions } from "../../../../../client/index.ts";
import { user as userSchema } from "../../../../../client/wire/user.ts";
import { guessesPerMinute } from "../../../../../node/service/access/guess-limit.ts";
import { useCheapKeyDerivation } from "../../../../support/cheap-key-derivation.ts";
import { SteadyClock } from "../../../../support/steady-clock.ts";
import { adminToken, basicOf, newClient, startApi } from "../../../support/running-api.ts";

useCheapKeyDerivation();

const password = "the first password";
const nextPassword = "the second password";
const readPhotos = [{ prefix: "photos/", actions: presetActions.read }];
const unauthenticated = { slug: "unauthenticated" };

describe("Users", async () => {
  const clock = new SteadyClock();
  const { http, port, service, cluster, client: credentials } = await startApi({ clock });
  const endpoints = [`http://127.0.0.1:${port}`];
  const clientOf = (clientId: string, secret: string) => new DepositoClient({ endpoints, clientId, secret });
  const owner = clientOf(credentials.clientId, credentials.secret);
  const tokenOf = async (name: string, secret = password) => (await clientOf(name, secret).openSession()).token;
  const withKey = (key: string) => ({ authorization: credentials.basic, "idempotency-key": `"${key}"` });

  test("a user signs in by name, sees its rights and only itself, and manages nobody", async () => {
    const name = "ana+?#%@example.org";
    const added = await owner.addUser({ name, password, rights: readPhotos });
    assert.deepEqual(userSchema.strict().parse(added), {
      name,
      rights: readPhotos,
      policies: [],
      effectiveRights: readPhotos,
      disabled: false,
      hasPublishedPassword: false,
      createdAt: added.createdAt,
      lastUsedAt: null,
    });
    await owner.addUser({ name: "other", password });
    const ana = clientOf(name, password);

    const { user, keyId, rights, fullAccess } = await ana.account();
    assert.deepEqual([user, keyId, rights, fullAccess], [name, name, readPhotos, false]);
    for (const shown of [await ana.users(), [await ana.user(name)]]) {
      // Each request is a use, so the time moves on whenever a minute begins between two of them.
      const lastUsedAt = shown[0]?.lastUsedAt;
      assert.ok(lastUsedAt && lastUsedAt >= added.createdAt);
      assert.deepEqual(shown, [{ ...added, lastUsedAt }]);
    }
    assert.deepEqual(await owner.keys(), []);
    await assert.rejects(ana.user("other"), { slug: "forbidden" });
    await assert.rejects(ana.setUser(name, { policies: ["readwrite"] }), { slug: "forbidden" });
    await assert.rejects(owner.addUser({ name, password }), { slug: "name-taken" });

    const changed = await owner.setUser(name, { rights: [], policies: ["readonly"] });
    assert.deepEqual([changed.rights, changed.policies], [[], ["readonly"]]);
    assert.deepEqual((await ana.account()).rights, changed.effectiveRights);
    await owner.removeUser(name);
    await assert.rejects(owner.user(name), { slug: "key-not-found" });
  });

  test("a user without any right can see its account and an empty list of buckets", async () => {
    await owner.addUser({ name: "idle", password });
    const idle = clientOf("idle", password);
    await owner.put("private/a", "text");
    const { rights, files } = await idle.account();
    assert.deepEqual([rights, files, await idle.buckets()], [[], 0, []]);
  });

  const endings: Readonly<Record<string, (name: string, session: DepositoClient) => Promise<unknown>>> = {
    "signing out": (_, session) => session.endSessions(),
    "changing the password": (_, session) => session.changePassword({ current: password, password: nextPassword }),
    "a password from the owner": (name) => owner.setUser(name, { password: nextPassword }),
    "disabling, even if undone": (name) =>
      owner.setUser(name, { disabled: true }).then(() => owner.setUser(name, { disabled: false })),
    "removing, even if undone": (name) => owner.removeUser(name).then(() => owner.addUser({ name, password })),
  };
  for (const [how, end] of Object.entries(endings))
    test(`${how} ends the user's sessions and their event streams`, async () => {
      const name = `user-${randomUUID()}`;
      await owner.addUser({ name, password, rights: readPhotos });
      const [token, otherToken] = [await tokenOf(name), await tokenOf(name)];
      const headers = { authorization: basicOf(name, otherToken) };
      const stream = await fetch(`${endpoints[0]}/v1/cluster/events`, { headers });
      assert.equal(stream.status, 200);

      await end(name, clientOf(name, token));

      await Promise.allSettled([stream.text()]);
      for (const each of [token, otherToken]) await assert.rejects(clientOf(name, each).account(), unauthenticated);
    });

  test("a client's own secret and the root key sign out and in again, and the admin token is refused", async () => {
    const root = { clientId: "minioadmin", secret: "root password" };
    await service.ensureRootKey({ id: root.clientId, secret: root.secret });
    for (const { clientId, secret } of [await newClient(service), root]) {
      const session = clientOf(clientId, await tokenOf(clientId, secret));
      await session.endSessions();
      await assert.rejects(session.cluster(), unauthenticated);
      await clientOf(clientId, await tokenOf(clientId, secret)).account();
    }
    const { token } = await new OperatorClient({ endpoints, adminToken }).openSession();
    await http.delete("/v1/sessions").auth(token, { type: "bearer" }).expect(403);
  });

  test("the root key adds a client, and the list marks root's own", async () => {
    const root = { clientId: "minioadmin", secret: "root password" };
    await service.ensureRootKey({ id: root.clientId, secret: root.secret });
    const operator = new OperatorClient({ endpoints, ...root });
    const { clientId } = await operator.addClient({ label: "a tenant" });
    const roots = (await Array.fromAsync(operator.clients())).filter((entry) => entry.root === true);
    assert.equal((await operator.client(clientId)).label, "a tenant");
    assert.deepEqual(
      roots.map((entry) => entry.clientId),
      [(await clientOf(root.clientId, root.secret).account()).clientId],
    );
  });

  test("a session cannot guess the current password faster than a stranger", async (t) => {
    await owner.addUser({ name: "guessed", password });
    const authorization = basicOf("guessed", await tokenOf("guessed"));
    const startMs = clock.monotonicMs();
    t.mock.method(clock, "monotonicMs", () => startMs);
    const change = (current: string) =>
      http.put("/v1/password").set({ authorization }).send({ current, password: nextPassword });

    for (let guess = 0; guess < guessesPerMinute.program; guess++) await change("a wrong password").expect(403);

    await change(password).expect(429);
  });

  test("a late retry undoes nothing, and its key cannot carry another change", async () => {
    const [addition, edit, removal] = [randomUUID(), randomUUID(), randomUUID()];
    const add = (fields = {}) =>
      http
        .post("/v1/users")
        .set(withKey(addition))
        .send({ name: "retried", password, ...fields });
    const disable = (disabled = true) => http.patch("/v1/users/retried").set(withKey(edit)).send({ disabled });
    const remove = () => http.delete("/v1/users/retried").set(withKey(removal));

    await add().expect(201);
    await add().expect(201);
    await add({ rights: readPhotos }).expect(412);
    await add({ password: nextPassword }).expect(412);
    await disable().expect(200);
    await owner.setUser("retried", { disabled: false });
    assert.equal((await disable().expect(200)).body.disabled, false);
    await disable(false).expect(412);
    await remove().expect(204);
    await add().expect(404);
    await owner.addUser({ name: "retried", password });
    await remove().expect(204);
    await owner.user("retried");
  });

  test("the id of a command does not depend on the password, and no refusal quotes one", async (t) => {
    const { replication } = cluster.node(0);
    const propose = t.mock.method(replication, "propose");
    await owner.addUser({ name: "taken", password });
    // The other client is refused by the log, so both of its requests are proposed.
    const { basic: authorization } = await newClient(service);
    const ids = new Set<string | undefined>();
    const key = randomUUID();
    for (const each of [password, nextPassword]) {
      propose.mock.mockImplementationOnce(async ({ requester }) => {
        ids.add(requester?.id);
        return { type: "refused", code: "precondition-failed", detail: "taken" };
      });
      const body = { name: "taken", password: each };
      await http.post("/v1/users").set(withKey(key)).set({ authorization }).send(body).expect(409);
    }
    assert.equal(ids.size, 1);
    assert.ok(!ids.has(undefined));

    for (const bad of ["secret", " secret password", "secret".repeat(40), ["secret password"]]) {
      const { text } = await http.patch("/v1/users/taken").set(withKey(key)).send({ password: bad }).expect(400);
      assert.doesNotMatch(text, /secret/);
    }
  });

  test("a service account is listed as a key, with its user and its rights", async () => {
    const rights = [{ prefix: "a/", actions: presetActions.write }, ...readPhotos];
    await owner.addUser({ name: "parent", password, rights });
    await service.users.addServiceAccount(await service.authenticate(credentials), { parent: "parent" });
    const summary = async () => (await owner.keys()).map((key) => [key.user, key.rights, key.can, key.folder]);
    assert.deepEqual(await summary(), [["parent", rights, "write", "a/, photos/"]]);
    await owner.setUser("parent", { disabled: true });
    assert.deepEqual(await summary(), [["parent", [], "read", "(none)"]]);
  });
});

describe("Users and the owner", async () => {
  const clock = new SteadyClock();
  const { port, cluster, client: credentials } = await startApi({ clock });
  const endpoints = [`http://127.0.0.1:${port}`];
  const clientOf = (clientId: string, secret: string) => new DepositoClient({ endpoints, clientId, secret });
  const owner = clientOf(credentials.clientId, credentials.secret);
  const { replication } = cluster.node(0);

  test("a session's write passes the read barrier, because the log does not know of a sign-out", async () => {
    await owner.put("file", "text");
    const session = clientOf(credentials.clientId, (await owner.openSession()).token);
    const { barriers } = replication;
    await session.remove("file");
    assert.ok(replication.barriers > barriers);
  });

  test("the published password opens no route", async () => {
    await owner.addUser({ name: "console", password: "console123" });
    const published = clientOf("console", "console123");
    for (const request of [() => published.account(), () => published.cluster(), () => published.openSession()])
      await assert.rejects(request, { slug: "forbidden", message: /default password/ });
  });
});
