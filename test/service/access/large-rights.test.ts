/** Rights at their limits must not cost a node much work or memory. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoClient } from "../../../client/index.ts";
import { actions, maxRights, type Right } from "../../../node/catalog/model/rights.ts";
import type { CatalogReader } from "../../../node/catalog/model/types.ts";
import { fileRange } from "../../../node/catalog/tables/keys.ts";
import { maxAttachedPolicies } from "../../../node/catalog/tables/policies.ts";
import { scanScope } from "../../../node/service/request/scan-scope.ts";
import { openWithUser } from "../../api/s3/support/users.ts";
import { storeTranslatedPolicy } from "../../support/translated-policy.ts";

const { cluster, service, owner, as, api } = await openWithUser();
const folderOf = (policy: number, at: number) => `${"b".repeat(70)}/${policy}-${100 + at}/`;
const rightsOf = (policy: number): Right[] =>
  Array.from({ length: maxRights }, (_, at) => ({ prefix: folderOf(policy, at), actions }));
const policies = Array.from({ length: maxAttachedPolicies }, (_, at) => `p${at}`);
for (const [at, name] of policies.entries())
  await storeTranslatedPolicy(cluster.node(0).replication, cluster.grant, name, rightsOf(at));
await service.users.set(cluster.grant, as.clientId, { policies });

test("Large rights: the bytes of a list's prefixes are limited", async () => {
  const rights = Array.from({ length: 9 }, (_, at) => ({ prefix: `${at}${"é".repeat(500)}`, actions }));
  await assert.rejects(service.users.set(cluster.grant, as.clientId, { rights }), { message: /8192 bytes together/ });
});

test("Large rights: a scan does not seek in each empty folder", async () => {
  const names = [`${folderOf(2, 5)}in`, `${folderOf(4, 5).slice(0, -1)}x/out`, `${folderOf(7, 5)}in`];
  for (const name of names) await owner(`PUT /v1/files/${name}`);
  const { catalog } = cluster.node(0).replication;
  let seeks = 0;
  const counting: CatalogReader = {
    get: (key) => catalog.get(key),
    range(bounds) {
      seeks += 1;
      return catalog.range(bounds);
    },
  };
  const grant = await service.authenticate(as);
  const range = { ...fileRange(grant.clientId, "", undefined), limit: 10 };
  const [first, , last] = await catalog.range(range);
  assert.deepEqual(await scanScope(counting, grant, "")?.catalog.range(range), [first, last]);
  assert.ok(seeks <= 12, `${seeks} seeks`);
});

test("Large rights: a user's effective rights are worked out once", async () => {
  const read = async () => (await service.users.get(cluster.grant, as.clientId)).effectiveRights;
  assert.ok((await read()) === (await read()));
});

test("Large rights: users come in pages, and the library reads them all", async () => {
  const names = Array.from({ length: 14 }, (_, at) => `user+${10 + at}`);
  for (const name of names) await service.users.add(cluster.grant, { name, password: as.secret, policies });
  const page = JSON.parse((await owner("GET /v1/users")).text) as { users: unknown[] };
  assert.ok(page.users.length < names.length);
  const { key, secret } = await service.addKey(cluster.grant, {
    label: undefined,
    can: "write",
    folder: "",
    endsAt: undefined,
    isAdmin: true,
  });
  const library = new DepositoClient({ endpoints: [`http://127.0.0.1:${api.port}`], clientId: key.keyId, secret });
  assert.deepEqual(
    (await library.users()).map(({ name }) => name),
    [as.clientId, ...names],
  );
});

test("Large rights: a listing has every key, but not the rights of any number of service accounts", async () => {
  for (let at = 0; at < 14; at++) await service.users.addServiceAccount(cluster.grant, { parent: as.clientId });
  const { keys } = JSON.parse((await owner("GET /v1/keys")).text) as { keys: Record<string, unknown>[] };
  const accounts = keys.filter(({ user }) => user === as.clientId);
  assert.equal(accounts.length, 14);
  assert.ok(Array.isArray(accounts[0]?.["rights"]));
  const { can, folder, rights } = accounts.at(-1) ?? {};
  assert.deepEqual([can, folder, rights], ["write", "(1000 prefixes)", undefined]);
});
