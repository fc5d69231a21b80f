/** Gets files back from the backup through the library, and compares with what was written. */

import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import * as fc from "fast-check";
import { DepositoClient, type PointSearchOptions } from "../../../../../client/index.ts";
import { parseReplicaCount } from "../../../../../node/base/ids.ts";
import { readFolder } from "../../../../../node/catalog/folders/read-folders.ts";
import { ageStartOf, modifiedAtOf } from "../../../../../node/catalog/model/record-updates.ts";
import { readVersionByBlob } from "../../../../../node/catalog/tables/read-rows.ts";
import { offsite, signal, startWithRemote } from "../../../../maintenance/remote/support/remote-cluster.ts";
import { sha256Of } from "../../../../support/sha256.ts";
import { testKey } from "../../../../support/test-keys.ts";
import { HttpClient } from "../../../s3/support/http-client.ts";

const dayMs = 86_400_000;
const json = { "content-type": "application/json" };
const large = "0123456789".repeat(30_000);

async function start(t: TestContext) {
  const far = await startWithRemote(t, { nodes: 1 });
  const { cluster, service } = far;
  await far.replication.propose({ type: "set-remote", remoteId: far.id, historyMs: 30 * dayMs });
  const api = await HttpClient.open(cluster, 0);
  const clientOf = (clientId: string, secret: string) =>
    new DepositoClient({ endpoints: [`http://127.0.0.1:${api.port}`], clientId, secret });
  const client = clientOf(cluster.client, cluster.secret);
  const write = async (texts: Record<string, string | undefined>) => {
    for (const [name, text] of Object.entries(texts))
      await (text === undefined ? far.remove(name) : cluster.deposit(0, name, Buffer.from(text)));
  };
  const save = async (texts: Record<string, string>) => {
    await write(texts);
    await far.untilUploaded();
    await service.remotes.backUp(offsite.name, signal);
    return (await client.versions.points())[0]?.id ?? assert.fail("no point");
  };
  const files = async (prefix = "") => {
    const { records } = await client.page({ prefix, limit: 1000 });
    return Object.fromEntries(
      await Promise.all(records.map(async ({ name }) => [name, String(await cluster.retrieve(0, name))] as const)),
    );
  };
  return { ...far, api, client, clientOf, versions: client.versions, write, save, files };
}

test("Revert to a point: a deleted folder comes back, only its files are downloaded, and a repetition does nothing", async (t) => {
  const { save, write, files, versions, store, pass, dataKeys } = await start(t);
  const folder = { "far/a/small": "one", "far/a/large": large, "far/a/empty": "" };
  await save({ "far/b": large });
  const others = dataKeys();
  const point = await save(folder);
  await write({ "far/a/small": undefined, "far/a/large": undefined, "far/a/empty": undefined, "far/b": undefined });
  await pass(6000);
  store.calls.length = 0;

  await versions.revertToPoint({ point, prefix: "far/a/" });

  assert.deepEqual(await files(), folder);
  assert.deepEqual(
    store.calls.filter(({ key }) => others.includes(key)),
    [],
  );
  assert.partialDeepStrictEqual(await versions.revertToPoint({ point, prefix: "far/a/" }), { unchanged: 3, bytes: 0 });
});

test("Revert to a point: files are not uploaded again, and every reader of the remote opens them", async (t) => {
  const { save, write, files, versions, pass, dataKeys, service, cluster, totals } = await start(t);
  // The remote has their only replica, so each read comes from there.
  await service.rules.set(cluster.grant, "far/", { replicas: parseReplicaCount(1) });
  const folder = { "far/small": "one", "far/large": large.repeat(20), "far/medium": "m".repeat(1000), "far/empty": "" };
  const gone = Object.fromEntries(Object.keys(folder).map((name) => [name, undefined]));
  let point = await save(folder);
  const stored = dataKeys();

  for (let round = 0; round < 2; round++) {
    await write(gone);
    await versions.revertToPoint({ point, prefix: "far/" });
    point = await save({});
    await pass(6000);
    assert.deepEqual(dataKeys(), stored);
    assert.equal(totals().onlyFiles, 4);
    assert.deepEqual(await files(), folder);
  }
  await Promise.all([service.remotes.verify(offsite.name, undefined, signal), pass(20_000)]);
  assert.equal(totals().damagedFiles, 0);

  await write({ "far/medium": undefined, "far/large": undefined });
  await cluster.until(() => dataKeys().length > stored.length, "the small files are repacked");
  await pass(2000);
  assert.deepEqual(await files(), { "far/small": "one", "far/empty": "" });
});

test("Revert to a point: a check reads restored bytes for each point, whichever blob that point has there", async (t) => {
  const { save, write, versions, pass, dataKeys, service, store, record } = await start(t);
  const check = async () => {
    await Promise.all([service.remotes.verify(offsite.name, undefined, signal), pass(5000)]);
    return record()?.backups.map(({ hasDamage }) => hasDamage === true);
  };
  const point = await save({ "far/a": "one" });
  await write({ "far/a": undefined });
  await versions.revertToPoint({ point, all: true });
  await save({});
  await write({ "far/a": undefined });
  assert.deepEqual(await check(), [false, false]);

  for (const key of dataKeys()) store.objects.delete(key);

  assert.deepEqual((await check())?.slice(0, 2), [true, true]);
});

test("Revert to a point: a file has its old dates, but is new for rules, caches and the history", async (t) => {
  const { save, write, files, versions, pass, service, cluster, api, client } = await start(t);
  const point = await save({ "far/a": "old" });
  const listed = async () => (await client.page({ prefix: "far/" })).records[0] ?? assert.fail("no file");
  const before = await listed();
  await service.rules.set(cluster.grant, "far/", { restorableMs: dayMs });
  await pass(10_000);
  await write({ "far/a": "newer" });
  await pass(3000);
  const between = new Date(cluster.clock.wallMs());
  await pass(3000);

  await versions.revertToPoint({ point, prefix: "far/" });

  const after = await listed();
  assert.deepEqual([after.createdAt, after.modifiedAt], [before.createdAt, before.updatedAt]);
  assert.ok(ageStartOf(await cluster.record(0, "far/a")) > between.getTime());
  const cached = await api.request("GET", "/v1/files/far/a", {
    headers: { "if-modified-since": between.toUTCString() },
  });
  assert.equal(cached.text, "old");
  const past = await Array.fromAsync(versions.pastPages({ at: between, prefix: "far/" }));
  assert.partialDeepStrictEqual(past[0]?.files, [{ name: "far/a", change: "changed" }]);
  assert.deepEqual(await files(), { "far/a": "old" });
});

test("Revert to a point: a file that replaces one of its size looks newer, or a mirror would keep the other", async (t) => {
  const { save, write, versions, pass, cluster } = await start(t);
  const point = await save({ "far/a": "good" });
  await pass(3000);
  await write({ "far/a": "evil" });
  const changedAt = cluster.clock.wallMs();
  await pass(3000);

  await versions.revertToPoint({
    point,
    all: true,
    confirmed: await versions.revertToPoint({ point, all: true, dryRun: true }),
  });

  assert.ok(modifiedAtOf(await cluster.record(0, "far/a")) > changedAt);
});

test("Revert to a point: a file is not dated before the versions and delete markers that S3 lists below it", async (t) => {
  const { save, write, versions, pass, service, cluster } = await start(t);
  await service.rules.set(cluster.grant, "far/", { s3Versions: "enabled" });
  const point = await save({ "far/deleted": "old", "far/purged": "old", "far/replaced": "old" });
  await pass(3000);
  await write({ "far/deleted": undefined, "far/purged": undefined, "far/replaced": "newer" });
  await versions.purge({ prefix: "far/purged" });
  const changedAt = cluster.clock.wallMs();

  const { revertedNames } = await versions.revertToPoint({ point, all: true });

  const isOld = async (name: string) => [name, modifiedAtOf(await cluster.record(0, name)) < changedAt];
  assert.deepEqual(Object.fromEntries(await Promise.all(revertedNames.map(isOld))), {
    "far/deleted": false,
    "far/purged": true,
    "far/replaced": false,
  });
});

test("Revert: a file that has lost its encryption gets it back, and one that has gained it is unchanged", async (t) => {
  const { save, write, versions, pass, service, cluster, client } = await start(t);
  await service.rules.set(cluster.grant, "far/", { s3Versions: "enabled" });
  await write({ "far/a": "plain" });
  await client.edit("far/a", { description: "has attributes" });
  await cluster.deposit(0, "far/b", Buffer.from("secret"), { encryption: { kind: "s3", key: testKey } });
  const point = await save({});
  const to = new Date(cluster.clock.wallMs());
  await pass(3000);
  await write({ "far/a": undefined, "far/b": "secret" });
  await service.rules.set(cluster.grant, "far/", { encryption: "s3" });
  const plan = await versions.revertToPoint({ point, all: true, dryRun: true });

  assert.deepEqual((await versions.revertFolder({ all: true, to })).revertedNames.toSorted(), ["far/a", "far/b"]);

  assert.equal((await cluster.record(0, "far/a")).blob.seal?.kind, "s3");
  assert.deepEqual(
    [plan.revertedNames, (await versions.revertFolder({ all: true, to })).revertedNames],
    [["far/a", "far/b"], []],
  );
});

test("Revert to a point: a repetition does nothing although the revert has encrypted the file", async (t) => {
  const { save, write, files, versions, service, cluster, client } = await start(t);
  await write({ "far/a": "plain" });
  await client.edit("far/a", { description: "has attributes" });
  const point = await save({});
  await write({ "far/a": undefined });
  await service.rules.set(cluster.grant, "far/", { encryption: "s3" });

  await versions.revertToPoint({ point, all: true });

  const { blob, remote } = await cluster.record(0, "far/a");
  assert.deepEqual([blob.seal?.kind, remote?.location?.sealedId], ["s3", undefined]);
  assert.deepEqual(await files(), { "far/a": "plain" });
  assert.partialDeepStrictEqual(await versions.revertToPoint({ point, all: true }), {
    unchanged: 1,
    unconfirmedNames: [],
  });
});

async function withDeletedBucket(t: TestContext) {
  const world = await start(t);
  const { save, service, cluster, api, replication } = world;
  const statement = { Action: "s3:GetObject", Principal: "*" };
  const denial = { ...statement, Effect: "Deny", Resource: "arn:aws:s3:::far/secret/*" };
  const policy = { Statement: [denial, { ...statement, Effect: "Allow", Resource: "arn:aws:s3:::far/*" }] };
  const { status } = await api.request("PUT", "/v1/bucket-policies/far", {
    headers: json,
    body: JSON.stringify({ document: JSON.stringify(policy) }),
  });
  assert.ok(status < 300, `status ${status}`);
  await service.rules.set(cluster.grant, "far/", { s3Versions: "enabled", removeAfterMs: dayMs });
  const point = await save({ "far/a": "one", "far/b": "two", "far/secret/c": "three" });
  await world.write({ "far/a": undefined, "far/b": undefined, "far/secret/c": undefined });
  await world.versions.purge({ prefix: "far/" });
  const folder = (prefix: string) => readFolder(replication.catalog, cluster.client, prefix);
  const command = { type: "delete-bucket", clientId: cluster.client, folder: "far/", at: 1 } as const;
  await replication.propose(command);
  await replication.propose({ ...command, emptyAt: replication.applied });
  assert.equal(folder("far/"), undefined);
  return { ...world, point, folder, denial };
}

test("Revert to a point: a deleted bucket returns with its protections, before its first file and without its grants", async (t) => {
  const { versions, point, folder, denial, cluster, files } = await withDeletedBucket(t);
  const request = { point, prefix: "far/a", exact: true };
  const buckets = [
    { name: "far/", restored: ["denials", "versioning"], omitted: ["publication", "grants", "expiry", "remote"] },
  ];
  assert.deepEqual((await versions.revertToPoint({ ...request, dryRun: true })).buckets, buckets);
  assert.equal(folder("far/"), undefined);

  assert.deepEqual((await versions.revertToPoint(request)).buckets, buckets);

  const { policy = "", publication, rules } = folder("far/") ?? assert.fail("no bucket");
  assert.deepEqual(
    [JSON.parse(policy), publication, rules?.removeAfterMs],
    [{ Statement: [denial] }, undefined, undefined],
  );
  assert.equal((await cluster.record(0, "far/a")).s3Version, "own");
  assert.deepEqual(await files(), { "far/a": "one" });
});

test("Revert to a point: a deleted bucket returns with its lock, whose default period starts at the revert", async (t) => {
  const { save, write, versions, service, cluster, replication, pass } = await start(t);
  await write({ "far/a": "older than the lock" });
  const retention = { mode: "compliance", forMs: dayMs } as const;
  await service.rules.set(cluster.grant, "far/", { s3Versions: "enabled", hasLocks: true, retention });
  const point = await save({});
  await write({ "far/a": undefined });
  await versions.purge({ prefix: "far/" });
  const command = { type: "delete-bucket", clientId: cluster.client, folder: "far/", at: 1 } as const;
  await replication.propose(command);
  await replication.propose({ ...command, emptyAt: replication.applied });
  await pass(3000);
  const revertedAt = cluster.clock.wallMs();

  const { buckets } = await versions.revertToPoint({ point, all: true });

  assert.deepEqual(buckets?.[0]?.restored, ["versioning", "lock", "retention"]);
  const { attributes, blob } = await cluster.record(0, "far/a");
  assert.equal(attributes?.retention?.mode, "compliance");
  assert.ok(attributes.retention.until >= revertedAt + dayMs);
  await write({ "far/a": undefined });
  await versions.purge({ prefix: "far/" });
  assert.ok(readVersionByBlob(replication.catalog, blob.blobId));
});

test("Revert to a point: a bucket that exists keeps its settings, and a denial that stays behind is named", async (t) => {
  const { versions, point, folder, write } = await withDeletedBucket(t);
  await write({ "far/new": "today" });
  const into = async (prefix: string) =>
    (await versions.revertToPoint({ point, prefix, into: "back/", dryRun: true })).unguardedBuckets;

  assert.deepEqual((await versions.revertToPoint({ point, prefix: "far/b" })).buckets, []);

  assert.equal(folder("far/"), undefined);
  assert.deepEqual([await into("far/"), await into("far/a")], [["far/"], []]);
});

test("Revert to a point: thinning leaves a point that has been read, so an interrupted revert can be repeated", async (t) => {
  const { save, write, files, versions, pass } = await start(t);
  await save({ "far/first": "kept anyway" });
  const point = await save({ "far/a/1": "one", "far/a/2": "two" });
  await write({ "far/a/1": undefined, "far/a/2": undefined });
  await versions.revertToPoint({ point, prefix: "far/a/", dryRun: true });

  for (const text of ["1", "2", "3", "4"]) await save({ "far/log": text });
  await pass(6000);

  await versions.revertToPoint({ point, prefix: "far/a/" });
  assert.deepEqual(await files("far/a/"), { "far/a/1": "one", "far/a/2": "two" });
});

test("Revert to a point: a confirmation does not cover what was written after its dry run", async (t) => {
  const { save, write, files, versions } = await start(t);
  const point = await save({ "far/a": "old", "far/b": "old" });
  await write({ "far/a": "named", "far/b": "named" });
  const confirmed = await versions.revertToPoint({ point, all: true, dryRun: true });
  await write({ "far/b": "later" });

  const { unconfirmedNames } = await versions.revertToPoint({ point, all: true, confirmed });

  assert.deepEqual(unconfirmedNames, ["far/b"]);
  assert.deepEqual(await files(), { "far/a": "old", "far/b": "later" });
});

test("Revert to a point: if the backup has lost a file, it is named, and its later copy is not deleted", async (t) => {
  const { save, write, files, versions, store, dataKeys } = await start(t);
  const point = await save({ "far/y": "small", "far/z": large });
  await write({ "far/y": undefined, "far/z": undefined, "far/copy": large });
  for (const key of dataKeys()) store.objects.delete(key);
  const confirmed = await versions.revertToPoint({ point, all: true, dryRun: true });

  const { lostNames } = await versions.revertToPoint({ point, all: true, confirmed });

  assert.deepEqual(lostNames.toSorted(), ["far/y", "far/z"]);
  assert.deepEqual(await files(), { "far/copy": large });
});

test("Revert to a point: a file enters a public folder only if that is confirmed", async (t) => {
  const { save, write, files, versions, api } = await start(t);
  const point = await save({ "far/secret": "private" });
  await write({ "far/secret": undefined });
  await api.request("PUT", "/v1/public-folders/far/", { headers: json, body: "{}" });
  const confirmed = await versions.revertToPoint({ point, all: true, dryRun: true });
  assert.deepEqual(confirmed.publishedNames, ["far/secret"]);

  await versions.revertToPoint({ point, all: true });
  assert.deepEqual(await files(), {});

  await versions.revertToPoint({ point, all: true, confirmed });
  assert.deepEqual(await files(), { "far/secret": "private" });
});

test("Revert to a point: a restricted key may not read the backup, and a quota holds", async (t) => {
  const { save, write, files, client, clientOf, service, cluster, api } = await start(t);
  const point = await save({ "far/a": large, "far/b": "stays" });
  await write({ "far/a": undefined });
  const { key, secret } = await service.addKey(cluster.grant, {
    label: undefined,
    can: "write",
    folder: "far/",
    endsAt: undefined,
  });
  const { versions } = clientOf(key.keyId, secret);
  const request = { point, prefix: "far/" };

  await assert.rejects(versions.points(), { slug: "forbidden" });
  await assert.rejects(versions.searchPoints({ prefix: "far/" }), { slug: "forbidden" });
  await assert.rejects(versions.revertToPoint(request), { slug: "forbidden" });
  await assert.rejects(versions.pastPages({ ...request, at: new Date() }).next(), { slug: "forbidden" });
  await api.request("PATCH", "/v1/buckets/far", { headers: json, body: '{"quotaBytes":1000}' });
  for (const dryRun of [true, false])
    await assert.rejects(client.versions.revertToPoint({ ...request, dryRun }), /quota/);
  assert.deepEqual(await files(), { "far/b": "stays" });
});

test("Revert to a point: only the named files are destroyed, however long the list is, within a nearly full quota", async (t) => {
  const { save, write, files, versions, service, cluster } = await start(t);
  const all = (text: string) =>
    Object.fromEntries(Array.from({ length: 80 }, (_, at) => [`far/${at}${"/é".repeat(300)}`, text]));
  const point = await save({ ...all("old"), "far/t/b": "old" });
  await write({ ...all("new"), "far/t/b": "new" });
  await service.editClient(cluster.client, { quotaBytes: 300 });
  await service.rules.set(cluster.grant, "far/t/", { restorableMs: dayMs });
  const confirmed = await versions.revertToPoint({ point, all: true, dryRun: true });
  await service.rules.set(cluster.grant, "far/t/", { restorableMs: 0 });

  await versions.revertToPoint({ point, all: true, confirmed });

  assert.deepEqual(await files(), { ...all("old"), "far/t/b": "new" });
});

test("Revert to a point: it does not overwrite the only copy of a file that was moved", async (t) => {
  const { save, files, client } = await start(t);
  const point = await save({ "near/b": "b", "near/c": "c" });
  await client.move("near/b", "near/a");
  await client.move("near/c", "near/b");
  const confirmed = await client.versions.revertToPoint({ point, all: true, dryRun: true });

  await client.versions.revertToPoint({ point, all: true, confirmed });

  assert.deepEqual(confirmed.refusedNames, ["near/b"]);
  assert.deepEqual(await files(), { "near/a": "b", "near/b": "c", "near/c": "c" });
});

test("Revert to a point: a retried request names what its first attempt has destroyed", async (t) => {
  const { save, write, api, replication } = await start(t);
  const point = await save({ "far/a": "old" });
  await write({ "far/a": "new" });
  const confirmed = { destroyedNames: ["far/a"], publishedNames: [], upTo: replication.applied };
  const request = {
    headers: { ...json, "idempotency-key": "once" },
    body: JSON.stringify({ point, prefix: "", all: true, confirmed }),
  };

  for (let attempt = 0; attempt < 2; attempt++)
    assert.deepEqual(JSON.parse((await api.request("POST", "/v1/points/reverts", request)).text).destroyedNames, [
      "far/a",
    ]);
});

test("Search of the points: it lists each file's states, skips a damaged point, and keeps no point", async (t) => {
  const { save, write, versions, store, record } = await start(t);
  const one = await save({ "far/a": "1", "far/ab": "x", "far/Été": "x" });
  const two = await save({ "far/b": "x" });
  const three = await save({ "far/a": "22" });
  await write({ "far/Été": undefined });
  const list = async (options: PointSearchOptions) =>
    (await Array.fromAsync(versions.searchPointPages({ limit: 1, ...options })))
      .flatMap(({ files }) => files)
      .flatMap(({ name, states }) => states.map(({ change, first, last }) => [name, change, first.id, last.id]));
  const [old, deleted] = [
    ["far/a", "changed", one, two],
    ["far/Été", "deleted", one, three],
  ];

  assert.deepEqual(await list({ prefix: "far/a", exact: true }), [["far/a", "unchanged", three, three], old]);
  assert.deepEqual(await list({ only: "changed" }), [old, deleted]);
  assert.deepEqual(await list({ only: "deleted" }), [deleted]);
  assert.deepEqual(await list({ prefix: "far/", words: "ete" }), [deleted]);
  assert.ok(record()?.backups.every(({ lastRead }) => lastRead === undefined));

  store.objects.delete(`backups/${two}`);
  assert.partialDeepStrictEqual(await versions.searchPoints({ prefix: "far/b" }), {
    points: [
      { id: three, hasFiles: true },
      { id: two, isDamaged: true },
      { id: one, hasFiles: false, isDamaged: false },
    ],
  });
});

test("Search of the points: no name is lost or repeated where points have thousands of different names", async (t) => {
  const { save, client, versions } = await start(t);
  const names = Array.from({ length: 4600 }, (_, at) => `far/${String(at).padStart(4, "0")}`);
  const put = (some: readonly string[]) => Array.fromAsync(client.putMany(some.map((name) => ({ name, source: "" }))));
  const odd = names.filter((_, at) => at % 2 === 1);
  await put(odd);
  const one = await save({});
  await put(names.filter((_, at) => at % 2 === 0));
  await save({});

  const files = (await Array.fromAsync(versions.searchPointPages())).flatMap((page) => page.files);

  assert.deepEqual(
    files.map(({ name }) => name),
    names,
  );
  assert.deepEqual(
    files.filter(({ states }) => states[0]?.first.id === one).map(({ name }) => name),
    odd,
  );
});

test("Past of a point: it lists folders, and what has changed since", async (t) => {
  const { save, write, versions } = await start(t);
  const point = await save({ "far/a/1": "x", "far/a/2": "x", "far/gone": "x", "far/new": "x", "far/same": "x" });
  await write({ "far/gone": undefined, "far/new": "y", "far/added": "y" });
  const list = async (changed: boolean) =>
    (
      await Array.fromAsync(versions.pastPages({ at: new Date(), point, prefix: "far/", delimiter: "/", changed }))
    ).flatMap(({ files, prefixes }) => [...prefixes, ...files.map(({ name, change }) => `${name} ${change}`)]);

  assert.deepEqual(await list(false), ["far/a/", "far/gone deleted", "far/new changed", "far/same unchanged"]);
  assert.deepEqual(await list(true), ["far/added added", "far/gone deleted", "far/new changed"]);
});

test("Revert to a point: with any history and options, it gives the point's files and destroys only what was confirmed", async (t) => {
  const { save, write, files, versions, service, cluster } = await start(t);
  const state = fc.dictionary(fc.constantFrom("a", "b", "c/d", "c/e"), fc.constantFrom("1", "2", large));
  const flags = fc.record({
    hasTrash: fc.boolean(),
    confirms: fc.boolean(),
    keepAdded: fc.boolean(),
    isBeside: fc.boolean(),
  });
  let round = 0;
  const property = fc.property(state, state, flags, async (old, later, { hasTrash, confirms, keepAdded, isBeside }) => {
    const prefix = `far/${round++}/`;
    const into = isBeside ? `${prefix}back/` : undefined;
    const under = (folder: string, texts: Record<string, string>) =>
      Object.fromEntries(Object.entries(texts).map(([name, text]) => [folder + name, text]));
    const [saved, present] = [under(prefix, old), under(prefix, later)];
    const point = await save(saved);
    if (hasTrash) await service.rules.set(cluster.grant, prefix, { restorableMs: dayMs });
    await write({ ...Object.fromEntries(Object.keys(saved).map((name) => [name, undefined])), ...present });

    const plan = await versions.revertToPoint({ point, prefix, all: prefix === "", into, keepAdded, dryRun: true });
    assert.deepEqual(await files(prefix), present);
    await versions.revertToPoint({
      point,
      prefix,
      all: prefix === "",
      into,
      keepAdded,
      confirmed: confirms ? plan : undefined,
    });

    const wanted = { ...((keepAdded || isBeside) && present), ...under(into ?? prefix, old) };
    const replaced = Object.keys(present).filter((name) => present[name] !== wanted[name]);
    assert.deepEqual(plan.destroyedNames.toSorted(), hasTrash ? [] : replaced.toSorted());
    assert.deepEqual(await files(prefix), hasTrash || confirms ? wanted : { ...wanted, ...present });
    for (const name of hasTrash ? replaced : []) {
      const kept = await Array.fromAsync(versions.history(name), ({ sha256 }) => sha256);
      assert.ok(kept.includes(sha256Of(Buffer.from(present[name] ?? ""))), name);
    }
  });
  await fc.assert(property, { numRuns: 24 });
});
