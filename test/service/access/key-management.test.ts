import assert from "node:assert/strict";
import { test } from "node:test";
import { maxMadeKeys } from "../../../node/catalog/apply/access/service-accounts.ts";
import { noExpiry } from "../../../node/catalog/commands/user-commands.ts";
import { presetActions } from "../../../node/catalog/model/rights.ts";
import { publicIdOf } from "../../../node/catalog/tables/access-keys.ts";
import type { NewKey } from "../../../node/service/access/access-keys.ts";
import { accessLimits } from "../../../node/service/access/limits.ts";
import type { ServiceAccountEdit } from "../../../node/service/access/service-accounts.ts";
import type { Grant } from "../../../node/service/request/grant.ts";
import { proposeAs } from "../../../node/service/request/propose.ts";
import { useCheapKeyDerivation } from "../../support/cheap-key-derivation.ts";
import { InProcessCluster } from "../../support/in-process-cluster.ts";
import { pretendCount } from "../../support/pretend-count.ts";

useCheapKeyDerivation();

const cluster = await InProcessCluster.start({ nodes: 1 });
const { service, replication } = cluster.node(0);
const { users } = service;
const owner = cluster.grant;
const password = "a long password";
const writer = { label: undefined, can: "write", folder: "", endsAt: undefined } as const;
const forbidden = { code: "forbidden" };
const policyOf = (...Statement: readonly object[]) => JSON.stringify({ Version: "2012-10-17", Statement });
const noKeys = policyOf({ Effect: "Deny", Action: "admin:CreateServiceAccount" });

async function newKey(by: Grant, fields: Partial<NewKey> = {}): Promise<Grant> {
  const { key, secret } = await service.addKey(by, { ...writer, ...fields });
  return await service.authenticate({ clientId: publicIdOf(key), secret });
}

async function newUser(name: string): Promise<Grant> {
  await users.add(owner, { name, password, rights: [{ prefix: "docs/", actions: presetActions.full }] });
  return await service.authenticate({ clientId: name, secret: password });
}

test("Keys: by default, a key that writes everything neither manages nor publishes", async () => {
  const key = await newKey(owner);
  assert.deepEqual(key.rights, [{ prefix: "", actions: presetActions.write }]);
  await assert.rejects(users.add(key, { name: "eve", password }), forbidden);
  await assert.rejects(service.addKey(key, writer), forbidden);
  assert.equal((await newKey(owner, { isAdmin: true })).hasFullAccess, true);
  await assert.rejects(newKey(owner, { isAdmin: true, folder: "docs/" }), { code: "invalid-body" });
});

test("Keys: a link to a folder is not listed as a service account, and S3 finds no secret for it", async () => {
  const user = await newUser("lina");
  await service.buckets.create(owner, "docs/", {});
  const { link, secret } = await service.folderLinks.create(user, {
    kind: "view",
    folder: "docs/",
    expiresInSeconds: 60,
  });
  const guest = await service.authenticate({ clientId: publicIdOf(link), secret });
  for (const accounts of [users.serviceAccounts(user), users.serviceAccounts(owner, "lina")])
    assert.deepEqual(await Array.fromAsync(accounts), []);
  assert.equal(await service.signer(guest.publicId), undefined);
});

test("Keys: only an administrator edits a service account, and the log agrees", async () => {
  const user = await newUser("edith");
  const [key, sibling] = [await newKey(user), await newKey(user)];
  const edit = { type: "edit-key", clientId: owner.clientId, endsAt: noExpiry } as const;
  for (const by of [key, sibling, user]) {
    await assert.rejects(users.editServiceAccount(by, key.publicId, { secret: password }), forbidden);
    assert.equal((await proposeAs(by, replication, { ...edit, keyId: key.keyId })).type, "refused");
  }
  for (const { publicId, keyId } of [user, await newKey(owner, { can: "read" })]) {
    await assert.rejects(users.editServiceAccount(owner, publicId, {}), { code: "key-not-found" });
    assert.equal((await proposeAs(owner, replication, { ...edit, keyId })).type, "refused");
  }
});

test("Keys: an edit keeps the limits that it does not name, and ended sessions stay ended", async () => {
  const endsAt = cluster.clock.wallMs() + 3_600_000;
  const { publicId: clientId, rights } = await newKey(await newUser("fred"), { can: "read", endsAt });
  const edit = (change: ServiceAccountEdit) => users.editServiceAccount(owner, clientId, change);
  const signIn = () => service.authenticate({ clientId, secret: password });
  await edit({ secret: password });
  for (const change of [{ isDisabled: true }, { secret: "another password" }]) {
    const session = { clientId, fingerprint: (await signIn()).sessionFingerprint };
    await edit({ secret: password, label: "the same secret" });
    await service.authenticate(session);
    await edit(change);
    await edit({ label: "job" });
    await assert.rejects(signIn(), { code: "unauthenticated" });
    await edit({ isDisabled: false, secret: password });
    await assert.rejects(service.authenticate(session), { code: "unauthenticated" });
  }
  const edited = await signIn();
  assert.deepEqual([edited.rights, edited.key?.endsAt], [rights, endsAt]);
  await edit({ endsAt: noExpiry });
  assert.equal((await signIn()).key?.endsAt, undefined);
  await assert.rejects(edit({ endsAt: 1 }), /in the past/);
  await proposeAs(owner, replication, { type: "edit-key", clientId: owner.clientId, keyId: edited.keyId, endsAt: 1 });
  await assert.rejects(edit({ endsAt }), /has expired/);
});

test("Keys: a policy keeps a user from making keys only if it names the action", async () => {
  await newUser("gina");
  const underPolicy = async (document: string) => {
    await service.policies.set(owner, { name: "limit", document });
    await users.set(owner, "gina", { attach: ["limit"] });
    return await newKey(await service.authenticate({ clientId: "gina", secret: password }));
  };
  await underPolicy(policyOf({ Effect: "Deny", NotAction: "s3:GetObject", Resource: "*" }));
  await underPolicy(policyOf({ Effect: "Deny", Action: "*", Resource: "arn:aws:s3:::private/*" }));
  await assert.rejects(underPolicy(noKeys), /statement 1 of the policy limit denies admin:CreateServiceAccount/);
});

test("Keys: a user's key has what both allow, and cannot make further keys", async () => {
  const anna = await newUser("anna");
  const reader = await newKey(anna, { can: "read" });
  assert.deepEqual(reader.rights, [{ prefix: "docs/", actions: presetActions.read }]);
  assert.deepEqual((await newKey(anna, { folder: "other/" })).rights, []);
  await assert.rejects(newKey(anna, { isAdmin: true }), forbidden);
  await assert.rejects(newKey(reader), forbidden);
  for (const parent of ["anna", reader.publicId])
    await assert.rejects(users.addServiceAccount(reader, { parent }), forbidden);
  await assert.rejects(users.addServiceAccount(anna, { parent: owner.clientId }), forbidden);
});

test("Keys: a user sees and removes only its own, and the log checks that too", async () => {
  const [bert, carl] = [await newUser("bert"), await newUser("carl")];
  const [own, foreign] = [await newKey(bert), await newKey(carl)];
  assert.deepEqual((await service.keys(bert)).map(publicIdOf), [own.publicId]);
  for (const id of [foreign.publicId, "carl", "bert", "unknown"])
    await assert.rejects(service.removeKey(bert, id), forbidden);
  await proposeAs(bert, replication, { type: "remove-key", clientId: owner.clientId, keyId: foreign.keyId });
  await service.removeKey(bert, own.publicId);
  assert.deepEqual([service.isValid(own), service.isValid(foreign)], [false, true]);
});

test("Keys: concurrent requests cannot pass a user's limit, and a removed key makes room", async () => {
  const dora = await newUser("dora");
  const results = await Promise.allSettled(Array.from({ length: maxMadeKeys + 5 }, () => service.addKey(dora, writer)));
  const made = results.flatMap((result) => (result.status === "fulfilled" ? publicIdOf(result.value.key) : []));
  assert.equal(made.length, maxMadeKeys);
  await assert.rejects(service.addKey(dora, writer), { code: "limit-reached" });
  await users.addServiceAccount(owner, { parent: "dora" });
  await service.removeKey(dora, made[0] ?? "");
  await service.addKey(dora, writer);
});

test("Keys: at a user's limit, a new key takes the place of the one that has been expired longest", async () => {
  const erik = await newUser("erik");
  const made: string[] = [];
  for (let count = 0; count < maxMadeKeys; count += 1) {
    const { key } = await service.addKey(erik, writer);
    const edit = { clientId: owner.clientId, keyId: key.keyId, endsAt: 1000 - count };
    await proposeAs(owner, replication, { type: "edit-key", ...edit });
    made.push(publicIdOf(key));
  }
  const listed = async () => new Set((await service.keys(erik)).map(publicIdOf));
  await assert.rejects(service.addKey(erik, { ...writer, id: "erik" }), { code: "name-taken" });
  assert.deepEqual(await listed(), new Set(made));
  const { key } = await service.addKey(erik, writer);
  assert.deepEqual(await listed(), new Set([...made.slice(0, -1), publicIdOf(key)]));
});

test("Keys: a service account ends with the key that is its parent", async () => {
  const admin = await newKey(owner, { id: "second-admin", isAdmin: true });
  const { secret } = await users.addServiceAccount(admin, { parent: "second-admin", id: "job" });
  const job = await service.authenticate({ clientId: "job", secret });
  assert.equal((await service.keys(owner)).find(({ name }) => name === "job")?.parentKey, "second-admin");
  await service.removeKey(owner, "second-admin");
  assert.deepEqual([service.isValid(job), service.isKnownId("job")], [false, false]);
});

test("Keys: the last places are kept for the owner", async (t) => {
  const emil = await newUser("emil");
  pretendCount(t, replication.catalog, owner.clientId, "keys", accessLimits.keys - 100);
  await assert.rejects(service.addKey(emil, writer), { code: "limit-reached", message: /kept for the owner/ });
  await service.addKey(owner, writer);
});
