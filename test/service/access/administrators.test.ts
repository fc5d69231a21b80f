import assert from "node:assert/strict";
import { test } from "node:test";
import { hasLapsed } from "../../../node/catalog/apply/access/decide-people.ts";
import { maxAttachedPolicies } from "../../../node/catalog/tables/policies.ts";
import { documentAllowing } from "../../../node/service/access/policies.ts";
import { type Grant, hashSecret, type SessionClaims } from "../../../node/service/request/grant.ts";
import { useCheapKeyDerivation } from "../../support/cheap-key-derivation.ts";
import { InProcessCluster } from "../../support/in-process-cluster.ts";

useCheapKeyDerivation();

const cluster = await InProcessCluster.start({ nodes: 1, clusterSecret: "the secret of the cluster" });
const { service, replication } = cluster.node(0);
const { users, groups } = service;
const password = "a long password";
const forbidden = { code: "forbidden" };
const allFiles = { label: undefined, can: "write", folder: "", endsAt: undefined } as const;
const temporaryKey = { accessKeyId: "temporary", expiresAtMs: Number.MAX_SAFE_INTEGER };
const signIn = (clientId: string, secret = password) => service.authenticate({ clientId, secret });
await service.ensureRootKey({ id: "root", secret: password });
const root = await signIn("root");

const resume = (grant: Grant, claims: Omit<SessionClaims, "fingerprint"> = {}) =>
  service.authenticate({ clientId: grant.publicId, fingerprint: grant.fingerprintFor(claims.limits), ...claims });
const powersOf = (grant: Grant) =>
  [grant.mayAlso("delete", "a/b") && "files", grant.hasFullAccess && "client", grant.isOperator && "cluster"].filter(
    Boolean,
  );
const everything = ["files", "client", "cluster"];

async function addAdministrator(name: string, by = root): Promise<Grant> {
  await users.add(by, { name, password, isAdministrator: true });
  return await signIn(name);
}

function signInPerson(subject: string, policyNames: readonly string[]): Promise<Grant> {
  const untilMs = cluster.clock.wallMs() + 3_600_000;
  return users.signInExternal({ issuer: "https://id.example", subject, claims: {}, policyNames, untilMs });
}

async function addKey(by: Grant): Promise<Grant> {
  const { key, secret } = await service.addKey(by, { ...allFiles, isAdmin: by.key?.isUser !== true });
  return await signIn(key.keyId, secret);
}

test("Administrators: only those of root's client are operators, and consoleAdmin makes none", async () => {
  assert.deepEqual(powersOf(await addAdministrator("second", await addAdministrator("first"))), everything);
  assert.deepEqual(powersOf(await addAdministrator("tenant", cluster.grant)), ["files", "client"]);
  await users.add(root, { name: "named", password, policies: ["consoleAdmin"] });
  const named = await signIn("named");
  assert.deepEqual(powersOf(named), ["files"]);
  await assert.rejects(users.set(named, "named", { isAdministrator: true }), forbidden);
});

test("Administrators: full access is not enough to make, take over, suspend or remove an operator", async () => {
  await addAdministrator("target");
  await users.add(root, { name: "ordinary", password });
  await groups.set(root, "staff", { addMembers: ["target"] });
  const ownSecret = await signIn(root.clientId, (await service.resetSecret(root.clientId)).secret);
  for (const grant of [await addKey(root), ownSecret, await resume(root, { temporaryKey })]) {
    assert.deepEqual(powersOf(grant), ["files", "client"]);
    for (const attempt of [
      () => addAdministrator("made", grant),
      () => users.set(grant, "ordinary", { isAdministrator: true }),
      () => users.set(grant, "target", { password: "another password" }),
      () => users.set(grant, "target", { isDisabled: true }),
      () => users.remove(grant, "target"),
      () => groups.set(grant, "staff", { isDisabled: true }),
      () => groups.set(grant, "staff", { removeMembers: ["target"] }),
    ])
      await assert.rejects(attempt, /only root or an administrator/);
  }
});

test("Administrators: the log refuses a reset that a promotion overtook, and a promotion that a demotion overtook", async () => {
  const { clientId, keyId, provenBy } = await addAdministrator("raced");
  const edit = { type: "edit-user", clientId, keyId } as const;
  const reset = { ...edit, secretHash: hashSecret("known"), provenBy: (await addKey(root)).provenBy };
  assert.equal((await replication.propose(reset)).type, "refused");
  await users.set(root, "raced", { isAdministrator: false });
  assert.equal((await replication.propose({ ...edit, isAdministrator: true, provenBy })).type, "refused");
});

test("Administrators: keys and links administer nothing, and a demotion takes everything at once", async () => {
  const ana = await addAdministrator("ana");
  const key = await addKey(ana);
  const link = { limits: { link: { name: "a/b" } } };
  const powers = async () =>
    (await Promise.all([resume(ana), resume(key), resume(ana, { temporaryKey }), resume(ana, link)])).map(powersOf);
  assert.deepEqual(await powers(), [everything, ["files"], ["files"], []]);
  await users.set(root, "ana", { isAdministrator: false });
  assert.deepEqual([await powers(), service.isValid(ana)], [[[], [], [], []], false]);
});

test("Administrators: disabling, a disabled group and a published password each suspend one", async () => {
  const disabled = await addAdministrator("disabled");
  await users.set(root, "disabled", { isDisabled: true });
  assert.equal(service.isValid(disabled), false);
  await addAdministrator("member");
  await groups.set(root, "away", { addMembers: ["member"], isDisabled: true });
  await users.add(root, { name: "console", password: "console123", isAdministrator: true });
  assert.deepEqual([await signIn("member"), await signIn("console", "console123")].map(powersOf), [[], []]);
});

test("Administrators: none can lock out root", async () => {
  const rival = await addAdministrator("rival");
  await assert.rejects(users.set(rival, "root", { isDisabled: true }), { code: "key-not-found" });
  await assert.rejects(service.removeKey(rival, "root"), forbidden);
  await assert.rejects(service.editClient(root.clientId, { isDisabled: true }), forbidden);
});

test("Administrators: a person stays one over sign-ins, as long as the provider names a policy", async () => {
  const vouched = { issuer: "https://id.example", subject: "cleo", claims: {}, policyNames: ["readonly"] };
  const untilMs = cluster.clock.wallMs() + 3_600_000;
  await users.set(root, (await users.signInExternal({ ...vouched, untilMs })).publicId, { isAdministrator: true });
  const cleo = await users.signInExternal({ ...vouched, claims: { name: "Cleo" }, untilMs });
  const limits = users.limitsOfSignIn(cleo, vouched);
  assert.deepEqual(powersOf(await resume(cleo, { limits })), everything);
  assert.deepEqual(powersOf(await resume(cleo, { limits, temporaryKey })), ["files"]);
  await addAdministrator("of-cleo", await resume(cleo, { limits }));
  assert.equal(cleo.key && hasLapsed(cleo.key, Number.MAX_SAFE_INTEGER), false);
  await assert.rejects(users.signInExternal({ ...vouched, policyNames: [], untilMs }), forbidden);
  assert.deepEqual(powersOf(await resume(cleo, { limits })), []);
});

test("Administrators: a policy that a person did not have when promoted does not keep the promotion in force", async () => {
  const signInWith = (...policyNames: string[]) => signInPerson("dora", policyNames);
  const { publicId } = await signInWith("readonly", "writeonly", "everyone");
  await users.set(root, publicId, { isAdministrator: true });
  await assert.rejects(signInWith("everyone"), forbidden);
  await service.policies.set(await addKey(root), { name: "everyone", document: documentAllowing(["s3:GetObject"]) });
  assert.deepEqual(powersOf(await signInWith("everyone")), []);
  assert.deepEqual(powersOf(await signInWith("everyone", "readonly")), everything);
  await users.set(root, publicId, { endsSessions: true });
  assert.deepEqual(powersOf(await signInWith("everyone")), []);
  await users.set(root, publicId, { isAdministrator: true });
  assert.deepEqual(powersOf(await signInWith("everyone")), everything);
});

test("Administrators: a person without a policy cannot be promoted", async () => {
  const { publicId } = await signInPerson("emil", ["readonly"]);
  await assert.rejects(signInPerson("emil", []), forbidden);
  await assert.rejects(users.set(root, publicId, { isAdministrator: true }), /names no policy/);
});

test("Administrators: a person whose policy was removed can be disabled and demoted", async () => {
  await service.policies.set(root, { name: "gone", document: documentAllowing(["s3:GetObject"]) });
  const { publicId } = await signInPerson("finn", ["gone"]);
  await users.set(root, publicId, { isAdministrator: true });
  await service.policies.remove(await addKey(root), "gone");
  assert.equal((await users.set(root, publicId, { isDisabled: true })).isDisabled, true);
  assert.equal((await users.set(root, publicId, { isAdministrator: false })).isAdministrator, undefined);
});

test("Administrators: a person with more policies than a user may have can be disabled and demoted", async () => {
  const names = Array.from({ length: maxAttachedPolicies + 1 }, (_, index) => `team-${index}`);
  for (const name of names) await service.policies.set(root, { name, document: documentAllowing(["s3:GetObject"]) });
  const { publicId } = await signInPerson("gus", ["team-0"]);
  await users.set(root, publicId, { isAdministrator: true });
  await signInPerson("gus", names);
  const edited = await users.set(root, publicId, { isDisabled: true, isAdministrator: false });
  assert.deepEqual([edited.isDisabled, edited.isAdministrator], [true, undefined]);
});

test("Administrators: a role narrows a temporary key of theirs", async () => {
  const key = await resume(await addAdministrator("issuer"), { temporaryKey, limits: { policyNames: ["readonly"] } });
  assert.deepEqual([key.mayAlso("get", "a/b"), powersOf(key)], [true, []]);
});

test("Administrators: a Deny holds for them and their keys, and one of administration is refused", async () => {
  const deny = (Action: string) => {
    const document = JSON.stringify({ Statement: [{ Effect: "Deny", Action, Resource: "arn:aws:s3:::a/*" }] });
    return service.policies.set(root, { name: "denial", document });
  };
  for (const action of ["admin:*", "admin:CreateUser"]) await assert.rejects(deny(action), { code: "invalid-body" });
  await deny("s3:*");
  await users.add(root, { name: "denied", password, isAdministrator: true, policies: ["denial"] });
  const denied = await signIn("denied");
  assert.deepEqual([denied, await addKey(denied)].map(powersOf), [["client", "cluster"], []]);
});

test("Administrators: a set-up job's key can list a group's members again after one was promoted", async () => {
  const job = await addKey(root);
  for (const name of ["old-hand", "newcomer"]) await users.add(job, { name, password });
  await groups.set(job, "team", { addMembers: ["old-hand"] });
  await users.set(root, "old-hand", { isAdministrator: true });
  await groups.set(job, "team", { addMembers: ["old-hand", "newcomer"] });
  assert.deepEqual((await groups.get(job, "team")).members, ["newcomer", "old-hand"]);
});

test("Administrators: the log refuses a change of groups that a promotion overtook", async () => {
  const { clientId, keyId } = await addAdministrator("joiner");
  const { provenBy } = await addKey(root);
  const command = { type: "set-group", clientId, group: "late", at: 1, addMembers: [keyId], provenBy } as const;
  assert.equal((await replication.propose(command)).type, "refused");
});

test("Administrators: detaching consoleAdmin demotes a user, and attaching it again does not promote", async () => {
  await users.add(root, { name: "imported", password, policies: ["consoleAdmin", "readonly"], isAdministrator: true });
  await users.set(root, "imported", { detach: ["readonly"] });
  assert.deepEqual(powersOf(await signIn("imported")), everything);
  await users.set(root, "imported", { detach: ["consoleAdmin"] });
  assert.deepEqual(powersOf(await signIn("imported")), []);
  await users.set(root, "imported", { attach: ["consoleAdmin"] });
  assert.deepEqual(powersOf(await signIn("imported")), ["files"]);
});

async function addThroughGroups(name: string, ...promotedThrough: string[]): Promise<Grant> {
  await users.add(root, { name, password, isAdministrator: true, promotedThrough });
  for (const group of promotedThrough)
    await groups.set(root, group, { addMembers: [name], policies: ["consoleAdmin"] });
  return await signIn(name);
}

test("Administrators: a promotion through a group ends with the membership or the policy, and does not come back", async () => {
  const job = await addKey(root);
  const changes = {
    left: { removeMembers: ["left"] },
    detached: { detach: ["consoleAdmin"] },
    reset: { policies: [] },
  };
  for (const [name, change] of Object.entries(changes)) {
    const user = await addThroughGroups(name, name);
    const key = await addKey(user);
    await assert.rejects(groups.set(job, name, change), /only root or an administrator/);
    await groups.set(root, name, change);
    assert.deepEqual([await resume(user), await resume(key)].map(powersOf), [[], []], name);
    await groups.set(job, name, { addMembers: [name], attach: ["consoleAdmin"] });
    assert.deepEqual(powersOf(await resume(user)), ["files"], name);
  }
});

test("Administrators: only the last of the promoting groups demotes, and the audit log says so", async () => {
  const user = await addThroughGroups("twice", "one", "two");
  const audited = await signIn("root");
  const changes: string[] = [];
  audited.onChange = ({ change }) => changes.push(change);
  await users.set(root, "twice", { attach: ["readonly"] });
  await groups.set(audited, "one", { removeMembers: ["twice"] });
  assert.deepEqual(powersOf(await resume(user)), everything);
  await groups.set(audited, "two", { removeMembers: ["twice"] });
  assert.deepEqual([powersOf(await resume(user)), changes], [[], ["set-group", "set-group", "demote-user"]]);
});

test("Administrators: a promotion by name outlasts the group", async () => {
  const user = await addThroughGroups("kept", "former");
  await users.set(root, "kept", { isAdministrator: true });
  await groups.set(root, "former", { removeMembers: ["kept"] });
  assert.deepEqual(powersOf(await resume(user)), everything);

  const holder = await addThroughGroups("holder", "earlier");
  await users.set(root, "holder", { attach: ["consoleAdmin"] });
  await groups.set(root, "earlier", { removeMembers: ["holder"] });
  assert.deepEqual(powersOf(await resume(holder)), everything);
});

async function addAdminKey(by: Grant, id: string): Promise<Grant> {
  await service.addKey(by, { ...allFiles, isAdmin: true, id, secret: password });
  return await signIn(id);
}

test("Administrators: the keys that outlast one are listed and removed, also those made through a removed key", async () => {
  const maker = await addAdministrator("maker");
  const [own, ofRoot] = [await addKey(maker), await addKey(root)];
  const successor = await addAdminKey(await addAdminKey(maker, "go-between"), "successor");
  await service.removeKey(maker, "go-between");
  await users.addServiceAccount(maker, { parent: ofRoot.publicId, id: "for-another", secret: password });
  const account = await signIn("for-another");
  assert.deepEqual((await users.lastingKeys(root, "maker")).toSorted(), ["for-another", "successor"]);
  assert.deepEqual(
    (await service.keys(account)).map(({ madeBy }) => madeBy),
    [undefined],
  );
  await assert.rejects(users.set(maker, "maker", { removeKeys: true }), /only somebody else/);
  await assert.rejects(users.set(root, "maker", { removeKeys: true, password: "short" }), { code: "invalid-body" });
  assert.equal(service.isValid(successor), true);
  await users.set(root, "maker", { removeKeys: true });
  assert.deepEqual(
    [own, ofRoot, successor, account].map((key) => service.isValid(key)),
    [true, true, false, false],
  );
});

test("Administrators: taking the access of one who made keys needs consent, unless the request decides about them", async () => {
  await users.add(root, { name: "leaver", password, isAdministrator: true });
  await service.addKey(await service.authenticate({ clientId: "leaver", secret: password }), {
    ...allFiles,
    isAdmin: true,
  });
  const refusal = { code: "consent-required", message: /keys-stay/ };
  await assert.rejects(users.remove(root, "leaver"), refusal);
  await assert.rejects(users.set(root, "leaver", { isDisabled: true }), refusal);
  await assert.rejects(users.set(root, "leaver", { isAdministrator: false }), refusal);
  await users.set(root, "leaver", { isDisabled: true, removeKeys: false });
  await users.set(root, "leaver", { isDisabled: true });
  await users.remove(root, "leaver", { consent: "all" });
});

test("Administrators: a key names its removed maker, and does not pass to a new user of that name", async () => {
  await addAdminKey(await addAdministrator("namesake"), "orphan");
  await users.remove(root, "namesake", { consent: "all" });
  await addAdministrator("namesake");
  assert.equal((await service.keys(root)).find(({ name }) => name === "orphan")?.madeBy?.name, "namesake");
  assert.deepEqual(await users.lastingKeys(root, "namesake"), []);
});
