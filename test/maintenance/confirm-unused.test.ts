import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { unthrottled } from "../../node/base/flow/background-throttle.ts";
import type { BlobId } from "../../node/base/ids.ts";
import { blobKey, membersKey } from "../../node/catalog/tables/keys.ts";
import { objectKey, remoteTotalsKey } from "../../node/catalog/tables/remote-keys.ts";
import { confirmUnused } from "../../node/maintenance/confirm-unused.ts";
import { idInKey } from "../../node/maintenance/remote/unknown.ts";
import { TestCatalog } from "../catalog/support/fixture.ts";
import { MapCatalog } from "../support/map-catalog.ts";
import { emptying, signal, startWithRemote } from "./remote/support/remote-cluster.ts";

const absentKey = blobKey("00000000-0000-4000-8000-000000000001" as BlobId);

for (const [what, key, value] of [
  ["misses a row", membersKey, undefined],
  ["finds an earlier value", membersKey, Buffer.from("earlier")],
  ["finds a deleted row", absentKey, Buffer.from("deleted")],
] as const)
  test(`Missing rows: a lookup that ${what} confirms nothing, although a scan matches the digest`, async () => {
    const catalog = new MapCatalog();
    catalog.write([...new TestCatalog().rows.values()]);
    const get = (asked: Uint8Array) => (asked === key ? value : catalog.get(asked));
    const options = { snapshotCatalog: async () => ({ ...catalog.snapshot(), get }), throttle: unthrottled, signal };
    const confirming = confirmUnused(options, [key], (view) => view.get(key) === value);
    await assert.rejects(confirming, { code: "catalog-damaged", message: /disagree/ });
  });

async function withObject(t: TestContext) {
  const far = await startWithRemote(t, {});
  const { catalog } = far.cluster.node(0).replication;
  const writes = t.mock.method(catalog, "write").mock;
  await far.put("far/file", 100);
  await far.untilUploaded();
  const { id } = far.record() ?? assert.fail();
  const key = objectKey(id, idInKey("data/", far.dataKeys()[0] ?? "") ?? assert.fail());
  const firstRow = writes.calls.flatMap((call) => call.arguments[0]).find((row) => key.equals(row.key));
  const assertKept = async () => {
    const before = [...far.store.objects.keys()].filter((name) => /^(data|backups)\//.test(name));
    const deleted = () => before.filter((name) => !far.store.objects.has(name));
    await far.cluster.until(() => far.cluster.fatal.length + deleted().length > 0, "the job decides");
    assert.deepEqual(deleted(), []);
    assert.match(String(far.cluster.fatal.splice(0)), /expected catalog digest/);
  };
  return { far, catalog, id, key, firstRow: firstRow ?? assert.fail(), assertKept };
}

test("Missing rows: a prune keeps an object whose row is hidden", async (t) => {
  const { far, catalog, key, assertKept } = await withObject(t);
  catalog.write([{ key, value: undefined }]);
  const pruning = far.service.remotes.prune("offsite", { isDryRun: false, after: undefined, signal });
  await assert.rejects(pruning, { code: "catalog-damaged" });
  assert.equal(far.dataKeys().length, 1);
  await assertKept();
});

test("Missing rows: an object stays if damage shows its row from before the upload ended", async (t) => {
  const { far, catalog, firstRow, assertKept } = await withObject(t);
  catalog.write([firstRow]);
  await Promise.all([assertKept(), far.put("other", 1)]);
});

test("Missing rows: a remote that is being removed keeps its backups if its totals are hidden", async (t) => {
  const { far, catalog, id, assertKept } = await withObject(t);
  await far.service.remotes.backUp("offsite", signal);
  catalog.write([{ key: remoteTotalsKey(id), value: undefined }]);
  await Promise.all([assertKept(), far.service.remotes.remove("offsite", emptying)]);
});
