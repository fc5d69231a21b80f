import assert from "node:assert/strict";
import { test } from "node:test";
import { readPolicyBuckets } from "../../../node/catalog/folders/bucket-policies.ts";
import { readFolderRow } from "../../../node/catalog/folders/read-folders.ts";
import type { PublicName } from "../../../node/catalog/model/names.ts";
import { secretFingerprint } from "../../../node/catalog/model/secret-fingerprint.ts";
import type { CatalogView } from "../../../node/catalog/model/types.ts";
import { readKeyByPublicId, readKeyBySecret, readRootKey } from "../../../node/catalog/tables/access-keys.ts";
import { DigestAccumulator, digestHex } from "../../../node/catalog/tables/digest.ts";
import { keyText } from "../../../node/catalog/tables/keys.ts";
import { readPublicName } from "../../../node/catalog/tables/publications.ts";
import { readClient } from "../../../node/catalog/tables/read-rows.ts";
import type { RestorePlan } from "../../../node/remote/backups/plan-restore.ts";
import { useCheapKeyDerivation } from "../../support/cheap-key-derivation.ts";
import { clusterWithRemote } from "./support.ts";

useCheapKeyDerivation();

const password = "a long password";
const policyOf = (Effect: string, Action: string, more: object = {}) =>
  JSON.stringify({ Version: "2012-10-17", Statement: [{ Effect, Action, Resource: "arn:aws:s3:::team/*", ...more }] });
const listOf = ({ later }: RestorePlan) =>
  later?.revocations.map(({ kind, name, action }) => `${kind} ${name} ${action}`).sort();

/** Also checks that the rows are in order, and fit the digest. */
async function catalogOf(plan: RestorePlan): Promise<CatalogView> {
  const rows = new Map<string, Uint8Array>();
  const digest = new DigestAccumulator();
  let last: Uint8Array = Buffer.alloc(0);
  await plan.read(async (page) => {
    for (const { key, value } of page) {
      assert.equal(Buffer.compare(last, key), -1);
      last = key;
      rows.set(keyText(key), value);
      digest.add(key, value);
    }
  });
  assert.equal(digestHex(digest.value), plan.header.digest);
  return { get: (key) => rows.get(keyText(key)) };
}

test("Restore plan: an earlier point keeps the later revocations of keys and users, and gains no later grant", async (t) => {
  const { cluster, backUp, plan } = await clusterWithRemote(t);
  const { grant } = cluster;
  const { service, replication } = cluster.node(0);
  const { users, policies } = service;
  const addKey = async () =>
    (await service.addKey(grant, { label: undefined, can: "read", folder: "a/", endsAt: undefined })).key;
  await service.ensureRootKey({ id: "root", secret: password });
  const [leaked, kept] = [await addKey(), await addKey()];
  await policies.set(grant, { name: "team", document: policyOf("Allow", "s3:*") });
  for (const name of ["gone", "reset", "same"]) await users.add(grant, { name, password });
  await users.add(grant, { name: "narrowed", password, policies: ["team"] });
  const oldHash = readKeyByPublicId(replication.catalog, "reset")?.secretHash ?? assert.fail();
  const { id: backupId } = await backUp();
  await service.removeKey(grant, leaked.keyId);
  await users.remove(grant, "gone");
  await users.set(grant, "reset", { password: "another password" });
  await policies.set(grant, { name: "team", document: policyOf("Allow", "s3:GetObject") });
  await service.ensureRootKey({ id: "root", secret: "another password" });
  const intruder = await addKey();
  await backUp();

  const chosen = await plan({ backupId });

  assert.deepEqual(listOf(chosen), [
    `key ${leaked.keyId} removed`,
    "root key root secret-ended",
    "user gone disabled",
    "user narrowed disabled",
    "user reset secret-ended",
  ]);
  const view = await catalogOf(chosen);
  const asItWas = await plan({ backupId, hasOldAccess: true });
  const old = await catalogOf(asItWas);
  /** Whether the key is disabled, and whether its old secret works. */
  const stateOf = (id: string) => {
    const key = readKeyByPublicId(view, id);
    return key && [key.isDisabled === true, key.secretHash === readKeyByPublicId(old, id)?.secretHash];
  };
  assert.deepEqual([leaked.keyId, intruder.keyId].map(stateOf), [undefined, undefined]);
  assert.deepEqual([kept.keyId, "same", "gone", "narrowed", "reset", "root"].map(stateOf), [
    [false, true],
    [false, true],
    [true, true],
    [true, true],
    [false, false],
    [false, false],
  ]);
  assert.equal(readKeyBySecret(view, cluster.client, secretFingerprint(oldHash)), undefined);
  assert.equal(readRootKey(view)?.name, "root");
  assert.deepEqual((await plan({ backupId })).header, chosen.header, "every node gets the same rows");
  assert.notEqual(readKeyByPublicId(old, leaked.keyId), undefined);
  assert.deepEqual([asItWas.later, (await plan()).later], [undefined, undefined]);
});

test("Restore plan: a later Deny holds in a bucket that had only files", async (t) => {
  const { cluster, backUp, plan } = await clusterWithRemote(t);
  const { grant, client } = cluster;
  const { publications } = cluster.node(0).service;
  await cluster.deposit(0, "team/plan", Buffer.from("bytes"));
  const { id: backupId } = await backUp();
  const denial = policyOf("Deny", "s3:GetObject", { Principal: "*" });
  await publications.set(grant, "team/", publications.policyChange(grant, "team", denial));
  await backUp();

  assert.equal(readFolderRow(await catalogOf(await plan({ backupId })), client, "team/")?.policy, denial);
});

test("Restore plan: an earlier point keeps a folder private, a later Deny, and a client disabled", async (t) => {
  const { cluster, backUp, plan } = await clusterWithRemote(t);
  const { grant, client } = cluster;
  const { service } = cluster.node(0);
  const { publications } = service;
  const setPolicy = (text: string) => publications.set(grant, "team/", publications.policyChange(grant, "team", text));
  const ana = { Principal: { AWS: ["arn:aws:iam:::user/ana"] } };
  await service.users.add(grant, { name: "ana", password });
  for (const name of ["site", "mistake"] as PublicName[])
    await publications.set(grant, `${name}/`, { name, reads: ["*"] });
  await setPolicy(policyOf("Allow", "s3:PutObject", ana));
  const { id: backupId } = await backUp();
  await publications.set(grant, "mistake/", { name: null });
  await publications.set(grant, "site/", { indexPage: "index.html" });
  await setPolicy(policyOf("Deny", "s3:GetObject", ana));
  await service.editClient(client, { isDisabled: true });
  await backUp();

  const chosen = await plan({ backupId });

  assert.deepEqual(listOf(chosen), [
    `client ${client} disabled`,
    "folder mistake/ made-private",
    "folder team/ made-private",
  ]);
  const view = await catalogOf(chosen);
  assert.deepEqual(
    (["site", "mistake"] as PublicName[]).map((name) => readPublicName(view, name)?.folder),
    ["site/", undefined],
  );
  assert.equal(readFolderRow(view, client, "team/")?.policy, policyOf("Deny", "s3:GetObject", ana));
  const record = readClient(view, client) ?? assert.fail();
  assert.deepEqual([record.isDisabled, readPolicyBuckets(view, record)?.listed], [true, ["team/"]]);
});
