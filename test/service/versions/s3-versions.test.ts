import assert from "node:assert/strict";
import { test } from "node:test";
import type { FileName } from "../../../node/catalog/model/names.ts";
import type { S3Versions } from "../../../node/catalog/tables/rules.ts";
import type { VersionId } from "../../../node/catalog/versions/s3-version-id.ts";
import { RequestIdempotency } from "../../../node/service/request/idempotency.ts";
import { InProcessCluster, noPreconditions } from "../../support/in-process-cluster.ts";

const name = (text: string) => text as FileName;
const isAborted = () => false;

const cluster = await InProcessCluster.start({ nodes: 2 });

async function removeById(file: string, ...ids: readonly VersionId[]): Promise<readonly unknown[]> {
  const removals = ids.map((id) => ({ name: name(file), id }));
  const refusals = await cluster.node(0).service.versions.s3.remove({ grant: cluster.grant, isAborted, removals });
  return removals.map((removal) => refusals.get(removal)?.code);
}
async function deleted(file: string): Promise<VersionId> {
  const { marker } = await cluster.node(0).service.remove(name(file), { grant: cluster.grant, ...noPreconditions });
  return { type: "marker", id: marker?.id ?? assert.fail(), position: marker?.position ?? assert.fail() };
}

async function put(file: string, content: string) {
  return (await cluster.deposit(0, file, Buffer.from(content), { version: { isNew: true } })).record;
}
async function switchTo(folder: string, s3Versions: S3Versions, restorableMs: number | null = 1e12): Promise<void> {
  await cluster.node(0).service.rules.set(cluster.grant, folder, { restorableMs, s3Versions });
}
/** Runs `act`, as another client would, during the node's next read of a file's noncurrent versions. */
function whileReading(act: () => Promise<unknown>): void {
  const { catalog } = cluster.node(0).replication;
  const range = catalog.range.bind(catalog);
  catalog.range = async (...args) => {
    catalog.range = range;
    const rows = await range(...args);
    await act();
    return rows;
  };
}

test("S3 versions: a version is deleted even if a newer one is written concurrently", async () => {
  await put("on/a", "zero");
  await switchTo("on/", "enabled");
  const { s3 } = cluster.node(0).service.versions;
  const id = { type: "null" } as const;
  whileReading(() => put("on/a", "one"));
  assert.deepEqual(await removeById("on/a", id), [undefined]);
  assert.equal(await s3.find(cluster.grant, name("on/a"), id), undefined);
  assert.equal((await cluster.retrieve(0, "on/a")).toString(), "one");
});

test("S3 versions: a folder revert copies versions, and keeps the current bytes while versioning is suspended", async () => {
  const { versions } = cluster.node(0).service;
  const { grant } = cluster;
  await switchTo("back/", "enabled");
  const then = await put("back/a", "then");
  const to = cluster.clock.wallMs();
  cluster.clock.advance(1000);
  await switchTo("back/", "suspended", null);
  const later = [await put("back/a", "now"), await put("back/b", "now")];
  const request = { grant, folder: "back/", to, isDryRun: false, after: undefined, isAborted };
  const { lost, reverted, removed } = await versions.revertFolder(request);
  assert.deepEqual({ lost, reverted, removed }, { lost: [], reverted: ["back/a"], removed: ["back/b"] });
  assert.equal((await cluster.retrieve(0, "back/a")).toString(), "then");
  for (const { name: file, blob, updatedAt } of [then, ...later]) {
    const entry = await versions.s3.find(grant, file, { type: "version", blobId: blob.blobId });
    assert.equal(
      entry?.type === "version" && entry.record.updatedAt,
      updatedAt,
      "the version keeps its id and its time",
    );
  }
  assert.deepEqual((await versions.revertFolder(request)).reverted, [], "the copy counts as identical to its source");
});

test("S3 versions: a folder revert that removes a file does not destroy its `null` version", async () => {
  const { versions, remove } = cluster.node(0).service;
  const { grant } = cluster;
  await put("spared/a", "zero");
  await switchTo("spared/", "enabled");
  await remove(name("spared/a"), { grant, ...noPreconditions });
  cluster.clock.advance(1000);
  const to = cluster.clock.wallMs();
  cluster.clock.advance(1000);
  await put("spared/a", "one");
  await switchTo("spared/", "suspended");
  const request = { grant, folder: "spared/", to, isDryRun: false, after: undefined, isAborted };
  assert.equal((await versions.revertFolder(request)).removed.length, 1);
  const asHistory = { grant, of: { name: name("spared/a") }, onlyRemoved: false, after: undefined, limit: 9 };
  const kept = (await versions.list(asHistory)).versions.map(({ record }) => record.s3Version);
  assert.deepEqual(kept, ["own", "own"]);
});

test("S3 versions: deleting a delete marker restores nothing if another version was concurrently written and deleted", async () => {
  await switchTo("between/", "enabled");
  await put("between/a", "one");
  const marker = await deleted("between/a");
  whileReading(async () => {
    await put("between/a", "two");
    await deleted("between/a");
  });
  assert.deepEqual(await removeById("between/a", marker), [undefined]);
  await assert.rejects(cluster.retrieve(0, "between/a"), { code: "file-not-found" });
  assert.equal(await cluster.node(0).service.versions.s3.find(cluster.grant, name("between/a"), marker), undefined);
});

test("S3 versions: one request deletes many versions of a name in any order, and the newest remaining one becomes current", async () => {
  await switchTo("many/", "enabled");
  const ids: VersionId[] = [];
  for (const content of ["one", "two", "three"]) {
    ids.push({ type: "version", blobId: (await put("many/a", content)).blob.blobId }, await deleted("many/a"));
  }
  const [, ...others] = ids;
  const { applied } = cluster.node(0).replication;
  assert.deepEqual(await removeById("many/a", ...others, ...others), Array(10).fill(undefined));
  assert.equal((await cluster.retrieve(0, "many/a")).toString(), "one");
  assert.equal(cluster.node(0).replication.applied - applied, 1);
});

test("S3 versions: a retried deletion keeps a newer `null` version, and reports the locked version again", async () => {
  const { grant } = cluster;
  const { s3 } = cluster.node(0).service.versions;
  const file = name("some/a");
  await put("some/a", "zero");
  await switchTo("some/", "enabled");
  const { blob } = await put("some/a", "one");
  const locked = { name: file, id: { type: "version", blobId: blob.blobId } } as const;
  await s3.edit({ grant, isAborted, ...locked, attributes: { isHeld: true } });
  await switchTo("some/", "suspended");
  const repeat = async () => {
    const idempotency = new RequestIdempotency({ grant, name: file, operation: "remove", key: "a key" });
    const refusals = await s3.remove({
      grant,
      isAborted,
      removals: [{ name: file, id: { type: "null" }, idempotency }, locked],
    });
    return [refusals.size, refusals.get(locked)?.code];
  };
  assert.deepEqual(await repeat(), [1, "forbidden"]);
  await put("some/a", "two");
  assert.deepEqual(await repeat(), [1, "forbidden"]);
  assert.equal((await cluster.retrieve(0, "some/a")).toString(), "two");
});
