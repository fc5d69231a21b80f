/**
 * Pins a whole remote, which release 0.9.0 filled by `support/backup-story.ts`. This build must restore the same rows
 * from it. Ids and nonces are random, so the backups that this build makes are compared by their form and their files.
 */

import assert from "node:assert/strict";
import { test } from "node:test";
import { choosePoint } from "../../client/base/choose-point.ts";
import { type BackupRow, openBackup } from "../../node/backup/read.ts";
import { fieldsOf } from "../../node/base/json.ts";
import { isFileKey } from "../../node/catalog/tables/keys.ts";
import { fileOfRow } from "../../node/catalog/tables/read-rows.ts";
import { backupObjectReader } from "../../node/remote/backups/backup-object.ts";
import { planRestore, type RestoreRequest } from "../../node/remote/backups/plan-restore.ts";
import { decodeKeyring, type Keyring, newestKey } from "../../node/remote/format/keyring.ts";
import { readSealed } from "../../node/remote/format/sealed-blob.ts";
import { bytesOf } from "../remote/support/bytes.ts";
import { MemoryRemote } from "../remote/support/memory-remote.ts";
import { backupForms, makeBackups } from "./support/backup-story.ts";
import { Pins } from "./support/pins.ts";

const pins = new Pins("backups");
const { signal } = new AbortController();

interface Remote {
  readonly store: MemoryRemote;
  readonly keys: Keyring;
}

function releasedRemote(): Remote {
  const store = new MemoryRemote();
  for (const key of pins.released("objects").split(" "))
    store.objects.set(key, Buffer.from(pins.released(key), "base64"));
  return { store, keys: decodeKeyring(pins.released("keys")) };
}

function plan({ store, keys }: Remote, changes: Partial<RestoreRequest>) {
  return planRestore({
    store,
    recoveryKey: newestKey(keys),
    address: { url: "http://store.test", bucket: "moved", prefix: "", region: "us-east-1" },
    credentials: { accessKeyId: "new", secretAccessKey: "new" },
    sealingKeys: { clients: [Buffer.alloc(32, 1)], remotes: [Buffer.alloc(32, 2)] },
    backupId: undefined,
    ownership: "take",
    nowMs: 0,
    choosePoint,
    onDamaged: (_, error) => assert.fail(error),
    signal,
    ...changes,
  });
}

/** The text of each file that a restore brings back, and what the restore reports. */
async function restored(remote: Remote, backupId: string): Promise<string> {
  const { read, isPartial, lost } = await plan(remote, { backupId });
  const rows: BackupRow[] = [];
  await read(async (page) => void rows.push(...page));
  const files: Record<string, string | null> = {};
  for (const { name, blob, remote: replica } of rows.filter(({ key }) => isFileKey(key)).map(fileOfRow)) {
    const bytes =
      replica?.location &&
      readSealed(remote.store, newestKey(remote.keys).key, replica.location, blob, undefined, signal);
    files[name] = bytes === undefined ? null : (await bytesOf(bytes)).toString();
  }
  return JSON.stringify({ files, isPartial, lost: lost.examples.map(({ name }) => name) });
}

/** The names in the cover, its summary, the number of runs, and the prefix and table of each row in the backup's object. */
async function formOf(remote: Remote, id: string): Promise<string> {
  await using reader = backupObjectReader({ ...remote, id }, signal);
  const length = Buffer.from(await reader.take(4)).readUInt32BE();
  const cover = fieldsOf(JSON.parse(Buffer.from(await reader.take(length)).toString()));
  const rows = (await Array.fromAsync((await openBackup(reader)).pages)).flat();
  return JSON.stringify({
    names: Object.keys(cover).sort(),
    summary: cover["summary"],
    runs: (cover["runs"] as readonly unknown[]).length,
    rows: rows.map(({ key }) => Buffer.from(key.subarray(0, 2)).toString("hex")),
  });
}

for (const form of backupForms)
  test(`Pins: a restore from a released backup (${form})`, async () => {
    const [remote, backupId] = [releasedRemote(), pins.released(`${form}: id`)];

    pins.text(`${form}: form`, await formOf(remote, backupId));
    pins.text(`${form}: files`, await restored(remote, backupId));
    // Every founding node must arrive at the same rows, whichever release it runs.
    const ways: readonly Partial<RestoreRequest>[] = [
      {},
      { ownership: "leave" },
      { isOnDemand: true, isOnOwnMachine: true },
    ];
    const plans = await Promise.all(ways.map((way) => plan(remote, { ...way, backupId })));
    pins.text(`${form}: digests`, plans.map(({ header }) => header.digest).join(" "));
  });

test("Pins: a restore takes the newest released point, and not the partial backup after it", async () => {
  assert.equal((await plan(releasedRemote(), {})).id, pins.released("late upload: id"));
});

test("Pins: at level 9, this build's backups have the form and the files of the release's", async (t) => {
  const { ids, ...remote } = await makeBackups(t);
  for (const form of backupForms) {
    pins.text(`${form}: form`, await formOf(remote, ids[form]));
    pins.text(`${form}: files`, await restored(remote, ids[form]));
  }
});
