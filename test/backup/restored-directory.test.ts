import assert from "node:assert/strict";
import { mkdirSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, type TestContext, test } from "node:test";
import { DepositoError, type ErrorCode, hasCode } from "../../node/base/errors.ts";
import { type BackupId, type NodeId, newIncarnation, writeSequence } from "../../node/base/ids.ts";
import { silentLogger } from "../../node/base/telemetry/logger.ts";
import { readMeta, restoredWrites } from "../../node/catalog/apply/apply.ts";
import type { Founding, Write } from "../../node/catalog/model/types.ts";
import { DigestAccumulator, digestHex } from "../../node/catalog/tables/digest.ts";
import { readMembers } from "../../node/catalog/tables/read-rows.ts";
import { openDataDirectory } from "../../node/storage/data-directory.ts";
import { type RestoreOptions, restoreDirectory } from "../../node/storage/restore-directory.ts";
import { systemDisk } from "../../node/storage/system/system-disk.ts";
import type { DataDirectory } from "../../node/storage/types.ts";
import { foundingOf, openNodeDirectory, temporaryFolder } from "../consensus/support/node-disk.ts";
import { spyDisk } from "../storage/spy-disk.ts";
import { damage, levelDbFolder } from "../support/disk-faults.ts";
import { catalogWith, rowsOf } from "./support.ts";

const [n1, n2] = ["n1", "n2"] as [NodeId, NodeId];
const restored = "0123456789abcdef".repeat(2) as BackupId;
const fails = (code: ErrorCode, text: RegExp) => (error: unknown) => hasCode(error, code) && text.test(error.message);

async function restore(path: string, rows: readonly Write[], changes: Partial<RestoreOptions> = {}): Promise<void> {
  await restoreDirectory({
    path,
    nodeId: n1,
    disk: systemDisk,
    logger: silentLogger,
    readApplied: (catalog) => readMeta(catalog).applied,
    incarnation: newIncarnation(),
    restored,
    replace: false,
    fill: (write) => write(rows),
    ...changes,
  });
}

function opened(path: string): Promise<DataDirectory> {
  const readApplied = (catalog: Parameters<typeof readMeta>[0]) => readMeta(catalog).applied;
  return openDataDirectory({ path, nodeId: n1, disk: systemDisk, logger: silentLogger, readApplied });
}

/** Creates a directory for n1 that belongs to a cluster and contains one blob. */
async function inUse(t: TestContext, founding: Founding = foundingOf("n1", "n2", "n3")): Promise<string> {
  const path = join(temporaryFolder(t), "n1");
  await (await openNodeDirectory(path, founding, n1)).close();
  mkdirSync(join(path, "blobs", "aa"), { recursive: true });
  writeFileSync(join(path, "blobs", "aa", "blob"), "bytes");
  return path;
}

const namesOf = (path: string) => readdirSync(path).sort();

describe("a restored directory", () => {
  test("has a new incarnation, the backup's catalog and no log, and can bootstrap a new cluster", async (t) => {
    const path = await inUse(t);
    const before = await opened(path);
    const { identity, boots } = before;
    await before.close();
    const { catalog } = catalogWith(20);
    await restore(path, await rowsOf(catalog), { replace: true });
    assert.deepEqual(namesOf(path), ["blobs", "catalog-2", "hard-state", "lock"]);
    assert.deepEqual(readdirSync(join(path, "blobs", "aa")), ["blob"]);

    const directory = await opened(path);
    assert.equal(directory.identity?.clusterId, undefined);
    assert.notEqual(directory.identity?.incarnation, identity?.incarnation);
    // Existing blobs have sequence numbers from earlier boots. Garbage collection reaches them only with higher ones.
    assert.deepEqual([directory.restored, directory.boots], [restored, boots + 1]);
    const founding = foundingOf("n1", "n2");
    await directory.bootstrapFromBackup(founding, (backup) => restoredWrites(backup, founding));
    const stores = await directory.open();
    assert.ok(stores.catalog);
    assert.equal(directory.identity?.clusterId, founding.clusterId);
    assert.deepEqual(
      [stores.log.recovered.base.index, stores.log.recovered.lastIndex, stores.log.recovered.lostAcks],
      [21, 21, false],
    );
    assert.equal(readMeta(stores.catalog).clusterId, founding.clusterId);
    await directory.markReplicasCompared();
    await directory.close();
    const again = await opened(path);
    assert.deepEqual([again.restored, again.boots], [undefined, boots + 2]);
    await again.close();
  });

  test("needs no --replace if the directory is blank, has lost its metadata, or was restored before", async (t) => {
    const rows = await rowsOf(catalogWith(1).catalog);
    const path = join(temporaryFolder(t), "deep", "n1");
    await restore(path, rows);
    await restore(path, rows);
    assert.deepEqual(namesOf(path), ["catalog-2", "hard-state", "lock"]);
    const emptied = await inUse(t);
    for (const name of namesOf(emptied).filter((each) => each !== "blobs"))
      rmSync(join(emptied, name), { recursive: true });
    await restore(emptied, rows);
    assert.deepEqual(namesOf(emptied), ["blobs", "catalog-1", "hard-state", "lock"]);
  });

  test("requires --replace if existing metadata would be lost", async (t) => {
    const rows = await rowsOf(catalogWith(1).catalog);
    const path = await inUse(t);
    await assert.rejects(restore(path, rows), fails("data-directory-foreign", /metadata of cluster .*--replace/));
    rmSync(join(path, "hard-state"));
    await assert.rejects(restore(path, rows), fails("data-directory-foreign", /metadata of a node.*--replace/));
    await restore(path, rows, { replace: true });
    const broken = await inUse(t);
    for (const offset of [100, 4196]) damage(join(broken, "hard-state"), offset);
    await assert.rejects(restore(broken, rows), fails("data-directory-foreign", /--replace/));
    await restore(broken, rows, { replace: true });
  });

  test("never replaces another node's directory, another program's directory, or one that is in use", async (t) => {
    const rows = await rowsOf(catalogWith(1).catalog);
    const path = await inUse(t);
    const options = { replace: true };
    await assert.rejects(
      restore(path, rows, { ...options, nodeId: n2 }),
      fails("data-directory-foreign", /belongs to node n1/),
    );
    const running = await opened(path);
    await assert.rejects(restore(path, rows, options), (error) => hasCode(error, "data-directory-in-use"));
    await running.close();
    writeFileSync(join(path, "thesis.txt"), "mine");
    await assert.rejects(restore(path, rows, options), fails("data-directory-foreign", /thesis\.txt/));
  });

  test("is left unchanged if the backup turns out to be damaged midway", async (t) => {
    const path = await inUse(t);
    const names = namesOf(path);
    const fill: RestoreOptions["fill"] = async (write) => {
      await write(await rowsOf(catalogWith(1).catalog));
      throw new DepositoError("backup-damaged", "a checksum is wrong");
    };
    await assert.rejects(restore(path, [], { replace: true, fill }), (error) => hasCode(error, "backup-damaged"));
    assert.deepEqual(namesOf(path), names);
    const directory = await opened(path);
    assert.ok((await directory.open()).catalog);
    await directory.close();
  });

  test("is not activated if its catalog lacks the mandatory rows", async (t) => {
    const path = await inUse(t);
    await assert.rejects(restore(path, [], { replace: true }), fails("storage-failed", /cannot be read back/));
    const directory = await opened(path);
    assert.notEqual(directory.identity?.clusterId, undefined);
    await directory.close();
  });

  test("is blank again after a failed restore, and the restore can be retried", async (t) => {
    const path = join(temporaryFolder(t), "n1");
    const disk = spyDisk();
    disk.before = ({ operation }) => {
      if (operation === "open-level") throw new Error("IO error: No space left on device");
    };
    const rows = await rowsOf(catalogWith(1).catalog);
    await assert.rejects(restore(path, rows, { disk }), fails("storage-failed", /No space left/));
    assert.deepEqual(namesOf(path), ["lock"]);
    await restore(path, rows);
  });

  test("fails to bootstrap with a clear error if its catalog is damaged", async (t) => {
    const path = join(temporaryFolder(t), "n1");
    await restore(path, await rowsOf(catalogWith(1).catalog));
    writeFileSync(join(levelDbFolder(path, "catalog"), "CURRENT"), "");
    const directory = await opened(path);
    const found = directory.bootstrapFromBackup(foundingOf("n1"), () => []);
    await assert.rejects(found, fails("backup-damaged", /restore the backup again/));
    await directory.close();
  });

  test("discards its catalog if it joins an existing cluster, and still has to reconcile its replicas", async (t) => {
    const path = join(temporaryFolder(t), "n1");
    await restore(path, await rowsOf(catalogWith(1).catalog));
    const directory = await opened(path);
    await directory.join(foundingOf("n1").clusterId);
    assert.equal((await directory.open()).catalog, undefined);
    assert.equal(directory.restored, restored);
    await directory.close();
  });
});

describe("the first catalog of a cluster bootstrapped from a backup", () => {
  test("keeps the applied position and totals, but has its own members in a new membership epoch", () => {
    const { catalog, meta } = catalogWith(3);
    const founding = foundingOf("n1", "n4");
    catalog.write(restoredWrites(catalog, founding));
    const after = readMeta(catalog);
    assert.deepEqual(after.applied, meta.applied);
    assert.deepEqual(after.totals, meta.totals);
    assert.equal(after.clusterId, founding.clusterId);
    assert.deepEqual(after.configuration, { voters: ["n1", "n4"], outgoing: [], learners: [], learnersNext: [] });
    assert.deepEqual(
      readMembers(catalog).map(({ id, state, membershipEpoch, collectionFence }) => [
        id,
        state,
        membershipEpoch,
        collectionFence,
      ]),
      [
        ["n1", "member", 4, writeSequence(0)],
        ["n2", "lost", 1, writeSequence(0)],
        ["n3", "lost", 1, writeSequence(0)],
        ["n4", "member", 4, writeSequence(0)],
      ],
    );
  });

  test("has a digest that matches its rows, even if it is written twice", async () => {
    const { catalog } = catalogWith(3);
    const founding = foundingOf("n1", "n4");
    for (const time of ["once", "twice"]) {
      catalog.write(restoredWrites(catalog, founding));
      const digest = new DigestAccumulator();
      for (const { key, value } of await rowsOf(catalog)) digest.add(key, value);
      assert.equal(digestHex(readMeta(catalog).digest), digestHex(digest.value), time);
    }
  });
});
