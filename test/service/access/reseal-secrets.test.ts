import assert from "node:assert/strict";
import { test } from "node:test";
import { readRemote } from "../../../node/catalog/remotes/read-remotes.ts";
import { readAccessKey } from "../../../node/catalog/tables/access-keys.ts";
import { readClient } from "../../../node/catalog/tables/read-rows.ts";
import { createTestRemotes } from "../../remote/support/test-remotes.ts";
import { InProcessCluster, quickSealedSecrets } from "../../support/in-process-cluster.ts";

const previous = "the former secret of the cluster";
const next = "the secret of the cluster to come";

test("Secrets: a client's signing secret is resealed, so it survives dropping the previous cluster secret", async () => {
  const cluster = await InProcessCluster.start({ nodes: 1, clusterSecret: next, otherClusterSecret: previous });
  const { replication, service } = cluster.node(0);
  const { client, secret } = await service.registerClient("signs");
  const { clientId, secretHash } = client;
  const sealedSecret = await quickSealedSecrets({ secret: previous }).seal(client, secret);
  await replication.propose({ type: "seal-secret", clientId, secretHash, sealedSecret });
  const storedClient = () => {
    const now = readClient(replication.catalog, clientId);
    assert.ok(now);
    return now;
  };
  const newSecretOnly = quickSealedSecrets({ secret: next });
  assert.equal(await newSecretOnly.open(storedClient()), undefined);
  service.start();
  await cluster.until(
    async () => (await newSecretOnly.open(storedClient())) === secret,
    "the secret is resealed with the new cluster secret",
  );
});

test("Secrets: the signing secret of an access key is resealed too", async () => {
  const secrets = { clusterSecret: next, otherClusterSecret: previous };
  const cluster = await InProcessCluster.start({ nodes: 1, ...secrets });
  const { replication, service } = cluster.node(0);
  const settings = { label: undefined, can: "read", folder: "", endsAt: undefined } as const;
  const { key, secret } = await service.addKey(cluster.grant, settings);
  const { keyId: clientId, secretHash } = key;
  const sealedSecret = await quickSealedSecrets({ secret: previous }).seal({ clientId }, secret);
  await replication.propose({ type: "seal-secret", clientId, secretHash, sealedSecret });
  const newSecretOnly = quickSealedSecrets({ secret: next });
  const open = async () => {
    const now = readAccessKey(replication.catalog, clientId);
    return now && (await newSecretOnly.open({ ...now, clientId }));
  };
  assert.equal(await open(), undefined);
  service.start();
  await cluster.until(async () => (await open()) === secret, "the secret is resealed with the new cluster secret");
});

test("Secrets: a remote's credentials and keys are resealed too", async () => {
  const cluster = await InProcessCluster.start({ nodes: 1, clusterSecret: next, otherClusterSecret: previous });
  const { replication, service } = cluster.node(0);
  const secretsUnder = (secret: string) => createTestRemotes({ secret, connect: async () => cluster.remote }).secrets();
  const [before, after] = [await secretsUnder(previous), await secretsUnder(next)];
  const credentials = { accessKeyId: "id", secretAccessKey: "secret" };
  const address = { url: "http://store.test", bucket: "bucket", prefix: "" };
  const { record } = await service.remotes.add({ name: "offsite", ...address, credentials });
  const keys = after.openKeys(record.sealedKeys);
  const sealed = { sealedCredentials: before.sealCredentials(credentials), sealedKeys: before.sealKeys(keys) };
  await replication.propose({ type: "set-remote", remoteId: record.id, ...sealed });
  const stored = () => readRemote(replication.catalog, record.id) ?? assert.fail("the remote is gone");
  const { changedBy } = stored();
  service.start();
  await cluster.until(() => stored().changedBy !== changedBy, "the remote is resealed");
  assert.deepEqual(after.openCredentials(stored().sealedCredentials), credentials);
  assert.deepEqual(after.openKeys(stored().sealedKeys), keys);
});

test("Secrets: a node without a quorum stops immediately, even if secrets still have to be resealed", async () => {
  const cluster = await InProcessCluster.start({ nodes: 1, clusterSecret: next, otherClusterSecret: previous });
  const { replication, service } = cluster.node(0);
  const barrierCalled = Promise.withResolvers<void>();
  replication.barrier = () => {
    barrierCalled.resolve();
    return new Promise(() => undefined);
  };
  service.start();
  await barrierCalled.promise;
});
