import assert from "node:assert/strict";
import { test } from "node:test";
import { noExpiry } from "../../../node/catalog/commands/user-commands.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { decodeAccessKey, encodeAccessKey, readAccessKey } from "../../../node/catalog/tables/access-keys.ts";
import { clientTombstoneKey } from "../../../node/catalog/tables/keys.ts";
import { lapsedPeople } from "../../../node/maintenance/leader/lapsed-people.ts";
import { accessLimits } from "../../../node/service/access/limits.ts";
import { type ExternalSignIn } from "../../../node/service/access/people.ts";
import type { SessionLimits } from "../../../node/service/policy/session-limits.ts";
import { type Grant } from "../../../node/service/request/grant.ts";
import { InProcessCluster, someBytes } from "../../support/in-process-cluster.ts";
import { pretendCount } from "../../support/pretend-count.ts";

const cluster = await InProcessCluster.start({ nodes: 1, clusterSecret: "the secret of the cluster" });
const { service, replication } = cluster.node(0);
const { catalog } = replication;
const { users, policies } = service;
const { grant: root } = await service.ensureRootKey(undefined);
const dayMs = 86_400_000;
const password = "a long password";
const forbidden = { code: "forbidden" };
const unauthenticated = { code: "unauthenticated" };

const signIn = (subject: string, policyNames = ["readwrite"], claims: ExternalSignIn["claims"] = {}) =>
  users.signInExternal({
    issuer: "https://id.example",
    subject,
    claims,
    policyNames,
    untilMs: cluster.clock.wallMs() + 3_600_000,
  });
const resume = (grant: Grant, limits?: SessionLimits) =>
  service.authenticate({ clientId: grant.publicId, fingerprint: grant.sessionFingerprint, limits });
/** Returns a function that authenticates in the session of a new sign-in. */
async function openSession(subject: string, policyNames: string[], claims: ExternalSignIn["claims"] = {}) {
  const grant = await signIn(subject, policyNames, claims);
  const limits = users.limitsOfSignIn(grant, { issuer: "https://id.example", subject, policyNames, claims });
  return () => resume(grant, limits);
}
const inGroup = (group: string) => ({ Condition: { "ForAnyValue:StringEquals": { "jwt:groups": group } } });
const setPolicy = (name: string, ...Statement: object[]) =>
  policies.set(root, { name, document: JSON.stringify({ Version: "2012-10-17", Statement }) });
const variable = (name: string) => `\${${name}}`;
const get = (Effect: string, fields: object) => ({ Effect, Action: "s3:GetObject", ...fields });
const arn = (path: string) => `arn:aws:s3:::${path}`;

async function makeKey(grant: Grant, endsAt?: number) {
  const { key, secret } = await service.addKey(grant, { label: undefined, can: "write", folder: "", endsAt });
  return { key, use: () => service.authenticate({ clientId: key.keyId, secret }) };
}

test("People: an edit can shorten the life of a person's key, but not extend it", async () => {
  const person = await signIn("edited");
  const { key } = await users.addServiceAccount(person, { parent: person.publicId });
  const endsAt = cluster.clock.wallMs() + dayMs;
  await users.editServiceAccount(root, key.keyId, { endsAt });
  for (const later of [endsAt + 1, noExpiry])
    await assert.rejects(users.editServiceAccount(root, key.keyId, { endsAt: later }), /cannot be extended/);
  await users.remove(root, person.publicId);
});

test("People: a name from the provider is never taken for the local user of that name", async () => {
  await setPolicy("own", get("Allow", { Resource: arn(`home/${variable("aws:username")}/*`) }));
  await users.add(root, { name: "ana", password, policies: ["own"] });
  const person = await signIn("ana", ["own"], { preferred_username: "ana" });
  assert.deepEqual([person.may("get", "home/ana/a"), person.may("get", `home/${person.publicId}/a`)], [false, true]);
  assert.equal((await users.get(root, "ana")).person, undefined);
  assert.equal((await users.get(root, person.publicId)).person?.displayName, "ana");
  const elsewhere = { issuer: "https://other.example", subject: "ana", claims: {}, policyNames: ["own"] };
  assert.notEqual(
    (await users.signInExternal({ ...elsewhere, untilMs: cluster.clock.wallMs() })).publicId,
    person.publicId,
  );
});

test("People: nobody can give them a password, rights, policies or a group, and no policy administers", async () => {
  const person = await signIn("admin", ["consoleAdmin"]);
  for (const change of [{ password }, { rights: [] }, { attach: ["readonly"] }, { policies: [] }])
    await assert.rejects(users.set(root, person.publicId, change), forbidden);
  await assert.rejects(users.changePassword(person, { current: "", password }, undefined), forbidden);
  const group = { type: "set-group", clientId: root.clientId, group: "g", at: 1, addMembers: [person.keyId] } as const;
  assert.equal((await replication.propose(group)).type, "refused");
  await assert.rejects(service.authenticate({ clientId: person.publicId, secret: "" }), unauthenticated);
  assert.equal(await service.signer(person.publicId), undefined);
  await assert.rejects(users.add(person, { name: "friend", password }), forbidden);
});

test("People: unknown policies are dropped, nobody gets a row without one, and a repeated sign-in writes nothing", async () => {
  const { key } = await signIn("bob", ["/staff", "a b", "readonly"], { iat: 1 });
  assert.deepEqual(key?.policies, ["readonly"]);
  assert.deepEqual(decodeAccessKey(key.keyId, encodeAccessKey(key)), key);
  assert.equal((await signIn("bob", ["readonly"], { jti: "another", iat: 1 })).key, key);
  await assert.rejects(signIn("nobody", ["unknown"]), {
    ...forbidden,
    message: /^nobody has no policy.*"policy".*do not exist, "unknown"/,
  });
  await assert.rejects(signIn("nobody", [], { roles: ["a"] }), /expected in the claim "policy".*the claims "roles"/);
  assert.ok((await Array.fromAsync(users.page(root).items)).every(({ person }) => person?.subject !== "nobody"));
  await assert.rejects(signIn("large", ["readonly"], { groups: ["g".repeat(9000)] }), /at most 8192 bytes/);
});

test("People: 100 policies and hundreds of groups all count, and fit into a header", async () => {
  const many = Array.from({ length: 100 }, (_, at) => `many-${at}`);
  const groups = Array.from({ length: 900 }, (_, at) => `/organisation/projects/many-${at}`);
  const allow = (name: string) =>
    get("Allow", { Resource: arn(`${name}/*`), ...inGroup(`/organisation/projects/${name}`) });
  await Promise.all(many.map((name) => setPolicy(name, allow(name))));
  const session = await (await openSession("many", many, { groups }))();
  assert.ok(many.every((name) => session.may("get", `${name}/a`)));
  assert.ok(JSON.stringify(session.sessionLimits).length < 2048);
  await assert.rejects(signIn("many", many, { groups: [...groups, ...groups] }), /the limit is 32768/);
  await assert.rejects(signIn("many", [...many, "readonly"]), /101 policies, and the limit is 100/);
});

test("People: an older token gives nothing back, and one from the future does not outrank later ones", async () => {
  const { use } = await makeKey(await signIn("gil", ["readonly"], { iat: 10 }));
  await signIn("gil", ["readonly"], { iat: 30 });
  const older = { issuer: "https://id.example", subject: "gil", claims: { iat: 20 }, policyNames: ["readwrite"] };
  // The second one reaches the log, because it makes the row last longer.
  for (const days of [0, 25]) {
    const grant = await users.signInExternal({ ...older, untilMs: cluster.clock.wallMs() + days * dayMs });
    assert.deepEqual([grant.may("get", "b/a"), grant.may("add", "b/a")], [true, false]);
  }
  await signIn("gil", ["readwrite"], { iat: cluster.clock.wallMs() / 1000 + 3600 });
  assert.equal((await use()).may("add", "b/a"), true);
  await signIn("gil", ["readonly"]);
  assert.equal((await use()).may("add", "b/a"), false);
});

test("People: a later token's claims change a session only where a policy decides otherwise", async () => {
  const forInterns = get("Deny", { Resource: arn("pay/*"), ...inGroup("interns") });
  await setPolicy("finance", get("Allow", { Resource: "*", ...inGroup("finance") }), forInterns);
  const session = await openSession("hana", ["finance"], { groups: ["finance", "interns"] });
  const readsAfter = async (...groups: string[]) => {
    await signIn("hana", ["finance"], { groups, aud: "account" });
    const grant = await session();
    return [grant.may("get", "b/a"), grant.may("get", "pay/a")];
  };
  assert.deepEqual(await readsAfter("finance", "interns", "choir"), [true, false]);
  await makeKey(await session());
  assert.deepEqual(await readsAfter("finance"), [true, false]);
  await assert.rejects(makeKey(await session()), /sign in again/);
  assert.deepEqual(await readsAfter("choir"), [false, false]);
});

test("People: a session that does not carry a claim gains nothing when a later token changes it", async () => {
  const onlyIn = (effect: string, group: string) => get(effect, { Resource: arn(`${group}/*`), ...inGroup(group) });
  const open = get("Allow", { Resource: [arn("open/*"), arn("interns/*")] });
  await setPolicy("by-group", open, onlyIn("Allow", "staff"), onlyIn("Allow", "board"), onlyIn("Deny", "interns"));
  const padding = "g".repeat(3000);
  const session = await openSession("ivo", ["by-group"], { groups: [padding, "staff", "interns"] });
  const first = await session();
  const ofRelease6 = () => resume(first, { ...first.sessionLimits, claimValues: undefined });
  const readable = (grant: Grant) => ["open", "staff", "board", "interns"].filter((at) => grant.may("get", `${at}/a`));
  for (const use of [session, ofRelease6]) assert.deepEqual(readable(await use()), ["open", "staff"]);
  await signIn("ivo", ["by-group"], { groups: [padding, "board"] });
  for (const use of [session, ofRelease6]) {
    assert.deepEqual(readable(await use()), ["open"]);
    await assert.rejects(makeKey(await use()), /sign in again/);
  }
});

test("People: the newest token counts although the provider's clock is far ahead", async () => {
  const now = Math.floor(cluster.clock.wallMs() / 1000);
  await signIn("jo", ["readwrite"], { iat: now + 240 });
  assert.equal((await signIn("jo", ["readonly"], { iat: now + 600 })).may("add", "b/a"), false);
});

test("People: a claim gives a home folder, and one that is no plain name widens nothing", async () => {
  const home = arn(`home/${variable("jwt:preferred_username")}/*`);
  await setPolicy("home", { Effect: "Allow", Action: "s3:*", Resource: [home, arn("shared/*")] });
  await setPolicy("others", get("Allow", { NotResource: home }));
  await setPolicy("deny", get("Allow", { Resource: "*" }), get("Deny", { Resource: home }));
  const notOwn = { StringNotEquals: { "aws:UserAgent": variable("jwt:preferred_username") } };
  await setPolicy("condition", get("Allow", { Resource: "*", Condition: notOwn }));
  const cleo = await signIn("1", ["home"], { preferred_username: "cleo" });
  for (const grant of [cleo, await resume(cleo, { policyNames: ["home"] }), await (await makeKey(cleo)).use()])
    assert.deepEqual(grant.folders, ["home/cleo/", "shared/"]);
  await cluster.deposit(0, "home/cleo/a", someBytes(10), { grant: cleo, replicas: 1 });
  assert.equal(cleo.actorFor(parseFileName("home/cleo/a")).mayOnlyAdd, false);
  await signIn("1", ["home"], { preferred_username: "clio" });
  assert.equal(service.isValid(cleo), false);
  for (const name of [undefined, "", "*", "cle?", "cleo/sub", "..", ".", ["cleo", "bob"], 7]) {
    const claims = { preferred_username: name };
    assert.deepEqual((await signIn("2", ["home"], claims)).folders, ["shared/"], String(name));
    for (const policy of ["others", "deny", "condition"])
      assert.equal((await signIn("2", [policy], claims)).may("get", "home/cleo/a"), false, `${policy} ${String(name)}`);
  }
});

test("People: a statement whose variable has no value does not allow the metrics either", async () => {
  const action = "admin:Prometheus";
  const Condition = { StringEquals: { "jwt:email": variable("jwt:upn") } };
  await setPolicy("metrics", { Effect: "Allow", Action: action, Resource: "*", Condition });
  assert.equal((await signIn("4", ["metrics"])).access.reach("any", "", { action }), "none");
});

test("People: a claim is a condition key", async () => {
  const Condition = { "ForAnyValue:StringEquals": { "jwt:groups": "staff" } };
  await setPolicy("staff", get("Allow", { Resource: "*", Condition }));
  const may = async (groups: string[]) => (await signIn("3", ["staff"], { groups })).may("get", "b/a");
  assert.deepEqual([await may(["a", "staff"]), await may(["a"]), await may([])], [true, false, false]);
});

test("People: their keys expire within 30 days, and follow the latest sign-in, even a refused one", async () => {
  const person = await signIn("dora");
  const { key, use } = await makeKey(person);
  assert.equal(Math.round(((key.endsAt ?? 0) - cluster.clock.wallMs()) / dayMs), 30);
  await assert.rejects(makeKey(person, cluster.clock.wallMs() + 31 * dayMs), /at most 30 days/);
  const byOwner = await users.addServiceAccount(root, { parent: person.publicId });
  assert.notEqual(byOwner.key.endsAt, undefined);
  assert.equal((await Array.fromAsync(users.serviceAccounts(await resume(person)))).length, 2);
  assert.equal((await service.keys(root)).find(({ keyId }) => keyId === key.keyId)?.userDisplayName, "dora");
  await signIn("dora", ["readonly"]);
  assert.deepEqual((await use()).rights, [{ prefix: "", actions: ["get"] }]);
  await assert.rejects(signIn("dora", []), forbidden);
  assert.deepEqual((await use()).rights, []);
});

test("People: a session makes no key that is stronger than itself", async () => {
  const person = await signIn("eve", ["readonly"]);
  await makeKey(await resume(person, { policyNames: ["readonly"] }));
  await assert.rejects(
    makeKey(await resume(person, { policy: JSON.stringify({ Statement: get("Allow", { Resource: "*" }) }) })),
    forbidden,
  );
  await signIn("eve", ["readwrite"]);
  await assert.rejects(makeKey(await resume(person, { policyNames: ["readonly"] })), /sign in again/);
  await assert.rejects(makeKey(await resume(person, { policyNames: ["readwrite", "deny"] })), /sign in again/);
});

test("People: the operator signs them out, disables and removes them, and nothing returns with the next sign-in", async () => {
  const first = await signIn("finn");
  const { use } = await makeKey(first);
  await users.set(root, first.publicId, { endsSessions: true });
  await assert.rejects(resume(first), unauthenticated);
  await use();
  await users.set(root, first.publicId, { isDisabled: true });
  await assert.rejects(signIn("finn"), /finn is disabled/);
  await assert.rejects(use(), unauthenticated);
  await users.remove(root, first.publicId);
  assert.equal((await signIn("finn")).publicId, first.publicId);
  await assert.rejects(resume(first), unauthenticated);
  await assert.rejects(use(), unauthenticated);
});

test("People: lapsed rows go without a trace, except while a key lasts or the person is disabled", async () => {
  const [idle, busy, disabled] = [await signIn("idle"), await signIn("busy"), await signIn("disabled")];
  const { key } = await makeKey(busy);
  await users.set(root, disabled.publicId, { isDisabled: true });
  const leftAfter = async (days: number) => {
    const clock = { wallMs: () => cluster.clock.wallMs() + days * dayMs, monotonicMs: () => 0 };
    for (const step = lapsedPeople({ cluster: replication, clock }); await step(););
    return [idle, busy, key, disabled].map(({ keyId }) => readAccessKey(catalog, keyId) !== undefined);
  };
  assert.deepEqual(await leftAfter(6), [true, true, true, true]);
  assert.deepEqual(await leftAfter(9), [false, true, true, true]);
  assert.deepEqual(await leftAfter(31), [false, false, false, true]);
  assert.equal(catalog.get(clientTombstoneKey(idle.keyId)), undefined);
});

test("People: ever new subjects meet a limit of their own, which shuts out neither known people nor users", async (t) => {
  await signIn("known");
  pretendCount(t, catalog, root.clientId, "external", accessLimits.external);
  await assert.rejects(signIn("new"), { code: "limit-reached" });
  await signIn("known");
  await service.addKey(root, { label: undefined, can: "read", folder: "", endsAt: undefined });
});
