import assert from "node:assert/strict";
import { test } from "node:test";
import { ownEntries } from "../../../client/base/follow-moves.ts";
import { version } from "../../../node/base/ids.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { BatchIdempotency } from "../../../node/service/request/batch-idempotency.ts";
import type { Grant } from "../../../node/service/request/grant.ts";
import { type VersionsRequest, versionRefOf } from "../../../node/service/versions/list-versions.ts";
import type { RevertFolderResult } from "../../../node/service/versions/revert-folder.ts";
import { grantOf } from "../../support/grants.ts";
import { collect, InProcessCluster, noPreconditions } from "../../support/in-process-cluster.ts";

const dayMs = 86_400_000;

const cluster = await InProcessCluster.start({ nodes: 3, reconciling: true });
await cluster.node(0).service.rules.set(cluster.grant, "", { restorableMs: 7 * dayMs });

async function put(name: string, ...contents: readonly string[]): Promise<readonly number[]> {
  const versions: number[] = [];
  for (const content of contents) {
    cluster.clock.advance(1000);
    versions.push((await cluster.deposit(1, name, Buffer.from(content))).record.version);
  }
  return versions;
}

function remove(name: string): Promise<unknown> {
  cluster.clock.advance(1000);
  return cluster.node(1).service.remove(parseFileName(name), { grant: cluster.grant, ...noPreconditions });
}

async function bytesOf(name: string, at: number, grant = cluster.grant): Promise<string> {
  const ref = { name: parseFileName(name), version: version(at) };
  const { record, read } = await cluster.node(2).service.versions.retrieve(grant, ref);
  return String(await collect(read({ start: 0, end: record.blob.sizeBytes }, new AbortController().signal)));
}

function listed(of: VersionsRequest["of"], more: Partial<VersionsRequest> = {}, grant = cluster.grant) {
  const request = { grant, of, onlyRemoved: false, after: undefined, limit: 1000, ...more };
  return cluster.node(0).service.versions.list(request);
}
async function refsOf(...args: Parameters<typeof listed>): Promise<readonly string[]> {
  return (await listed(...args)).versions.map(
    ({ record }) => `${versionRefOf(record).name} ${versionRefOf(record).version}`,
  );
}

function counted({ reverted, removed, unchanged, lost, busy, next }: RevertFolderResult) {
  return { reverted: reverted.length, removed: removed.length, unchanged, lost: lost.length, busy: busy.length, next };
}

/** Adds an access key to the client, and returns its grant. */
async function keyFor(can: "read" | "add" | "write", folder: string): Promise<Grant> {
  const { service, replication } = cluster.node(0);
  const { key } = await service.addKey(cluster.grant, { label: undefined, can, folder, endsAt: undefined });
  return grantOf(replication.catalog, key.keyId);
}

test("Versions: a list continues where the previous page ended", async () => {
  const [a1, a2, a3] = await put("pages/a", "1", "2", "3");
  const [b1] = await put("pages/b", "1", "2");
  const all = [`pages/a ${a2}`, `pages/a ${a1}`, `pages/b ${b1}`];
  assert.deepEqual(await refsOf({ prefix: "pages/" }), all);
  for (const [of, expected] of [
    [{ prefix: "pages/" }, all],
    [{ name: parseFileName("pages/a") }, [`pages/a ${a3}`, ...all.slice(0, 2)]],
  ] as const) {
    const found: string[] = [];
    for (let after: VersionsRequest["after"], isLast = false; !isLast; isLast = after === undefined) {
      const page = await listed(of, { after, limit: 1 });
      found.push(...page.versions.map(({ record }) => `${versionRefOf(record).name} ${versionRefOf(record).version}`));
      after = page.next;
    }
    assert.deepEqual(found, expected);
  }
});

test("Versions: the trash lists a file behind an S3 delete marker, even if its latest version is not kept", async () => {
  const { rules } = cluster.node(0).service;
  await rules.set(cluster.grant, "bin/", { s3Versions: "enabled" });
  const [kept] = await put("bin/a", "kept");
  await rules.set(cluster.grant, "bin/", { s3Versions: "suspended" });
  const [last] = await put("bin/a", "last");
  await remove("bin/a");
  assert.deepEqual(await refsOf({ prefix: "bin/" }, { onlyRemoved: true }), [`bin/a ${last}`]);
  const ref = { name: parseFileName("bin/a"), version: version(last ?? 0) };
  await cluster.node(0).service.versions.remove({ grant: cluster.grant, ...ref, isAborted: () => false });
  assert.deepEqual(await refsOf({ prefix: "bin/" }, { onlyRemoved: true }), [`bin/a ${kept}`]);
});

test("Versions: a folder can be reverted to any point in time, repeatedly", async () => {
  await put("day/kept", "old");
  await put("day/spoiled", "old");
  await put("day/deleted", "old");
  const morningMs = cluster.clock.wallMs();
  await put("day/spoiled", "spoiled");
  await put("day/new", "new");
  const noonMs = cluster.clock.wallMs();
  await remove("day/deleted");
  await put("day/spoiled", "worse");
  const nightMs = cluster.clock.wallMs();
  cluster.clock.advance(1000);
  const { versions } = cluster.node(1).service;
  const request = { grant: cluster.grant, folder: "day/", isAborted: undefined, after: undefined, isDryRun: false };
  const contents = async () => {
    const { records } = await cluster.node(0).service.list({
      grant: cluster.grant,
      prefix: "day/",
      delimiter: undefined,
      after: undefined,
      limit: 10,
    });
    return Promise.all(records.map(async ({ name }) => `${name.slice(4)} ${String(await cluster.retrieve(0, name))}`));
  };
  const atMorning = ["deleted old", "kept old", "spoiled old"];
  const atNoon = ["deleted old", "kept old", "new new", "spoiled spoiled"];
  const atNight = ["kept old", "new new", "spoiled worse"];
  const plan = counted(await versions.revertFolder({ ...request, to: morningMs, isDryRun: true }));
  assert.deepEqual(plan, { reverted: 2, removed: 1, unchanged: 1, lost: 0, busy: 0, next: undefined });
  assert.deepEqual(await contents(), atNight);
  for (const [to, expected] of [
    [morningMs, atMorning],
    [noonMs, atNoon],
    [morningMs, atMorning],
    [nightMs, [...atNight]],
  ] as const) {
    cluster.clock.advance(1000);
    await versions.revertFolder({ ...request, to });
    assert.deepEqual(await contents(), expected, `${to}`);
  }
});

test("Versions: a folder revert finds the content of files whose replica count or tags were edited later", async () => {
  const { service } = cluster.node(0);
  const { grant } = cluster;
  await put("edited/deleted-once", "first");
  await remove("edited/deleted-once");
  for (const name of ["count", "tag", "deleted-once"]) await put(`edited/${name}`, "sound");
  const to = cluster.clock.wallMs();
  cluster.clock.advance(1000);
  await cluster.setReplicas("edited/count", 3);
  for (const name of ["edited/tag", "edited/deleted-once"].map(parseFileName))
    await service.edit({ grant, name, metadata: { attributes: { tags: { a: "b" } } }, preconditions: noPreconditions });
  for (const name of ["count", "tag"]) await put(`edited/${name}`, "spoiled");
  const result = counted(
    await service.versions.revertFolder({ grant, folder: "edited/", to, after: undefined, isDryRun: false }),
  );
  assert.deepEqual(result, { reverted: 2, removed: 0, unchanged: 1, lost: 0, busy: 0, next: undefined });
  for (const name of ["count", "tag", "deleted-once"])
    assert.equal(String(await cluster.retrieve(0, `edited/${name}`)), "sound");
});

test("Versions: a folder revert skips a file if its old version is gone or its current version would be lost", async () => {
  const { rules, versions } = cluster.node(0).service;
  await rules.set(cluster.grant, "short/", { restorableMs: 0 });
  const beforeMs = cluster.clock.wallMs();
  await put("short/new", "new");
  const request = { grant: cluster.grant, folder: "short/", isAborted: undefined, after: undefined, isDryRun: false };
  const { lost, removed } = counted(await versions.revertFolder({ ...request, to: beforeMs }));
  assert.deepEqual([lost, removed], [1, 0]);
  assert.equal(String(await cluster.retrieve(0, "short/new")), "new");
  await rules.set(cluster.grant, "short/", { restorableMs: dayMs });
  await put("short/new", "newer");
  const thenMs = cluster.clock.wallMs() - 1;
  await rules.set(cluster.grant, "short/", { restorableMs: 0 });
  assert.equal(counted(await versions.revertFolder({ ...request, to: thenMs })).lost, 1);
  assert.equal(String(await cluster.retrieve(0, "short/new")), "newer");
});

test("Versions: a folder revert keeps a file whose version at the target time was evicted", async () => {
  await put("full/again", "old");
  await put("full/stays", "old");
  const thenMs = cluster.clock.wallMs();
  await remove("full/again");
  const { versions } = await listed({ prefix: "full/" });
  const { clientId, name } = versions[0]?.record ?? assert.fail();
  const { replication, service } = cluster.node(0);
  const preconditions = { ifMatch: undefined, ifNoneMatch: undefined };
  await replication.propose({ type: "remove", clientId, name, preconditions, at: cluster.clock.wallMs() });
  await put("full/again", "new");
  await put("full/later", "new");
  const request = { grant: cluster.grant, folder: "full/", isAborted: undefined, after: undefined, isDryRun: false };
  const { removed, lost, unchanged } = counted(await service.versions.revertFolder({ ...request, to: thenMs }));
  assert.deepEqual([removed, lost, unchanged], [1, 1, 1], "the delete marker shows which file existed at that time");
  assert.equal(String(await cluster.retrieve(0, "full/again")), "new");
});

test("Versions: a key sees only the versions in its folder, and needs write permission to read, revert or delete them", async () => {
  const [one = 0] = await put("a/x", "one", "two");
  await put("b/x", "one", "two");
  const [reading, adding, writing] = [await keyFor("read", "a/"), await keyFor("add", ""), await keyFor("write", "a/")];
  assert.deepEqual(await refsOf({ prefix: "" }, {}, writing), [`a/x ${one}`]);
  assert.equal(await bytesOf("a/x", one, writing), "one");
  const { versions } = cluster.node(0).service;
  const ref = { name: parseFileName("a/x"), version: version(one) };
  const others = { name: parseFileName("b/x"), version: undefined };
  for (const grant of [reading, adding]) {
    await assert.rejects(bytesOf("a/x", one, grant), { code: "forbidden" });
    await assert.rejects(versions.revert({ grant, ...ref }), { code: "forbidden" });
    await assert.rejects(versions.remove({ grant, isAborted: undefined, ...ref }), { code: "forbidden" });
  }
  await assert.rejects(versions.remove({ grant: writing, isAborted: undefined, ...others, ownEntries }), {
    code: "file-not-found",
  });
  await versions.remove({ grant: writing, isAborted: undefined, ...ref });
  assert.deepEqual(await refsOf({ prefix: "a/" }), []);
});

test("Versions: a cursor that points before the folder starts at the folder", async () => {
  const [away] = [await put("c/gone", "1"), await put("d/gone", "1"), await put("e/gone", "1")].map(([at]) => at);
  const beforeMs = cluster.clock.wallMs();
  for (const name of ["c/gone", "d/gone", "e/gone"]) await remove(name);
  const grant = await keyFor("write", "d/");
  const after = { name: parseFileName("b"), version: version(away ?? 0) };
  const found = await listed({ prefix: "" }, { onlyRemoved: true, after }, grant);
  assert.deepEqual(
    found.versions.map(({ record }) => versionRefOf(record).name),
    ["d/gone"],
  );
  const request = { grant, folder: "d/", isAborted: undefined, after: after.name, isDryRun: false, to: beforeMs };
  const { reverted } = counted(await cluster.node(0).service.versions.revertFolder(request));
  assert.deepEqual([reverted, await refsOf({ prefix: "c/" })], [1, [`c/gone ${away}`]]);
});

test("Versions: purged versions free their disk space", async () => {
  await put("freed", "one", "two", "three");
  await remove("freed");
  const name = parseFileName("freed");
  const blobs = (await listed({ name })).versions.map(({ record }) => record.blob.blobId);
  const replicaCounts = async () => {
    const onDisks = (await Promise.all([0, 1, 2].map((at) => cluster.blobsOn(at)))).flat();
    return blobs.map((blob) => onDisks.filter(({ blobId }) => blobId === blob).length);
  };
  assert.deepEqual(await replicaCounts(), [2, 2, 2]);
  await cluster
    .node(0)
    .service.versions.remove({ grant: cluster.grant, isAborted: undefined, name, version: undefined, ownEntries });
  await cluster.until(async () => (await replicaCounts()).every((count) => count === 0), "their replicas are deleted");
});

test("Versions: an add-only key cannot evict versions by filling the quota, however it deposits", async () => {
  const isolated = await InProcessCluster.start({ nodes: 1 });
  const { service } = isolated.node(0);
  await service.rules.set(isolated.grant, "", { restorableMs: 7 * dayMs });
  await service.editClient(isolated.client, { quotaBytes: 1000 });
  for (const byte of [1, 2]) await isolated.deposit(0, "a", Buffer.alloc(400, byte));
  const settings = { label: undefined, can: "add", folder: "", endsAt: undefined } as const;
  const { key, secret } = await service.addKey(isolated.grant, settings);
  const grant = await service.authenticate({ clientId: key.keyId, secret });
  const full = { code: "not-enough-space", message: /400 in noncurrent versions, which this key may not evict/ };
  await assert.rejects(isolated.deposit(0, "b", Buffer.alloc(201), { grant }), full);
  const upload = { ...noPreconditions, preconditions: noPreconditions, name: parseFileName("b"), metadata: "" };
  const info = { sizeBytes: 201, sha256: undefined, contentType: undefined, replicas: undefined };
  await assert.rejects(service.uploads.create(grant, { ...upload, ...info }), full);
  // Two concurrent deposits: only the log sees both.
  const both = ["c", "d"].map((name) => isolated.deposit(0, name, Buffer.alloc(150, name), { grant }));
  const settled = await Promise.allSettled(both);
  assert.deepEqual(settled.map(({ status }) => status).toSorted(), ["fulfilled", "rejected"]);
  await isolated.deposit(0, "e", Buffer.alloc(300), { grant: isolated.grant });
});

test("Versions: a narrowed token of the client's own secret cannot evict versions either", async () => {
  const isolated = await InProcessCluster.start({ nodes: 1 });
  const { service } = isolated.node(0);
  await service.rules.set(isolated.grant, "", { restorableMs: 7 * dayMs });
  await service.editClient(isolated.client, { quotaBytes: 1000 });
  for (const byte of [1, 2]) await isolated.deposit(0, "a", Buffer.alloc(400, byte));
  const policy = JSON.stringify({ Statement: { Effect: "Allow", Action: "s3:*", Resource: "arn:aws:s3:::job/*" } });
  const { publicId: clientId, sessionFingerprint: fingerprint } = isolated.grant;
  const grant = await service.authenticate({ clientId, fingerprint, limits: { policy } });
  await assert.rejects(isolated.deposit(0, "job/b", Buffer.alloc(201), { grant }), { code: "not-enough-space" });
  // Two concurrent deposits: only the log sees both.
  const both = ["job/c", "job/d"].map((name) => isolated.deposit(0, name, Buffer.alloc(150, name), { grant }));
  const settled = await Promise.allSettled(both);
  assert.deepEqual(settled.map(({ status }) => status).toSorted(), ["fulfilled", "rejected"]);

  // The move of an S3 version copies its bytes. Of the 50 that are left, these files take 40.
  await service.rules.set(isolated.grant, "job/", { s3Versions: "enabled" });
  const names = ["job/e", "job/f", "job/g", "job/h"].map(parseFileName);
  for (const name of names) await isolated.deposit(0, name, Buffer.alloc(10, name), { grant });
  const request = { grant, metadata: {}, preconditions: noPreconditions };
  const moves = names.map((name) => service.edit({ ...request, name, newName: parseFileName(`${name}-moved`) }));
  assert.equal((await Promise.allSettled(moves)).filter(({ status }) => status === "fulfilled").length, 1);
});

test("Versions: two nodes that run the same revert request restore each file once", async (t) => {
  for (const name of ["race/a", "race/b"]) await put(name, "old");
  const to = cluster.clock.wallMs();
  for (const name of ["race/a", "race/b"]) await put(name, "new");
  const request = (folder: string) => {
    const idempotency = new BatchIdempotency({ grant: cluster.grant, key: "one request" });
    return { grant: cluster.grant, folder, to, after: undefined, isDryRun: false, isAborted: undefined, idempotency };
  };
  const { replication, service } = cluster.node(0);
  const other = cluster.node(1);
  const first = t.mock.method(replication, "propose", async () => {
    first.mock.restore();
    // The other node knows only one of the files, and its entry is committed first.
    const decided = t.mock.method(other.replication, "propose");
    await other.service.versions.revertFolder(request("race/a"));
    return await decided.mock.calls[0]?.result;
  });
  assert.equal((await service.versions.revertFolder(request("race/"))).reverted.length, 2);
  assert.deepEqual(
    await Promise.all(["race/a", "race/b"].map(async (name) => String(await cluster.retrieve(2, name)))),
    ["old", "old"],
  );
});
