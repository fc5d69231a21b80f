/** Pins backups, and the objects on a remote. `remote/format/` has the vectors of their encryption. */
import assert from "node:assert/strict";
import { Readable } from "node:stream";
import { test } from "node:test";
import { backupId } from "../../node/backup/format.ts";
import { readBackup } from "../../node/backup/read.ts";
import { writeBackup } from "../../node/backup/write.ts";
import { formatSpace, parseSpace, spaceHeader } from "../../node/base/space-header.ts";
import type { RemoteId } from "../../node/catalog/model/remote-types.ts";
import { readRemote } from "../../node/catalog/remotes/read-remotes.ts";
import { allRowsRange } from "../../node/catalog/tables/keys.ts";
import { backupContentsKey } from "../../node/catalog/tables/remote-keys.ts";
import { fingerprintOf } from "../../node/maintenance/remote-backup/fingerprint.ts";
import { type BackupCover, readBackupObject, writeBackupObject } from "../../node/remote/backups/backup-object.ts";
import { copiesOf, type Run, RunReader } from "../../node/remote/backups/runs.ts";
import { keyCheckOf, newestKey, newKeyring } from "../../node/remote/format/keyring.ts";
import { readKeyChain, writeKeyChain } from "../../node/remote/key-chain.ts";
import {
  backupsPrefix,
  dataKey,
  keyChainKey,
  newestPointKey,
  ownerKey,
  reservePrefix,
} from "../../node/remote/layout.ts";
import { advanceMark, objectToCopy, readMarks } from "../../node/remote/marks.ts";
import { decodeNewestPoint, encodeNewestPoint } from "../../node/remote/newest-point.ts";
import { claimOwner, type Owner, readOwner } from "../../node/remote/owner.ts";
import { markerOf, noFolderKey } from "../../node/storage/system/folder-marker.ts";
import { deposit, founding, id, nodes, TestCatalog } from "../catalog/support/fixture.ts";
import { withRemote } from "../catalog/support/remote-fixture.ts";
import { bytesOf } from "../remote/support/bytes.ts";
import { MemoryRemote } from "../remote/support/memory-remote.ts";
import { MemoryMarkLog } from "../remote/support/ownership.ts";
import { MapCatalog } from "../support/map-catalog.ts";
import { fixedRandom } from "./support/fixed-crypto.ts";
import { Pins } from "./support/pins.ts";
import { clusterId } from "./support/values.ts";

const pins = new Pins("remotes");
const { signal } = new AbortController();
const keys = newKeyring(fixedRandom);

test("Pins: a backup file and its id", async () => {
  const catalog = new TestCatalog({ ...founding(nodes(1)), level: 6 });
  catalog.deposited(deposit("abc", 1, nodes(1)));
  const view = new MapCatalog();
  view.write([...catalog.rows.values()]);
  const stored = pins.bytes("backup file", await bytesOf(writeBackup(view, new Date(0))));

  const header = await readBackup(Readable.from([stored]), async () => undefined);
  assert.deepEqual([header.clusterId, header.changes, header.totals], [clusterId, 2, { files: 1, bytes: 3 }]);
  pins.text("backup id", backupId(header));
});

test("Pins: the cover of a backup on a remote", async () => {
  const store = new MemoryRemote();
  const object = { store, keys, id: "id" };
  const cover: BackupCover = {
    clusterId,
    remoteId: 9,
    index: 20,
    at: 1000,
    mark: 3,
    drainedRemotes: [8],
    sealingKeys: { clients: ["YQ=="], remotes: ["Yg=="] },
    encryptedRemoteKeys: ["Yw=="],
  };
  await writeBackupObject(object, { cover, file: Readable.from([]) }, fixedRandom, signal);

  pins.bytes("backup object", await bytesOf(store.get(`${backupsPrefix}id`, undefined, signal)));
  assert.deepEqual(await readBackupObject(object, signal, async (read) => read), cover);
});

test("Pins: a remote's owner, in the form of level 6", async () => {
  const store = new MemoryRemote();
  const self: Owner = { clusterId, keys };
  await claimOwner(store, { self, found: undefined }, fixedRandom, signal);

  pins.bytes("owner object", await bytesOf(store.get(ownerKey, undefined, signal)));
  pins.text("key check", keyCheckOf(keys));
  assert.deepEqual(await readOwner(store, newestKey(keys), signal), self);
});

test("Pins: the names of a remote's objects", async () => {
  const context = { store: new MemoryRemote(), log: new MemoryMarkLog(), clusterId, random: fixedRandom, signal };
  await advanceMark(context, await readMarks(context), false, () => false);
  const copy = { ...context, log: new MemoryMarkLog() };
  await objectToCopy(copy, await readMarks(copy));

  const names = [ownerKey, dataKey("id"), backupsPrefix, reservePrefix, ...context.store.objects.keys()];
  pins.text("object names", names.join(" "));
});

test("Pins: the key of a backup's counted contents", () => {
  pins.bytes("key of contents", backupContentsKey(9 as RemoteId));
});

test("Pins: the cover of a recovery point", async () => {
  const store = new MemoryRemote();
  const object = { store, keys, id: "id" };
  const cover: BackupCover = {
    clusterId,
    remoteId: 9,
    index: 20,
    at: 1000,
    sealingKeys: { clients: [], remotes: [] },
    runs: [{ id: id(2), sizeBytes: 3, index: { offset: 1, length: 2 } }],
    summary: { isPoint: true, hasGaps: true, files: 4, missingFiles: 5, keyNames: ["a-key"], keyFingerprints: ["ab"] },
    remoteIds: [8, 9],
  };
  await writeBackupObject(object, { cover, file: Readable.from([]) }, fixedRandom, signal);

  pins.bytes("object of a point", await bytesOf(store.get(`${backupsPrefix}id`, undefined, signal)));
  assert.deepEqual(await readBackupObject(object, signal, async (read) => read), cover);
});

// It is only read, because deflated bytes depend on the version of zlib.
test("Pins: a run of several pages, from each of its copies", async () => {
  const rows = Array.from({ length: 6 }, (_, at) => ({ key: Buffer.of(1, at), value: Buffer.alloc(70_000, at) }));
  const run: Run = JSON.parse(pins.released("entry of a run"));
  for (const copy of pins.text("copies of a run", copiesOf(run.id).join(" ")).split(" ")) {
    const store = new MemoryRemote();
    store.objects.set(dataKey(copy), Buffer.from(pins.released("run"), "base64"));
    const read = async (range: typeof allRowsRange) =>
      (await Array.fromAsync(new RunReader({ store, keys }, run, signal).rowsIn(range)))
        .flat()
        .map(({ key, value }) => ({ key: Buffer.from(key), value: Buffer.from(value) }));

    assert.deepEqual(await read(allRowsRange), rows);
    assert.deepEqual(await read({ from: Buffer.of(1, 3), before: Buffer.of(1, 5) }), rows.slice(3, 5));
  }
});

test("Pins: the fingerprint of a backup", () => {
  const catalog = new TestCatalog({ ...founding(nodes(1)), level: 9 });
  const record = readRemote(catalog, withRemote(catalog)) ?? assert.fail();
  pins.text("fingerprint of a point", fingerprintOf(catalog, record));
});

test("Pins: the names of a standby's newest point and of a folder's marker", () => {
  pins.text("name of the newest point", newestPointKey);
  pins.text("marker of a folder", markerOf({ ...noFolderKey, secretAccessKey: "ab".repeat(16) }) ?? "");
});

test("Pins: a mirror's owner", async () => {
  const store = new MemoryRemote();
  const self: Owner = { clusterId, keys, mirrorId: 12 };
  await claimOwner(store, { self, found: undefined }, fixedRandom, signal);

  pins.bytes("owner of a mirror", await bytesOf(store.get(ownerKey, undefined, signal)));
  assert.deepEqual(await readOwner(store, newestKey(keys), signal), self);
});

test("Pins: the key chain after two rotations, and its name", async () => {
  const store = new MemoryRemote();
  const rotated = [1, 2, 3].map((number) => ({ number, key: Buffer.alloc(32, number) }));
  await writeKeyChain(store, rotated, fixedRandom, signal);

  pins.text("name of the key chain", keyChainKey);
  pins.bytes("key chain", await bytesOf(store.get(keyChainKey, undefined, signal)));
  assert.deepEqual(await readKeyChain(store, newestKey(rotated), signal), rotated);
});

test("Pins: a standby's newest point, whole and lacking files", () => {
  for (const lacksFiles of [false, true]) {
    const point = { at: new Date(1000), lacksFiles };
    const text = pins.text(
      lacksFiles ? "newest point that lacks files" : "newest point",
      encodeNewestPoint(point).toString(),
    );
    assert.deepEqual(decodeNewestPoint(Buffer.from(text)), point);
  }
});

test("Pins: the header with a lender's space", () => {
  const space = { freeBytes: 1, totalBytes: 2 };
  pins.text("name of the space header", spaceHeader);
  assert.deepEqual(parseSpace(pins.text("space of a lender", formatSpace(space))), space);
});
