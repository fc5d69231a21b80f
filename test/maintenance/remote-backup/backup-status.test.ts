/** Says whether the files are backed up, then reads the backup as a restore does, and compares. */

import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { choosePoint } from "../../../client/base/choose-point.ts";
import { asExpectedError } from "../../../node/base/errors.ts";
import { systemRandom } from "../../../node/base/random-source.ts";
import { encodeFields } from "../../../node/catalog/codec/fields.ts";
import { maxProposalBytes } from "../../../node/catalog/model/limits.ts";
import { hiddenName, isHidden, parseFileName } from "../../../node/catalog/model/names.ts";
import type { FileRecord } from "../../../node/catalog/model/types.ts";
import { backupContentsField } from "../../../node/catalog/remotes/backup-contents.ts";
import { readRemotes, readRemoteTotals } from "../../../node/catalog/remotes/read-remotes.ts";
import { fileKey, isFileKey } from "../../../node/catalog/tables/keys.ts";
import { fileOfRow } from "../../../node/catalog/tables/read-rows.ts";
import { encodeFile } from "../../../node/catalog/tables/row-codec.ts";
import { ContentsCounter } from "../../../node/maintenance/remote-backup/count-contents.ts";
import { planRestore } from "../../../node/remote/backups/plan-restore.ts";
import { newestKey } from "../../../node/remote/format/keyring.ts";
import { MemoryRemote } from "../../remote/support/memory-remote.ts";
import { createTestRemotes } from "../../remote/support/test-remotes.ts";
import { collect } from "../../support/in-process-cluster.ts";
import { emptying, offsite, signal, startWithRemote } from "../remote/support/remote-cluster.ts";
import { newSealingKeys } from "./support.ts";

const noneMissing = { excluded: 0, waiting: 0, unavailable: 0, versions: 0 };

async function start(t: TestContext, options: Parameters<typeof startWithRemote>[1] = {}) {
  const site = await startWithRemote(t, options);
  const { cluster, service, store, replication } = site;
  /** Sets what the leader gossips about every remote. */
  const report = (fields: { readonly failure?: string; readonly backupCurrentAt?: number } = {}) => {
    const remotes = readRemotes(replication.catalog).map(({ id }) => ({ id, ...fields }));
    cluster.statusOverrides.set(cluster.node(0).id, { remotes });
  };
  report();
  /** The current files whose bytes the remote alone gives back. */
  const restore = async (): Promise<readonly string[]> => {
    const remote = await createTestRemotes({ connect: async () => store }).open(site.record() ?? assert.fail());
    const key = newestKey(remote.keys);
    const plan = await planRestore({
      store,
      address: { ...offsite, region: "us-east-1" },
      credentials: offsite.credentials,
      sealingKeys: newSealingKeys,
      recoveryKey: key,
      backupId: undefined,
      ownership: "leave",
      nowMs: 0,
      choosePoint,
      onDamaged: () => undefined,
      signal,
    });
    const files: FileRecord[] = [];
    await plan.read(async (rows) => void files.push(...rows.filter((row) => isFileKey(row.key)).map(fileOfRow)));
    const names: string[] = [];
    for (const { name, blob, remote: replica } of files)
      if (replica?.location !== undefined && !isHidden(name))
        await collect(remote.readBlob(replica.location, key.number, blob, undefined, signal)).then(
          () => names.push(name),
          asExpectedError,
        );
    return names;
  };
  const backUp = () => service.remotes.backUp(offsite.name, signal);
  return {
    ...site,
    report,
    restore,
    backUp,
    said: (bucket?: string) => service.backupStatus(bucket === undefined ? undefined : cluster.grant, bucket),
    save: async (...names: readonly string[]) => {
      for (const name of names) await site.put(name, 10);
      await site.untilUploaded();
      return await backUp();
    },
  };
}

test("Backup status: an uploaded file counts only once a metadata backup lists it", async (t) => {
  const { said, put, untilUploaded, backUp, restore } = await start(t);
  assert.partialDeepStrictEqual(said(), { state: "none", reason: "pending" });
  await backUp();
  assert.equal(said()?.state, "empty");
  await put("far/a", 10);
  await untilUploaded();
  assert.deepEqual([said()?.state, said("far/")?.state, await restore()], ["none", "none", []]);

  const { at } = await backUp();

  assert.partialDeepStrictEqual(said(), { state: "complete", until: at, files: 1, missing: noneMissing });
  assert.deepEqual([said("far/"), await restore()], [said(), ["far/a"]]);
});

test("Backup status: files without a remote are missing, but parts and folder markers are not", async (t) => {
  const { cluster, service, said, put, remove, save, restore } = await start(t);
  await put("near/folder/", 0);
  await cluster.deposit(0, "part", Buffer.from("bytes"), { name: hiddenName("s3/parts/upload/00001") });
  await service.rules.set(cluster.grant, "near/", { restorableMs: 86_400_000 });

  await save("far/a", "near/b");

  assert.partialDeepStrictEqual(said(), { state: "partial", files: 1, missing: { ...noneMissing, excluded: 1 } });
  assert.deepEqual([said("far/")?.state, said("near/")?.state, await restore()], ["complete", "none", ["far/a"]]);
  await remove("near/b");
  await save();
  assert.partialDeepStrictEqual(said(), { state: "complete", missing: { ...noneMissing, versions: 1 } });
  assert.equal(said("near/")?.state, "empty");
});

test("Backup status: a store with only empty folders has nothing to back up, but an empty file counts", async (t) => {
  const { cluster, service, said, put, save } = await start(t);
  const states = () => [said()?.state, service.backupStatus(cluster.grant)?.state, said("near/")?.state];
  await put("near/", 0);
  await save();
  assert.deepEqual(states(), ["empty", "empty", "empty"]);

  await put("near/a", 0);
  await save();
  assert.deepEqual(states(), ["none", "none", "none"]);
});

test("Backup status: an encrypted file needs the key, and does not count while that key is lost", async (t) => {
  const { cluster, service, replication, said, save } = await start(t);
  const keyOf = (id: string, digit: string) => ({
    id,
    wraps: [{ name: "key", fingerprint: digit.repeat(16), sealed: Buffer.alloc(1) }],
  });
  const setKeys = async (revision: number, ...keys: readonly ReturnType<typeof keyOf>[]) => {
    assert.equal((await replication.propose({ type: "set-cluster-keys", revision, keys })).type, "done");
    await save();
  };
  const [first, second] = [service.clusterKeys.current().id, "f".repeat(16)];
  await save("far/plain");
  assert.equal(said()?.needsEncryptionKey, undefined);
  await setKeys(1, keyOf(first, "1"));
  await service.rules.set(cluster.grant, "far/", { encryption: "s3" });
  await save("far/secret");

  await setKeys(2, keyOf(first, "1"), keyOf(second, "2"));
  assert.partialDeepStrictEqual(said(), { state: "partial", files: 1, missing: { unavailable: 1 } });

  await setKeys(3, keyOf(first, "2"), keyOf(second, "2"));
  assert.partialDeepStrictEqual(said(), { state: "complete", files: 2, needsEncryptionKey: true });
});

test("Backup status: a backup with a file in flight leaves the claim and the restore with the last point", async (t) => {
  const { cluster, said, lead, put, save, backUp, restore } = await start(t);
  const { at } = await save("far/a", "far/b");
  lead(undefined);
  await cluster.pass(100);
  await put("far/b", 20);

  await backUp();

  assert.partialDeepStrictEqual(said(), { state: "complete", until: at, files: 2, missing: { waiting: 1 } });
  assert.deepEqual(await restore(), ["far/a", "far/b"]);
});

test("Backup status: an idle store is backed up until the leader last found it unchanged", async (t) => {
  const { said, save, report } = await start(t);
  const { at } = await save("far/a");

  report({ backupCurrentAt: at + 1000 });

  assert.partialDeepStrictEqual(said(), { state: "complete", until: at + 1000 });
});

test("Backup status: a lost object ends the claim until a backup follows its repair, which comes early", async (t) => {
  const backupEveryMs = 150_000;
  const { cluster, service, store, said, save, untilUploaded, restore } = await start(t, {
    settings: { backupEveryMs },
  });
  await cluster.until(() => said()?.state === "empty", "the first backup is written");
  const { at } = await save("far/a");
  store.objects.delete(`data/${(await cluster.record(0, "far/a")).remote?.location?.objectId}`);

  await cluster.advanceUntilSettled(service.remotes.verify(offsite.name, undefined, signal));
  await untilUploaded();

  assert.deepEqual([said("far/")?.state, said("far/")?.reason, await restore()], ["none", "damaged", []]);
  await cluster.until(() => said()?.state === "complete", "the next backup is written");
  assert.deepEqual(await restore(), ["far/a"]);
  assert.ok(cluster.clock.wallMs() - at < backupEveryMs);
});

test("Backup status: a damaged or lost metadata backup ends the claim", async (t) => {
  const { service, store, record, said, save, restore } = await start(t);
  await save();
  for (const spoil of [
    (key: string) => store.objects.get(key)?.fill(0, 100, 120),
    (key: string) => store.objects.delete(key),
  ]) {
    await save("far/a");
    assert.equal(said()?.state, "complete");
    spoil(`backups/${record()?.backups.at(-1)?.id}`);

    await service.remotes.verify(offsite.name, undefined, signal);

    assert.deepEqual([said()?.state, said()?.reason, await restore()], ["none", "damaged", []]);
  }
});

test("Backup status: a new address ends the claim until a backup is written there", async (t) => {
  const [first, copy] = [new MemoryRemote(), new MemoryRemote()];
  const { cluster, service, said, save } = await start(t, {
    store: first,
    remoteStore: ({ bucket }) => (bucket === "copy" ? copy : first),
    settings: { backupEveryMs: 30_000 },
  });
  await cluster.until(() => said()?.state === "empty", "the first backup is written");
  await save("far/a");
  await service.remotes.set(offsite.name, { credentials: offsite.credentials });
  assert.equal(said()?.state, "complete");
  for (const [key, object] of first.objects) if (!key.startsWith("data/")) copy.objects.set(key, object);
  const address = { url: offsite.url, bucket: "copy", prefix: "" };

  await service.remotes.set(offsite.name, { address, acceptLoss: true });

  assert.partialDeepStrictEqual(said(), { state: "none", reason: "pending" });
  await cluster.until(() => said()?.state === "complete", "the next backup is written");
  assert.ok(copy.objects.keys().some((key) => key.startsWith("data/")));
});

test("Backup status: a foreign, refusing, draining or removed remote does not count, and a silent one warns", async (t) => {
  const { cluster, service, replication, record, said, save, report } = await start(t);
  await save("far/a");
  for (const [reason, state] of Object.entries({ foreign: "none", refused: "none", unreachable: "complete" })) {
    report({ failure: `remote-${reason}` });
    assert.partialDeepStrictEqual(said(), { state, reason });
  }
  report();
  await service.remotes.remove(offsite.name, emptying);
  assert.partialDeepStrictEqual(said(), { state: "none", reason: "draining" });
  // An in-process cluster does not run the leader's rule scan.
  await replication.propose({ type: "assign-remote", blobIds: [(await cluster.record(0, "far/a")).blob.blobId] });
  await cluster.until(() => record() === undefined, "the remote is removed");
  assert.partialDeepStrictEqual(said(), { state: "none", reason: "no-remote" });
});

test("Backup status: the files on a second remote count only while that one does", async (t) => {
  const { cluster, service, replication, said, put, save, report } = await start(t);
  const { id } = (
    await service.remotes.add({ ...offsite, name: "second", bucket: "other", settings: { backupEveryMs: 0 } })
  ).record;
  report();
  await service.rules.set(cluster.grant, "other/", { remote: id });
  await put("other/b", 10);
  await cluster.until(() => readRemoteTotals(replication.catalog, id).presentFiles === 1, "it is uploaded");
  await save("far/a");
  assert.partialDeepStrictEqual(said(), { state: "complete", files: 2 });

  await service.remotes.remove("second");

  assert.partialDeepStrictEqual(said(), { state: "partial", files: 1, missing: { unavailable: 1 } });
  assert.deepEqual([said("far/")?.state, said("other/")?.state], ["complete", "none"]);
});

test("Backup status: with any number of buckets, the counts fit in a command and the store's are whole", async (t) => {
  const file = await (await start(t)).put("far/a", 10);
  const counter = new ContentsCounter(1, new Set());
  const names = Array.from({ length: 10_000 }, (_, at) => parseFileName(`${String(at).padStart(63, "0")}/a`));

  counter.add(names.map((name) => ({ key: fileKey(file.clientId, name), value: encodeFile({ ...file, name }) })));

  const contents = counter.contents({ id: systemRandom.uuid(), at: 0 });
  assert.deepEqual([contents.isTruncated, contents.scopes[0]?.waiting], [true, names.length]);
  assert.ok(encodeFields([backupContentsField.write(contents)]).length < maxProposalBytes);
});
