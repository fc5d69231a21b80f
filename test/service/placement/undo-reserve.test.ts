import assert from "node:assert/strict";
import { test } from "node:test";
import { visitFolder } from "../../../client/base/folder-links.ts";
import { parseReplicaCount, type ReplicaCount, type UploadId } from "../../../node/base/ids.ts";
import { bucketOf } from "../../../node/catalog/folders/folder.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { PlacedFiles } from "../../remote/support/placed-files.ts";
import { grantOf } from "../../support/grants.ts";
import {
  chunksOf,
  InProcessCluster,
  minFreeBytes,
  noPreconditions,
  someBytes,
} from "../../support/in-process-cluster.ts";

const refusal = { code: "not-enough-space", message: /this key may not evict files from the trash/ };

/** Starts a cluster in which the nodes at the indexes `short` have 100,000 bytes left for a restricted key. */
async function start(short: readonly number[]) {
  const cluster = await InProcessCluster.start({ nodes: 3 });
  const { service, replication } = cluster.node(0);
  await service.rules.set(cluster.grant, "", { restorableMs: 1e9 });
  const { key } = await service.addKey(cluster.grant, {
    label: undefined,
    can: "write",
    folder: "in/",
    endsAt: undefined,
  });
  const freeBytes = minFreeBytes + 6_100_000;
  for (const at of short) {
    cluster.freeBytes.set(cluster.node(at).id, freeBytes);
    cluster.statusOverrides.set(cluster.node(at).id, { bytes: 100_000_000 - freeBytes });
  }
  const addUndo = async () => {
    for (const text of ["1", "2"]) await cluster.deposit(0, "notes", Buffer.from(text));
  };
  return { cluster, service, addUndo, grant: grantOf(replication.catalog, key.keyId) };
}

test("Undo reserve: a restricted key cannot fill a disk so far that the undo history is evicted", async () => {
  const { cluster, addUndo, grant } = await start([0, 1, 2]);
  await cluster.deposit(0, "in/nothing-to-lose", someBytes(200_000), { grant });
  // A new measurement, after which the first file no longer counts.
  for (const id of cluster.ids) cluster.freeBytes.set(id, minFreeBytes + 6_100_001);
  await addUndo();
  await cluster.deposit(0, "in/fits", someBytes(90_000), { grant });
  await assert.rejects(cluster.deposit(0, "in/large", someBytes(200_000), { grant }), refusal);
  await assert.rejects(
    cluster.deposit(0, "in/piped", someBytes(200_000), { grant, declaredBytes: undefined }),
    refusal,
  );
  await cluster.deposit(0, "in/by-the-owner", someBytes(200_000));
});

test("Undo reserve: nor can its unfinished resumable uploads, which were all started while each still fitted", async () => {
  const { cluster, addUndo, grant } = await start([0, 1, 2]);
  await addUndo();
  const uploads = cluster.uploadsAt(0);
  const begin = async (name: string, clientId = grant.keyId) => {
    const file = { name: parseFileName(name), sizeBytes: 40_000, sha256: undefined, contentType: undefined };
    const terms = { replicas: undefined, preconditions: noPreconditions, metadata: "" };
    const { uploadId } = await uploads.create({ clientId, ...file, ...terms });
    const part = { offset: 0, checksum: undefined, bytes: chunksOf(someBytes(39_000)) };
    return () => uploads.append({ clientId, uploadId: uploadId as UploadId }, part);
  };
  const [first, second, third] = [await begin("in/a"), await begin("in/b"), await begin("in/c")];
  const ofOwner = await begin("in/d", cluster.client);
  await first();
  await second();
  await assert.rejects(third(), refusal);
  await ofOwner();
});

test("Undo reserve: the bodies that a link's guests send at the same time count together", async () => {
  const { cluster, service, addUndo } = await start([0, 1, 2]);
  await addUndo();
  const wanted = { kind: "upload", folder: "in/", expiresInSeconds: 86_400, limitBytes: 1e9 } as const;
  const { link } = await service.folderLinks.create(cluster.grant, wanted);
  const grant = grantOf(cluster.node(0).replication.catalog, link.keyId);
  const send = (body = chunksOf(someBytes(90_000))) =>
    cluster.deposit(0, `${visitFolder("in/")}a`, someBytes(90_000), { grant, replicas: undefined, body });
  const [started, cut] = [Promise.withResolvers<void>(), Promise.withResolvers<never>()];
  async function* stalled() {
    yield someBytes(1000);
    started.resolve();
    await cut.promise;
  }
  const first = send(stalled());
  await started.promise;
  const second = await send().catch((error: unknown) => error);
  cut.reject(new Error("the connection was cut"));
  await assert.rejects(first);
  assert.match(String(second), refusal.message);
  assert.equal((await send()).outcome, "created");
});

for (const [sizeBytes, fitting] of [
  [1, 24],
  [30_000, 2],
  [70_000, 1],
] as const)
  test(`Undo reserve: files of ${sizeBytes} bytes count before the disk is measured, through any node`, async () => {
    const { cluster, service, addUndo, grant: ofKey } = await start([1]);
    await addUndo();
    await service.rules.set(cluster.grant, "in/", { replicas: parseReplicaCount(3) });
    const wanted = { kind: "upload", folder: "in/", expiresInSeconds: 86_400, limitBytes: 1e9 } as const;
    const { link } = await service.folderLinks.create(cluster.grant, wanted);
    const ofGuest = grantOf(cluster.node(0).replication.catalog, link.keyId);
    const send = (at: number) => {
      const terms = { grant: at % 2 === 0 ? ofKey : ofGuest, replicas: undefined };
      return cluster.deposit(at % 3, `${visitFolder("in/")}a`, someBytes(sizeBytes), terms);
    };
    for (let at = 0; at < fitting; at++) await send(at);
    for (const at of [0, 1, 2]) await assert.rejects(send(at), refusal);
    await cluster.deposit(0, "in/by-the-owner", someBytes(sizeBytes), { replicas: undefined });
  });

test("Undo reserve: a small file that one holder refuses goes to a spare node", async () => {
  const { cluster, service, addUndo } = await start([0, 1, 2]);
  await addUndo();
  const wanted = { kind: "upload", folder: "in/", expiresInSeconds: 86_400, limitBytes: 1e9 } as const;
  const { link } = await service.folderLinks.create(cluster.grant, wanted);
  const terms = { grant: grantOf(cluster.node(0).replication.catalog, link.keyId), replicas: undefined };
  await service.rules.set(cluster.grant, "in/", { replicas: parseReplicaCount(2) });
  cluster.node(0).holder.reserve(100_000);
  for (let count = 0; count < 10; count++) {
    const { record } = await cluster.deposit(0, `${visitFolder("in/")}a`, someBytes(1), terms);
    assert.deepEqual(record.holders.map(({ node }) => node).toSorted(), cluster.ids.slice(1));
  }
});

test("Undo reserve: a restricted key's copies count before the disk is measured", async () => {
  const { cluster, addUndo, grant } = await start([1]);
  const { record } = await cluster.deposit(0, "in/source", someBytes(30_000), { replicas: 3 });
  await addUndo();
  const copy = (name: string) =>
    cluster.deposit(0, name, someBytes(30_000), { grant, replicas: 3, reusable: { copySource: record } });
  await copy("in/first");
  await assert.rejects(Promise.all([copy("in/second"), copy("in/third")]), refusal);
});

for (const sizeBytes of [100_000, 3_000_000])
  test(`Undo reserve: so do copies of ${sizeBytes} bytes that a node fetches from the source's holder`, async () => {
    const { cluster, addUndo, grant } = await start([]);
    const bytes = someBytes(sizeBytes);
    const { record } = await cluster.deposit(0, "in/source", bytes, { replicas: 1 });
    await addUndo();
    const copy = (name: string, as = grant) =>
      cluster.deposit(0, name, bytes, { grant: as, replicas: 3, reusable: { copySource: record } });
    for (const at of [0, 1, 2].filter((at) => cluster.node(at).id !== record.holders[0]?.node)) {
      const { holder } = cluster.node(at);
      // Writes in flight leave space for the owner's copy, but less than the reserve.
      const inFlight = holder.reserve(holder.freeBytes() - minFreeBytes - 2 * sizeBytes);
      await assert.rejects(copy(`in/refused-${at}`), refusal);
      await copy(`in/by-the-owner-${at}`, cluster.grant);
      inFlight.release();
    }
    await copy("in/fits");
  });

test("Undo reserve: a restricted key's files avoid a nearly full node, and the key cannot request a replica there", async () => {
  const { cluster, service, addUndo, grant } = await start([0]);
  await addUndo();
  const bytes = someBytes(200_000);
  const { record } = await cluster.deposit(0, "in/a", bytes, { grant });
  assert.deepEqual(record.holders.map(({ node }) => node).toSorted(), cluster.ids.slice(1));
  await assert.rejects(cluster.deposit(0, "in/b", bytes, { grant, replicas: 3 }), refusal);
  const raise = { grant, name: parseFileName("in/a"), metadata: { replicas: 3 }, preconditions: noPreconditions };
  await assert.rejects(service.edit(raise), refusal);
});

test("Undo reserve: the parts of a restricted key's resumable upload avoid a nearly full node too", async () => {
  const { cluster, addUndo, grant } = await start([0]);
  await addUndo();
  const [uploads, clientId] = [cluster.uploadsAt(0), grant.keyId];
  const file = { name: parseFileName("in/a"), sizeBytes: 200_000, sha256: undefined, contentType: undefined };
  const terms = { replicas: parseReplicaCount(2), preconditions: noPreconditions, metadata: "" };
  const { uploadId } = await uploads.create({ clientId, ...file, ...terms });
  const part = { offset: 0, checksum: undefined, bytes: chunksOf(someBytes(150_000)) };
  assert.equal((await uploads.append({ clientId, uploadId: uploadId as UploadId }, part)).offset, 150_000);
});

test("Undo reserve: a user cannot fill the disks with a rule that raises replica counts", async () => {
  const { cluster, service, addUndo } = await start([0, 1, 2]);
  const rights = [{ prefix: "in/", actions: ["configure"] }] as const;
  await service.users.add(cluster.grant, { name: "alice", password: "the password of alice", rights });
  const grant = await service.authenticate({ clientId: "alice", secret: "the password of alice" });
  const [one, three] = [parseReplicaCount(1), parseReplicaCount(3)];
  await service.rules.set(grant, "in/", { replicas: one });
  await cluster.deposit(0, "in/large/a", someBytes(200_000), { replicas: undefined });
  await cluster.deposit(0, "in/small/a", someBytes(1000), { replicas: undefined });
  await addUndo();
  await service.rules.set(grant, "in/small/", { replicas: three });
  await assert.rejects(service.rules.set(grant, "in/large/", { replicas: three }), refusal);
  await assert.rejects(
    service.rules.replace(grant, "in/", () => [{ folder: "in/", replicas: three }]),
    refusal,
  );
});

test("Undo reserve: a user cannot make replica counts rise later, even while there is space", async () => {
  const { cluster, service } = await start([]);
  const rights = [{ prefix: "in/", actions: ["configure"] }] as const;
  await service.users.add(cluster.grant, { name: "alice", password: "the password of alice", rights });
  const grant = await service.authenticate({ clientId: "alice", secret: "the password of alice" });
  const count = (replicas: number) => replicas as ReplicaCount;
  const later = (replicas: number) => ({ afterMs: 1e9, replicas: count(replicas) });
  const rise = { code: "forbidden", message: /rise with age.*ask the owner/ };
  await assert.rejects(service.rules.set(grant, "in/a/", { replicas: count(1), later: later(3) }), rise);
  await service.rules.set(grant, "in/a/", { replicas: count(3), later: later(2) });
  await assert.rejects(service.rules.set(grant, "in/a/inner/", { replicas: count(1) }), rise);
  await service.rules.set(grant, "in/b/", { replicas: count(1) });
  await cluster.deposit(0, "in/b/single", someBytes(1000), { replicas: undefined });
  await assert.rejects(service.rules.set(grant, "in/b/", { replicas: null, later: later(2) }), rise);
  await service.rules.set(cluster.grant, "in/b/", { later: later(3) });
  await service.rules.set(grant, "in/b/", { restorableMs: 2e9 });
});

test("Undo reserve: a user cannot fill the disks by taking a folder off its remote", async () => {
  const { cluster, service, addUndo } = await start([0, 1, 2]);
  const { name } = await (await PlacedFiles.addRemote(cluster)).deposit(2, 200_000);
  const folder = bucketOf(name);
  const rights = [{ prefix: folder, actions: ["configure"] }] as const;
  await service.users.add(cluster.grant, { name: "alice", password: "the password of alice", rights });
  const grant = await service.authenticate({ clientId: "alice", secret: "the password of alice" });
  await addUndo();
  await assert.rejects(service.rules.set(grant, folder, { remote: null }), refusal);
});
