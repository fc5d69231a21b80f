import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { backupId } from "../../node/backup/format.ts";
import { hasCode } from "../../node/base/errors.ts";
import { type BackupId, newClientId } from "../../node/base/ids.ts";
import { applyEntries, readMeta } from "../../node/catalog/apply/apply.ts";
import { parseFileName } from "../../node/catalog/model/names.ts";
import { secretFingerprint } from "../../node/catalog/model/secret-fingerprint.ts";
import { readAccessKey } from "../../node/catalog/tables/access-keys.ts";
import { readLineage } from "../../node/catalog/tables/lineage.ts";
import { readFile, readMembers } from "../../node/catalog/tables/read-rows.ts";
import { restoredCatalogWrites } from "../../node/startup/bootstrap.ts";
import { addKey, ann, deposit, n1, sha, TestCatalog } from "../catalog/support/fixture.ts";
import { commandEntry, foundingOf, registerClient } from "../consensus/support/node-disk.ts";
import { MapCatalog } from "../support/map-catalog.ts";
import { backupOf, catalogWith, contentOf, rowsOf } from "./support.ts";

/** Makes a backup, and returns its id and a function that creates one node's restored copy of the catalog. */
async function restored(): Promise<{ readonly id: BackupId; readonly copy: () => Promise<MapCatalog> }> {
  const { header, catalog } = await contentOf(await backupOf(catalogWith(5).catalog));
  const copy = async () => {
    const nodeCatalog = new MapCatalog();
    nodeCatalog.write(await rowsOf(catalog));
    return nodeCatalog;
  };
  return { id: backupId(header), copy };
}

describe("the first catalog of a restored cluster", () => {
  test("starts far past the old cluster's log index, and at a different index for each cluster restored from one backup", async () => {
    const { id, copy } = await restored();
    const catalog = await copy();
    const before = readMeta(catalog).applied.index;
    const starts = [foundingOf("n1", "n2"), foundingOf("n1", "n2")].map((founding) => {
      const meta = restoredCatalogWrites(catalog, id, founding).at(-1);
      const view = new MapCatalog();
      view.write(meta === undefined ? [] : [meta]);
      return readMeta(view).applied.index;
    });
    assert.ok(starts.every((start) => start > before + 2 ** 38));
    assert.notEqual(starts[0], starts[1]);
  });

  test("accepts commands normally, and starts a new membership epoch for its members", async () => {
    const { id, copy } = await restored();
    const catalog = await copy();
    const founding = foundingOf("n1", "n2");
    catalog.write(restoredCatalogWrites(catalog, id, founding));
    const meta = readMeta(catalog);
    assert.ok(
      readMembers(catalog).every(
        ({ membershipEpoch, state }) => state === "lost" || membershipEpoch === meta.applied.index,
      ),
    );
    const entry = commandEntry(meta.applied.index + 1, registerClient(newClientId()));
    const { results } = applyEntries(catalog, meta, [entry]);
    assert.deepEqual(
      results.map(({ outcome }) => outcome.type),
      ["done"],
    );
  });

  test("keeps a link to a folder, with what the link has received and the author of that", async () => {
    const [original, keyId] = [new TestCatalog(), newClientId()];
    original.apply(addKey(keyId, { parent: ann, link: { kind: "upload", folder: "in/", limitBytes: 9000 } }));
    original.apply(deposit("a", 1, [n1], { provenBy: secretFingerprint(sha(keyId)) }));
    const rows = new MapCatalog();
    rows.write([...original.rows.values()]);
    const { header, catalog } = await contentOf(await backupOf(rows));
    catalog.write(restoredCatalogWrites(catalog, backupId(header), foundingOf("n1", "n2")));
    assert.deepEqual(readAccessKey(catalog, keyId), { ...readAccessKey(original, keyId), receivedBytes: 4096 });
    assert.equal(readFile(catalog, ann, parseFileName("a"))?.author?.keyId, keyId);
  });

  test("records the store of the backup as its ancestor, unless a seed's release knows no ancestors", async () => {
    const { id, copy } = await restored();
    const [catalog, mixed, founding] = [await copy(), await copy(), foundingOf("n1", "n2")];
    const [original] = readLineage(catalog);
    catalog.write(restoredCatalogWrites(catalog, id, founding));
    mixed.write(restoredCatalogWrites(mixed, id, { ...founding, level: 5 }));
    const own = { ...original, clusterId: founding.clusterId };
    assert.deepEqual([readLineage(catalog), readLineage(mixed)], [[own, original], [own]]);
  });

  test("is written only once, even if the node restarts afterwards, and a copy used by another cluster is refused", async () => {
    const { id, copy } = await restored();
    const catalog = await copy();
    const founding = foundingOf("n1", "n2");
    catalog.write(restoredCatalogWrites(catalog, id, founding));
    assert.deepEqual(restoredCatalogWrites(catalog, id, founding), []);
    assert.throws(
      () => restoredCatalogWrites(catalog, id, foundingOf("n1", "n2")),
      (error) => hasCode(error, "backup-damaged") && /restore the node again/.test(error.message),
    );
  });
});
