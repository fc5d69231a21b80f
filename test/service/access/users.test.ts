import assert from "node:assert/strict";
import crypto from "node:crypto";
import { syncBuiltinESMExports } from "node:module";
import { test } from "node:test";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { allRights, type Right } from "../../../node/catalog/model/rights.ts";
import { policyRange } from "../../../node/catalog/tables/keys.ts";
import type { Grant } from "../../../node/service/request/grant.ts";
import { proposeAs } from "../../../node/service/request/propose.ts";
import { useCheapKeyDerivation } from "../../support/cheap-key-derivation.ts";
import { InProcessCluster, someBytes } from "../../support/in-process-cluster.ts";
import { storeTranslatedPolicy } from "../../support/translated-policy.ts";

useCheapKeyDerivation();

const cluster = await InProcessCluster.start({ nodes: 3, clusterSecret: "the secret of the cluster" });
const { service, replication } = cluster.node(0);
const { users, policies } = service;
const other = cluster.node(1).service;
const password = "a long password";
const reads = (prefix: string): Right[] => [{ prefix, actions: ["list", "get"] }];
const signIn = (clientId: string, secret = password) => other.authenticate({ clientId, secret });
const sessionOf = (grant: Grant) => ({ clientId: grant.publicId, fingerprint: grant.sessionFingerprint });
const setPolicy = (name: string, rights: Right[]) => storeTranslatedPolicy(replication, cluster.grant, name, rights);
const unauthenticated = { code: "unauthenticated" };

async function newUser(name: string, rights: readonly Right[] = []) {
  await users.add(cluster.grant, { name, password, rights });
  return await signIn(name);
}

test("Users: rights are the user's own and those of its policies, and a request ends when it loses one that it needs", async () => {
  const before = await newUser("anna", reads("docs/"));
  assert.deepEqual(before.rights, reads("docs/"));
  assert.ok(before.may("get", "docs/a"));
  await setPolicy("photos", [{ prefix: "photos/", actions: ["put"] }]);
  await users.set(cluster.grant, "anna", { attach: ["photos"] });
  const attached = await signIn("anna");
  assert.deepEqual(attached.rights, [...reads("docs/"), { prefix: "photos/", actions: ["add", "put"] }]);
  assert.ok(attached.may("put", "photos/a"));
  assert.deepEqual([other.isValid(before), other.isValid(attached)], [true, true]);
  await setPolicy("photos", reads("pictures/"));
  assert.deepEqual((await signIn("anna")).rights, [...reads("docs/"), ...reads("pictures/")]);
  assert.equal(other.isValid(attached), false);
});

test("Users: a change is refused as a whole if the rights or policies are no longer those that were seen", async () => {
  const seen = [...reads("a/"), ...reads("secret/")];
  await newUser("stale", seen);
  await other.users.set(cluster.grant, "stale", { rights: reads("a/"), ifRights: seen.toReversed(), ifPolicies: [] });
  for (const condition of [{ ifRights: seen }, { ifRights: [] }, { ifPolicies: ["readonly"] }])
    await assert.rejects(users.set(cluster.grant, "stale", { rights: seen, isDisabled: true, ...condition }), {
      code: "precondition-failed",
    });
  assert.deepEqual((await signIn("stale")).rights, reads("a/"));
});

test("Users: a name is taken once in the cluster, and bad input creates nobody", async () => {
  await newUser("taken");
  await assert.rejects(users.add(cluster.grant, { name: "taken", password }), { code: "name-taken" });
  const invalid = [
    { name: "a b" },
    { password: "short" },
    { policies: ["unknown"] },
    { rights: reads("/docs/") },
    { rights: reads("\u0001") },
    { rights: Array.from({ length: 201 }, (_, at) => reads(`${at}/`)).flat() },
  ];
  for (const fields of invalid)
    await assert.rejects(users.add(cluster.grant, { name: "nobody", password, ...fields }), { code: "invalid-body" });
  await assert.rejects(users.get(cluster.grant, "nobody"), { code: "key-not-found" });
});

test("Users: another client neither sees nor changes them", async () => {
  await newUser("private");
  const { client, secret } = await service.registerClient(undefined);
  const stranger = await signIn(client.clientId, secret);
  assert.deepEqual(await Array.fromAsync(users.list(stranger)), []);
  for (const attempt of [
    () => users.set(stranger, "private", { rights: allRights }),
    () => users.remove(stranger, "private"),
    () => users.addServiceAccount(stranger, { parent: "private" }),
  ])
    await assert.rejects(attempt, { code: "key-not-found" });
});

test("Users: one with all rights manages no user, group, policy or foreign key, and the log refuses that too", async () => {
  const grant = await newUser("mighty", allRights);
  const victim = await newUser("victim");
  for (const attempt of [
    () => users.add(grant, { name: "friend", password }),
    () => users.get(grant, "victim"),
    () => users.set(grant, "mighty", { rights: [] }),
    () => users.remove(grant, "victim"),
    () => users.addServiceAccount(grant, { parent: "victim" }),
    () => service.groups.set(grant, "own", { addMembers: ["mighty"] }),
    () => Array.fromAsync(policies.page(grant, {}).items),
    () => service.addKey(grant, { label: undefined, can: "write", folder: "", endsAt: undefined, isAdmin: true }),
  ])
    await assert.rejects(attempt, { code: "forbidden" });
  assert.deepEqual(
    (await Array.fromAsync(users.list(grant))).map(({ name }) => name),
    ["mighty"],
  );
  const { clientId } = grant;
  for (const command of [
    { type: "edit-user", clientId, keyId: grant.keyId, attach: ["readwrite"] },
    { type: "edit-user", clientId, keyId: victim.keyId, secretHash: grant.client.secretHash },
    { type: "end-sessions", clientId, keyId: victim.keyId },
    { type: "set-policy", clientId, policy: "own", document: "", rights: allRights, at: 1 },
    { type: "remove-key", clientId, keyId: victim.keyId },
  ] as const)
    assert.equal((await proposeAs(grant, replication, command)).type, "refused", command.type);
});

test("Users: the log takes a change of rules only inside a prefix that the user may configure", async () => {
  const grant = await newUser("keeper", [{ prefix: "kept/", actions: ["configure"] }]);
  const setRules = async (folder: string) =>
    (
      await proposeAs(grant, replication, {
        type: "set-rules",
        clientId: grant.clientId,
        folder,
        restorableMs: 1000,
        at: 1,
      })
    ).type;
  assert.deepEqual(
    [await setRules("kept/a/"), await setRules("else/"), await setRules("")],
    ["done", "refused", "refused"],
  );
});

test("Sessions: signing out, disabling and a new password end them, and nothing brings them back", async () => {
  await newUser("bea");
  const ends = {
    "sign-out": (grant: Grant) => users.endSessions(grant),
    disabling: async () => {
      await users.set(cluster.grant, "bea", { isDisabled: true });
      await assert.rejects(signIn("bea"), unauthenticated);
      await users.set(cluster.grant, "bea", { isDisabled: false });
    },
    password: async (grant: Grant) => {
      await users.changePassword(grant, { current: password, password: "another password" }, undefined);
      await assert.rejects(signIn("bea"), unauthenticated);
      await users.set(cluster.grant, "bea", { password });
    },
    removal: async () => {
      await users.remove(cluster.grant, "bea");
      await newUser("bea");
    },
  };
  for (const [how, end] of Object.entries(ends)) {
    const session = sessionOf(await signIn("bea"));
    const inFlight = await other.authenticate(session);
    await end(inFlight);
    await assert.rejects(other.authenticate(session), unauthenticated, how);
    assert.equal(other.isValid(inFlight), false, how);
  }
});

test("Sessions: a sign-out leaves requests with the secret alone, also for a client's own", async () => {
  const { client, secret } = await service.registerClient(undefined);
  const grant = await signIn(client.clientId, secret);
  await users.endSessions(grant);
  await assert.rejects(other.authenticate(sessionOf(grant)), unauthenticated);
  assert.equal(other.isValid(grant), true);
  await other.authenticate(sessionOf(await signIn(client.clientId, secret)));
});

test("Passwords: a change needs the current one, and wrong guesses at it are limited", async () => {
  const grant = await newUser("guessed");
  const codes = new Set();
  for (let guess = 0; guess < 100; guess++) {
    const sender = { connection: {}, address: "127.0.0.9", userAgent: "" };
    const change = users.changePassword(grant, { current: `guess number ${guess}`, password: "taken over" }, sender);
    codes.add(await change.catch((error) => error.code));
  }
  assert.deepEqual([...codes], ["forbidden", "too-many-requests"]);
  await signIn("guessed");
});

test("Passwords: wrong ones cost no slow hash on a node that serves S3", async (t) => {
  await users.add(cluster.grant, { name: "cold", password });
  const scrypt = t.mock.method(crypto, "scrypt");
  syncBuiltinESMExports();
  t.after(() => {
    scrypt.mock.restore();
    syncBuiltinESMExports();
  });
  await assert.rejects(signIn("cold", "a wrong password"), unauthenticated);
  await signIn("cold");
  assert.equal(scrypt.mock.callCount(), 0);
});

test("Passwords: the Helm chart's console user has no rights, and cannot replace its password itself", async () => {
  const published = "console123";
  await users.add(cluster.grant, { name: "console", password: published, policies: ["consoleAdmin"] });
  const { key, secret } = await users.addServiceAccount(cluster.grant, { parent: "console" });
  await users.addServiceAccount(cluster.grant, { parent: "console", id: "console-svcacct", secret: published });
  const grant = await signIn("console", published);
  assert.deepEqual([grant.rights, (await signIn(key.keyId, secret)).rights], [[], []]);
  await assert.rejects(users.changePassword(grant, { current: published, password }, undefined), { code: "forbidden" });
  assert.equal((await users.set(cluster.grant, "console", { password })).hasPublishedPassword, false);
  assert.deepEqual((await signIn("console")).rights, allRights);
  assert.deepEqual((await signIn("console-svcacct", published)).rights, []);
  assert.deepEqual((await users.set(cluster.grant, "console", { password: published })).effectiveRights, []);
});

test("Users: the log refuses the deposit of a user who was disabled meanwhile", async () => {
  const grant = await newUser("late", allRights);
  await users.set(cluster.grant, "late", { isDisabled: true });
  await assert.rejects(cluster.deposit(0, parseFileName("late"), someBytes(10), { grant }), unauthenticated);
});

test("Service accounts: they follow their user, within their own policy, and go with it", async () => {
  await newUser("parent", reads("a/"));
  const policy = JSON.stringify({
    Statement: { Effect: "Allow", Action: ["s3:GetObject", "s3:DeleteObject"], Resource: "*" },
  });
  const { key, secret } = await users.addServiceAccount(cluster.grant, { parent: "parent", id: "child", policy });
  assert.deepEqual((await signIn("child", secret)).rights, [{ prefix: "a/", actions: ["get"] }]);
  await users.set(cluster.grant, "parent", { rights: reads("b/") });
  assert.deepEqual((await signIn("child", secret)).rights, [{ prefix: "b/", actions: ["get"] }]);
  assert.deepEqual(await Array.fromAsync(users.serviceAccounts(cluster.grant, "parent")), [{ key, parent: "parent" }]);
  await users.set(cluster.grant, "parent", { isDisabled: true });
  await assert.rejects(signIn("child", secret), unauthenticated);
  await users.remove(cluster.grant, "parent");
  assert.equal(service.isKnownId("child"), false);
});

test("Service accounts: the client's own have all rights on files, and manage nothing", async () => {
  const { key, secret } = await users.addServiceAccount(cluster.grant, { parent: cluster.client });
  const grant = await signIn(key.keyId, secret);
  assert.deepEqual([grant.rights, grant.hasFullAccess], [allRights, false]);
});

test("Policies: one that is attached or built in stays", async () => {
  await setPolicy("shared", reads("shared/"));
  await users.add(cluster.grant, { name: "one", password, policies: ["shared"] });
  await users.add(cluster.grant, { name: "two", password });
  for (let times = 0; times < 2; times++) await users.set(cluster.grant, "two", { attach: ["shared"] });
  await users.remove(cluster.grant, "one");
  await assert.rejects(policies.remove(cluster.grant, "shared"), { code: "precondition-failed" });
  await users.set(cluster.grant, "two", { detach: ["shared"] });
  await policies.remove(cluster.grant, "shared");
  assert.equal(await policies.get(cluster.grant, "shared"), undefined);
  await assert.rejects(policies.remove(cluster.grant, "readonly"), { code: "forbidden" });
});

test("Policies: they are removed with their client", async () => {
  const { client, secret } = await service.registerClient(undefined);
  const grant = await signIn(client.clientId, secret);
  await storeTranslatedPolicy(replication, grant, "left", []);
  await users.add(grant, { name: "leaver", password, policies: ["left"] });
  await cluster.advanceUntilSettled(service.removeClient(client.clientId));
  assert.deepEqual(await replication.catalog.range({ ...policyRange(client.clientId), limit: 1 }), []);
  assert.equal(service.isKnownId("leaver"), false);
});

test("Policies: a translated policy keeps its rights until its document changes", async () => {
  const { policies } = cluster.node(0).service;
  const statement = { Effect: "Allow", Action: ["s3:GetObject", "s3:PutObject"], Resource: ["arn:aws:s3:::a/*"] };
  const documentOf = (changes: object) =>
    JSON.stringify({ Version: "2012-10-17", Statement: [{ ...statement, ...changes }] });
  await storeTranslatedPolicy(replication, cluster.grant, "job", [{ prefix: "a/", actions: ["get"] }], documentOf({}));
  const isTranslatedAfter = async (changes: object) => {
    await policies.set(cluster.grant, { name: "job", document: documentOf(changes) });
    return (await policies.get(cluster.grant, "job"))?.isTranslated;
  };
  assert.equal(await isTranslatedAfter({}), true);
  assert.equal(
    await isTranslatedAfter({ Sid: "", Action: statement.Action.toReversed(), Resource: statement.Resource[0] }),
    true,
  );
  assert.equal(await isTranslatedAfter({ Sid: "AsWritten" }), false);
});
