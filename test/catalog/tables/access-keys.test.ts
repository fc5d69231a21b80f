import assert from "node:assert/strict";
import { test } from "node:test";
import type { ClientId } from "../../../node/base/ids.ts";
import { levelOfCommand } from "../../../node/catalog/commands/command-layouts.ts";
import type { Command, KeyUse } from "../../../node/catalog/commands/command-types.ts";
import { secretFingerprint } from "../../../node/catalog/model/secret-fingerprint.ts";
import { readAccessKey, readKeyBySecret } from "../../../node/catalog/tables/access-keys.ts";
import { accessKeyRange, keyBySecretRange } from "../../../node/catalog/tables/keys.ts";
import { ann, bob, deposit, id, n1, refusal, register, remove, sha, TestCatalog } from "../support/fixture.ts";
import { checkCatalog } from "../support/invariant-checker.ts";

const phone = id<ClientId>(50);
const fingerprintOf = (secret: string) => secretFingerprint(sha(secret));

function add(more: Partial<Extract<Command, { type: "add-key" }>> = {}) {
  const settings = { label: "phone", can: "write", folder: "", endsAt: undefined, at: 5 } as const;
  return { type: "add-key", keyId: phone, clientId: ann, secretHash: sha("phone"), ...settings, ...more } as const;
}

test("Access keys: a key authenticates commands until it is removed, and its removal deletes its rows", () => {
  const catalog = new TestCatalog();
  assert.deepEqual(catalog.apply(add()), { type: "done" });
  const { label, can, folder, createdAt } = readAccessKey(catalog, phone) ?? {};
  assert.deepEqual([label, can, folder, createdAt], ["phone", "write", "", 5]);
  const proven = { provenBy: fingerprintOf("phone") };
  assert.equal(catalog.apply(deposit("a", 1, [n1], proven)).type, "deposited");
  assert.deepEqual(catalog.apply({ type: "remove-key", clientId: ann, keyId: phone }), { type: "done" });
  assert.equal(refusal(catalog.apply({ ...remove(), ...proven })), "unauthenticated");
  for (const range of [accessKeyRange(undefined), keyBySecretRange(ann)]) assert.deepEqual(catalog.range(range), []);
  checkCatalog(catalog);
});

test("Access keys: adding a key is idempotent, and an id or secret that is in use is refused", () => {
  const catalog = new TestCatalog();
  catalog.apply(register(bob));
  for (let times = 0; times < 2; times += 1) assert.deepEqual(catalog.apply(add()), { type: "done" });
  const taken = [
    add({ secretHash: sha("other") }),
    add({ clientId: bob }),
    add({ keyId: bob, secretHash: sha("other") }),
    add({ keyId: id(51) }),
    { type: "register-client", clientId: phone, secretHash: sha("x"), label: undefined, at: 1 } as const,
  ];
  for (const command of taken) assert.equal(refusal(catalog.apply(command)), "unauthenticated");
  assert.equal(readKeyBySecret(catalog, ann, fingerprintOf("phone"))?.keyId, phone);
});

test("Access keys: a retry after the key's removal does not recreate the key", () => {
  const catalog = new TestCatalog();
  catalog.apply(add());
  catalog.apply({ type: "remove-key", clientId: ann, keyId: phone });
  assert.equal(refusal(catalog.apply(add())), "unauthenticated");
  assert.equal(readAccessKey(catalog, phone), undefined);
  checkCatalog(catalog);
});

test("Access keys: no key can rotate the client's secret, and a restricted key cannot add or remove keys", () => {
  const catalog = new TestCatalog();
  catalog.apply(add({ can: "read" }));
  const provenBy = fingerprintOf("phone");
  const commands = [
    { type: "rotate-secret", clientId: ann, secretHash: sha("mine"), at: 1, provenBy } as const,
    add({ keyId: id(51), secretHash: sha("another"), provenBy }),
    { type: "remove-key", clientId: ann, keyId: phone, provenBy } as const,
  ];
  for (const command of commands) assert.equal(refusal(catalog.apply(command)), "unauthenticated", command.type);
});

test("Access keys: the latest use of each key and of the client's own secret is recorded", () => {
  const catalog = new TestCatalog();
  catalog.apply(add());
  const note = (...uses: readonly KeyUse[]) => catalog.apply({ type: "note-uses", uses });
  note({ keyId: phone, at: 7 }, { keyId: ann, at: 8 }, { keyId: bob, at: 9 });
  note({ keyId: phone, at: 6 }, { keyId: ann, at: 9 });
  assert.deepEqual([readAccessKey(catalog, phone)?.usedAt, catalog.client()?.usedAt], [7, 9]);
  assert.equal(catalog.client(bob), undefined);
  assert.equal(readKeyBySecret(catalog, ann, fingerprintOf("phone"))?.keyId, phone);
  checkCatalog(catalog);
});

test("Access keys: key commands require level 3", () => {
  assert.equal(levelOfCommand(add()), 3);
  assert.equal(levelOfCommand({ type: "remove-key", clientId: ann, keyId: phone }), 3);
});
