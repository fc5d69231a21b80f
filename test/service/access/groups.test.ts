import assert from "node:assert/strict";
import { test } from "node:test";
import type { Right } from "../../../node/catalog/model/rights.ts";
import { publicIdOf } from "../../../node/catalog/tables/access-keys.ts";
import { groupRange, policyRange } from "../../../node/catalog/tables/keys.ts";
import { metricsAction } from "../../../node/service/policy/actions.ts";
import { proposeAs } from "../../../node/service/request/propose.ts";
import { useCheapKeyDerivation } from "../../support/cheap-key-derivation.ts";
import { InProcessCluster } from "../../support/in-process-cluster.ts";

useCheapKeyDerivation();

const cluster = await InProcessCluster.start({ nodes: 1 });
const { service, replication } = cluster.node(0);
const { users, groups, policies } = service;
const owner = cluster.grant;
const password = "a long password";
const gets = (...prefixes: readonly string[]): Right[] => prefixes.map((prefix) => ({ prefix, actions: ["get"] }));
const signIn = (clientId: string, secret = password) => service.authenticate({ clientId, secret });

function policyFor(name: string) {
  const statement = { Effect: "Allow", Action: "s3:GetObject", Resource: `arn:aws:s3:::${name}/*` };
  return { name, document: JSON.stringify({ Version: "2012-10-17", Statement: [statement] }) };
}

test("Groups: a member gets each policy that the group gains, and loses all rights while it is disabled", async () => {
  await users.add(owner, { name: "anna", password, rights: gets("own/") });
  await groups.set(owner, "staff", { addMembers: ["anna"] });
  assert.deepEqual((await signIn("anna")).rights, gets("own/"));
  await policies.set(owner, policyFor("docs"));
  await groups.set(owner, "staff", { attach: ["docs"] });
  const member = await signIn("anna");
  assert.deepEqual(member.rights, gets("docs/", "own/"));
  assert.ok(member.may("get", "docs/a"));
  await groups.set(owner, "staff", { isDisabled: true });
  assert.equal(service.isValid(member), false);
  const suspended = await signIn("anna");
  assert.deepEqual(suspended.rights, []);
  await assert.rejects(users.addServiceAccount(suspended, { parent: "anna" }), { code: "forbidden" });
  await groups.set(owner, "staff", { removeMembers: ["anna"] });
  assert.deepEqual((await signIn("anna")).rights, gets("own/"));
});

test("Groups: readwrite in place of consoleAdmin ends the metrics for a member and its keys", async () => {
  await users.add(owner, { name: "wanda", password });
  await groups.set(owner, "watchers", { addMembers: ["wanda"], policies: ["consoleAdmin"] });
  const { key, secret } = await users.addServiceAccount(owner, { parent: "wanda" });
  const reaches = async () =>
    [await signIn("wanda"), await signIn(publicIdOf(key), secret)].map(({ access }) =>
      access.reach("any", "", { action: metricsAction }),
    );
  assert.deepEqual(await reaches(), ["all", "all"]);
  await groups.set(owner, "watchers", { policies: ["readwrite"] });
  assert.deepEqual(await reaches(), ["none", "none"]);
});

test("Groups: a group with members and a policy of a group cannot be removed", async () => {
  await users.add(owner, { name: "bert", password });
  await policies.set(owner, policyFor("held"));
  await groups.set(owner, "équipe 1", { addMembers: ["bert", "bert"], policies: ["held"] });
  await groups.set(owner, "équipe 1", { addMembers: ["bert"] });
  await assert.rejects(groups.remove(owner, "équipe 1"), { code: "precondition-failed" });
  await users.remove(owner, "bert");
  await assert.rejects(policies.remove(owner, "held"), { code: "precondition-failed", message: /groups/ });
  await groups.remove(owner, "équipe 1");
  await policies.remove(owner, "held");
});

test("Groups: a refused change changes nothing", async () => {
  await users.add(owner, { name: "carl", password });
  await users.add(owner, { name: "dora", password });
  for (let at = 0; at < 10; at++) await groups.set(owner, `team-${at}`, { addMembers: ["dora"] });
  const refused = [
    ["new", { addMembers: ["carl", "dora"] }, "precondition-failed"],
    ["new", { addMembers: ["carl", "nobody"] }, "key-not-found"],
    ["new", { addMembers: ["carl"], attach: ["unknown"] }, "invalid-body"],
    ["new", { addMembers: ["carl"], removeMembers: ["carl"] }, "invalid-body"],
    ["new", { ifExists: true }, "key-not-found"],
    ["team-0", { ifExists: false, addMembers: ["carl"] }, "name-taken"],
    ["team-0", { detach: ["mistyped"] }, "invalid-body"],
    ["a,b", { addMembers: ["carl"] }, "invalid-body"],
  ] as const;
  for (const [name, change, code] of refused) await assert.rejects(groups.set(owner, name, change), { code });
  const joining = { type: "set-group", clientId: owner.clientId, group: "new", at: 1 } as const;
  assert.equal((await proposeAs(await signIn("carl"), replication, joining)).type, "refused");
  assert.deepEqual((await users.get(owner, "carl")).groups, []);
  await assert.rejects(groups.get(owner, "new"), { code: "key-not-found" });
});

test("Groups: they belong to one client, and are removed with it", async () => {
  const { client, secret } = await service.registerClient(undefined);
  const stranger = await signIn(client.clientId, secret);
  assert.deepEqual(await Array.fromAsync(groups.page(stranger, {}).items), []);
  await users.add(stranger, { name: "emil", password });
  await assert.rejects(groups.set(owner, "foreign", { addMembers: ["emil"] }), { code: "key-not-found" });
  await policies.set(stranger, policyFor("docs"));
  await groups.set(stranger, "staff", { addMembers: ["emil"], policies: ["docs"] });
  await service.removeClient(client.clientId);
  for (const range of [groupRange, policyRange])
    assert.deepEqual(await replication.catalog.range({ ...range(client.clientId), limit: 1 }), []);
});
