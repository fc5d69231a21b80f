import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { ownEntries } from "../../../client/base/follow-moves.ts";
import { TickLimiter } from "../../../node/base/flow/tick-limiter.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { BatchIdempotency } from "../../../node/service/request/batch-idempotency.ts";
import type { Grant } from "../../../node/service/request/grant.ts";
import { type VersionsRequest, versionRefOf } from "../../../node/service/versions/list-versions.ts";
import type { RevertFolderRequest } from "../../../node/service/versions/revert-folder.ts";
import { s3EntriesOf } from "../../../node/service/versions/s3-find.ts";
import { InProcessCluster, noPreconditions } from "../../support/in-process-cluster.ts";

/** Starts a cluster that keeps an undo history. Each change advances the clock by one second. */
async function start(t: TestContext) {
  const cluster = await InProcessCluster.start({ nodes: 2 }, t);
  const { service, replication } = cluster.node(0);
  const { grant, clock } = cluster;
  await service.rules.set(grant, "", { restorableMs: 1e9 });
  const later = async <T>(act: () => Promise<T>) => {
    clock.advance(1000);
    return await act();
  };
  const requestFor = (name: string) => ({ grant, name: parseFileName(name), preconditions: noPreconditions });
  return {
    cluster,
    service,
    grant,
    now: () => clock.wallMs(),
    put: (name: string, text = name) =>
      later(() => cluster.deposit(0, name, Buffer.from(text), { version: { isNew: true } })),
    move: (from: string, to: string) =>
      later(() => service.edit({ ...requestFor(from), metadata: {}, newName: parseFileName(to) })),
    remove: (name: string) => later(() => service.remove(parseFileName(name), { grant, ...noPreconditions })),
    revert: (folder: string, to: number, more: Partial<RevertFolderRequest> = {}) =>
      later(() => service.versions.revertFolder({ grant, folder, to, after: undefined, isDryRun: false, ...more })),
    list: (of: VersionsRequest["of"], more: Partial<VersionsRequest> = {}) =>
      service.versions.list({ grant, of, onlyRemoved: false, after: undefined, limit: 100, ...more }),
    async files(prefix = ""): Promise<Record<string, string>> {
      const { records } = await service.list({ grant, prefix, delimiter: undefined, after: undefined, limit: 100 });
      const read = records.map(async ({ name }) => [name, String(await cluster.retrieve(1, name))]);
      return Object.fromEntries(await Promise.all(read));
    },
    s3Entries: (name: string) =>
      Array.fromAsync(
        s3EntriesOf(
          { catalog: replication.catalog, ticks: new TickLimiter(clock) },
          { clientId: grant.clientId, name: parseFileName(name) },
        ),
      ),
    async keyFor(folder: string): Promise<Grant> {
      const { key, secret } = await service.addKey(grant, {
        label: undefined,
        can: "write",
        folder,
        endsAt: undefined,
      });
      return await service.authenticate({ clientId: key.keyId, secret });
    },
  };
}

test("Revert: renames, a swap and a log rotation are undone, and the revert can be reverted", async (t) => {
  const { put, move, revert, files, now } = await start(t);
  for (const name of ["d/plan", "d/z", "d/x", "d/y", "d/log", "d/log.1"]) await put(name);
  const [before, beforeMs] = [await files(), now()];
  await move("d/plan", "d/plna");
  await move("d/z", "d/a");
  for (const [from, to] of [
    ["d/x", "d/t"],
    ["d/y", "d/x"],
    ["d/t", "d/y"],
    ["d/log.1", "d/log.2"],
    ["d/log", "d/log.1"],
  ] as const)
    await move(from, to);
  await put("d/log", "fresh");
  const [after, afterMs] = [await files(), now()];
  const plan = await revert("d/", beforeMs, { isDryRun: true });
  assert.deepEqual(await files(), after);
  const done = await revert("d/", beforeMs);
  assert.deepEqual([await files(), done.lost, done.busy], [before, [], []]);
  assert.deepEqual([done.reverted, done.removed], [plan.reverted, plan.removed]);
  await revert("d/", afterMs);
  assert.deepEqual(await files(), after);
});

test("Revert: files that moved out are copied back, those that moved in are deleted, and nothing outside changes", async (t) => {
  const { put, move, revert, files, now } = await start(t);
  for (const name of ["d/leaves", "other/comes"]) await put(name);
  const to = now();
  await move("d/leaves", "other/left");
  await move("other/comes", "d/came");
  await revert("d/", to);
  assert.deepEqual(await files(), { "d/leaves": "d/leaves", "other/left": "d/leaves" });
  await revert("other/", to);
  assert.deepEqual(await files(), { "d/leaves": "d/leaves", "other/comes": "other/comes" });
});

test("Revert: a key limited to a folder cannot restore a file that was moved out of it, and gets the name as lost", async (t) => {
  const { put, move, revert, files, now, keyFor, service } = await start(t);
  const { record } = await put("d/wages");
  const to = now();
  await move("d/wages", "private/wages");
  const grant = await keyFor("d/");
  assert.deepEqual((await revert("d/", to, { grant })).lost, ["d/wages"]);
  await assert.rejects(service.versions.retrieve(grant, record), { code: "file-not-found" });
  assert.deepEqual(await files("d/"), {});
});

test("Revert: reports the files whose versions are gone, and since when the history is complete", async (t) => {
  const { put, revert, now, service, grant } = await start(t);
  await service.rules.set(grant, "d/short/", { restorableMs: 500 });
  const { record } = await put("d/purged", "one");
  const to = now();
  await put("d/purged", "two");
  await service.versions.remove({ grant, name: record.name, version: record.version });
  const { lost, completeSince } = await revert("d/", to);
  assert.deepEqual([lost, now() - completeSince], [["d/purged"], 500]);
});

test("History: pagination returns each version, deletion and move of a name exactly once", async (t) => {
  const { put, move, remove, list } = await start(t);
  await put("a", "one");
  await remove("a");
  await put("a", "two");
  await move("a", "b");
  await put("a", "three");
  const of = { name: parseFileName("a") };
  const kinds: string[] = [];
  for (let after: VersionsRequest["after"], isLast = false; !isLast; isLast = after === undefined) {
    const { versions, events, next } = await list(of, { after, limit: 1 });
    kinds.push(...versions.map(({ record }) => record.ended?.how ?? "current"), ...events.map(({ type }) => type));
    after = next;
  }
  assert.deepEqual(kinds, ["current", "moved", "marker", "removed"]);
});

test("Purge: a folder's history is deleted in a few log entries, and a locked version stays below its delete marker", async (t) => {
  const { put, move, remove, list, service, grant, cluster, s3Entries, files } = await start(t);
  await service.rules.set(grant, "d/", { s3Versions: "enabled" });
  for (const name of ["d/held", "d/gone", "d/moved", "d/stays", "other"])
    for (const text of ["one", "two"]) await put(name, text);
  const hold = { metadata: { attributes: { isHeld: true } }, preconditions: noPreconditions };
  await service.edit({ grant, name: parseFileName("d/held"), ...hold });
  for (const name of ["d/held", "d/gone"]) await remove(name);
  await move("d/moved", "elsewhere");
  const { replication } = cluster.node(0);
  const before = replication.applied;
  const purged = await service.versions.purgeFolder({ grant, prefix: "d/", after: undefined, ownEntries });
  assert.deepEqual([purged, replication.applied - before], [{ versions: 4, bytes: 12, locked: 1, next: undefined }, 2]);
  assert.deepEqual(
    (await s3Entries("d/held")).map(({ type }) => type),
    ["marker", "version"],
  );
  assert.deepEqual(await list({ name: parseFileName("d/gone") }), { versions: [], events: [], next: undefined });
  assert.deepEqual(await files(), { "d/stays": "two", elsewhere: "two", other: "two" });
  assert.equal((await list({ prefix: "other" })).versions.length, 1);
});

for (const isVersioned of [false, true])
  test(`Purge: a folder's files take their histories along, into it and out of it${isVersioned ? ", with S3 versions" : ""}`, async (t) => {
    const { put, move, remove, list, service, grant } = await start(t);
    if (isVersioned)
      for (const bucket of ["d/", "e/"]) await service.rules.set(grant, bucket, { s3Versions: "enabled" });
    const paths = [
      ["d/out", "e/out"],
      ["e/in", "d/in"],
      ["e/past", "d/past", "e/beyond"],
      ["d/z", "d/m", "d/a"],
    ];
    for (const [first = "", ...later] of paths) {
      for (const text of ["one", "two"]) await put(first, text);
      for (const [at, name] of later.entries()) await move(later[at - 1] ?? first, name);
    }
    await put("d/out", "of the next file");
    for (const name of ["d/out", "d/in", "d/a", "e/beyond"]) await remove(name);
    const kept = async () => [
      ...new Set((await list({ prefix: "" })).versions.map(({ record }) => versionRefOf(record).name)),
    ];

    await service.versions.purgeFolder({ grant, prefix: "d/", after: undefined, ownEntries });

    assert.deepEqual(await kept(), ["d/out", ...(isVersioned ? ["d/past"] : []), "e/beyond", "e/past"]);
    assert.equal((await list({ prefix: "d/out" })).versions.length, isVersioned ? 2 : 1);
    for (const name of ["d/a", "d/m", "d/z"].map(parseFileName))
      assert.deepEqual((await list({ name })).events, [], name);
    await service.versions.remove({ grant, name: parseFileName("e/beyond"), version: undefined, ownEntries });
    assert.deepEqual(await kept(), ["d/out"], "the file that passed through the folder still has its first name");
  });

test("Purge: a folder loses the versions whose move leads to no file any more", async (t) => {
  const { put, move, remove, list, service, grant } = await start(t);
  await service.rules.set(grant, "unkept/", { restorableMs: 0 });
  for (const name of ["gone", "alive"]) {
    for (const text of ["draft", "final"]) await put(`d/${name}`, text);
    await move(`d/${name}`, `unkept/${name}`);
  }
  await remove("unkept/gone");

  await service.versions.purgeFolder({ grant, prefix: "d/", after: undefined, ownEntries });

  const kept = (await list({ prefix: "" })).versions.map(({ record }) => versionRefOf(record).name);
  assert.deepEqual([kept, (await list({ name: parseFileName("d/gone") })).events], [["d/alive"], []]);
});

test("Purge: a retry keeps the versions that became noncurrent in the meantime", async (t) => {
  const { put, list, service, grant } = await start(t);
  const purge = () =>
    service.versions.purgeFolder({
      grant,
      prefix: "",
      after: undefined,
      ownEntries,
      idempotency: new BatchIdempotency({ grant, key: "once" }),
    });
  await put("a", "one");
  const { record } = await put("a", "two");
  await purge();
  await put("a", "three");
  await purge();
  assert.deepEqual(
    (await list({ prefix: "" })).versions.map((each) => each.record.blob.blobId),
    [record.blob.blobId],
  );
});

test("Folder revert: extending the retention does not report history as complete that a shorter rule had dropped", async (t) => {
  const { cluster, service, grant, now, put, remove, revert } = await start(t);
  const keep = (folder: string, restorableMs: number | null) => service.rules.set(grant, folder, { restorableMs });
  const isComplete = async (folder: string, to: number) => (await revert(folder, to)).completeSince <= to;
  await keep("raised/", 0);
  await keep("removed/", 0);
  for (const name of ["raised/a", "removed/a", "other/a"]) await put(name);
  const to = now();
  for (const name of ["raised/a", "removed/a", "other/a"]) await remove(name);
  cluster.clock.advance(1000);
  await keep("raised/", 1e9);
  assert.deepEqual([await isComplete("raised/", to), await isComplete("raised/", now())], [false, true]);
  assert.equal(await isComplete("other/", to), true);
  await keep("removed/", null);
  assert.equal(await isComplete("removed/", to), false);
});

test("Purge: the rows that it reads grow no faster than a file's moves", async (t) => {
  const readsFor = async (moves: number) => {
    const { put, move, service, grant, cluster } = await start(t);
    await put("d/0", "text");
    for (let at = 0; at < moves; at++) await move(`d/${at}`, `d/${at + 1}`);
    const get = t.mock.method(cluster.node(0).replication.catalog, "get");
    await service.versions.purgeFolder({ grant, prefix: "d/", after: undefined, ownEntries, isDryRun: true });
    return get.mock.callCount();
  };
  const [few, many] = [await readsFor(20), await readsFor(80)];
  assert.ok(few > 0 && many < 5 * few, `${few} and ${many} reads`);
});
