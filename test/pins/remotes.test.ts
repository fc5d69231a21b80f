/** Pins backups, and the objects on a remote. `remote/format/` has the vectors of their encryption. */
import assert from "node:assert/strict";
import { Readable } from "node:stream";
import { test } from "node:test";
import { backupId } from "../../node/backup/format.ts";
import { readBackup } from "../../node/backup/read.ts";
import { writeBackup } from "../../node/backup/write.ts";
import type { RemoteId } from "../../node/catalog/model/remote-types.ts";
import { backupContentsKey } from "../../node/catalog/tables/remote-keys.ts";
import {
  type BackupCover,
  readBackupObject,
  writeBackupObject,
} from "../../node/maintenance/remote-backup/backup-object.ts";
import { keyCheckOf, newestKey, newKeyring } from "../../node/remote/format/keyring.ts";
import { backupsPrefix, dataKey, ownerKey, reservePrefix } from "../../node/remote/layout.ts";
import { advanceMark, objectToCopy, readMarks } from "../../node/remote/marks.ts";
import { claimOwner, type Owner, readOwner } from "../../node/remote/owner.ts";
import { deposit, founding, nodes, TestCatalog } from "../catalog/support/fixture.ts";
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
  const self: Owner = { clusterId, keys, excludesOldReleases: true };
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
