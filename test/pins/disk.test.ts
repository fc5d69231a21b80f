/** Pins the small files of a node's data directory and of a server's directory. */
import assert from "node:assert/strict";
import { hash } from "node:crypto";
import { mkdir, mkdtemp, readFile, rm, utimes, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { type TestContext, test } from "node:test";
import { crcScheme, digestOf } from "../../node/base/hash/blob-digest.ts";
import { type BackupId, logIndex, term, type UploadId, writeSequence } from "../../node/base/ids.ts";
import { silentLogger } from "../../node/base/telemetry/logger.ts";
import type { ObjectId, RemoteId, RemoteReplica } from "../../node/catalog/model/remote-types.ts";
import { Digest } from "../../node/minio-import/digest.ts";
import type { StoredObject } from "../../node/minio-import/format/types.ts";
import { problemKinds } from "../../node/minio-import/problems.ts";
import { repairFile } from "../../node/server/directory/repair-files.ts";
import {
  findLastStart,
  findServerDirectory,
  type LastStart,
  type ServerManifest,
  serverLayout,
} from "../../node/server/directory/server-directory.ts";
import { bytesIfDamaged } from "../../node/server/directory/spare-files.ts";
import { writeLastStart, writeServerDirectory } from "../../node/server/directory/write-directory.ts";
import { SealedUpload, sealRecord } from "../../node/service/uploads/sealed-upload.ts";
import { RememberedMembers } from "../../node/startup/remembered-members.ts";
import { openBackupCoverage } from "../../node/storage/backup-coverage.ts";
import { findCopiedDirectory } from "../../node/storage/copied-directory.ts";
import { createStorageContext } from "../../node/storage/data-directory.ts";
import { layoutOf } from "../../node/storage/disk/layout.ts";
import type { StorageDisk } from "../../node/storage/disk/storage-disk.ts";
import { openErasureFile } from "../../node/storage/erasure-file.ts";
import { Incidents } from "../../node/storage/incidents.ts";
import { encodeEntry, newLogBase } from "../../node/storage/log/entry-codec.ts";
import * as hardState from "../../node/storage/log/hard-state-slot.ts";
import { readSpareLog, SpareLog } from "../../node/storage/log/spare-log.ts";
import { readMemberAddresses, writeMemberAddresses } from "../../node/storage/member-addresses-file.ts";
import { openNotifiedFile } from "../../node/storage/notified-file.ts";
import { Repairs } from "../../node/storage/repairs.ts";
import { type Counts, openSavedCounts } from "../../node/storage/saved-counts.ts";
import { openScrubProgressFile } from "../../node/storage/scrub-progress-file.ts";
import { SetAside, setAsideAtNextStart } from "../../node/storage/set-aside.ts";
import { systemDisk } from "../../node/storage/system/system-disk.ts";
import type { UploadFile } from "../../node/storage/uploads/upload-file.ts";
import type { UploadRecord } from "../../node/storage/uploads/upload-record.ts";
import * as uploadSlot from "../../node/storage/uploads/upload-slot.ts";
import { count, id, n1, n2 } from "../catalog/support/fixture.ts";
import { testKey } from "../support/test-keys.ts";
import { fixedRandom } from "./support/fixed-crypto.ts";
import { Pins } from "./support/pins.ts";
import {
  address,
  blobId,
  clusterId,
  incarnation,
  refusedDeposit,
  targetState,
  uploadInfo,
  uploadResults,
} from "./support/values.ts";

const pins = new Pins("disk");

async function newDirectory(t: TestContext) {
  const dataDir = await mkdtemp(join(tmpdir(), "deposito-pins-"));
  t.after(() => rm(dataDir, { recursive: true }));
  await mkdir(join(dataDir, "lock"));
  const pinFile = async (path: string, name = path) =>
    pins.text(name, (await readFile(join(dataDir, path), "utf8")).replaceAll(/\n */g, ""));
  return { options: { dataDir, disk: systemDisk, logger: silentLogger }, pinFile };
}

test("Pins: the hard state, with each value of `lost` and `outdated`", () => {
  const common: hardState.StoredHardState = {
    nodeId: n1,
    incarnation,
    clusterId,
    boots: 2,
    term: term(3),
    votedFor: n2,
    promised: { index: logIndex(9), chain: "ab".repeat(16), term: term(3) },
    commitIndex: logIndex(8),
    lost: "nothing",
    logGeneration: 1,
    catalogGeneration: 2,
    catalogCondemned: false,
    restored: "cd".repeat(16) as BackupId,
  };
  const reasons: readonly hardState.Outdated[] = ["clone", "older", "needed", "forked", "beside", "former"];
  const states: readonly hardState.StoredHardState[] = [
    { ...common, lost: "entries", refused: [1, 2] },
    { ...common, lost: "claim" },
    ...reasons.map((outdated) => ({ ...common, outdated })),
  ];
  for (const [at, state] of states.entries())
    assert.deepEqual(
      hardState.decodeSlot(pins.bytes(`hard state ${at}`, hardState.encodeSlot(5, state)))?.state,
      state,
    );
});

test("Pins: the record of a resumable upload, plain and sealed, with each result", () => {
  const open: UploadRecord = {
    facts: uploadInfo,
    keptBytes: 2,
    overheadBytes: 36,
    crc: 4,
    touchedAt: 1000,
    idleMs: 5,
    blobIds: [blobId],
  };
  const reread = (name: string, record: UploadRecord) => {
    const slot = Buffer.alloc(uploadSlot.slotBytes);
    pins.bytes(name, uploadSlot.encodeSlot(1, record)).copy(slot);
    return uploadSlot.decodeSlot(slot)?.record;
  };
  for (const [at, end] of uploadResults.entries())
    assert.deepEqual(reread(`upload ${at}`, { ...open, end }), { ...open, end });

  const record = reread("sealed upload", sealRecord(open, { kind: "s3", key: testKey }, fixedRandom));
  const sealed = { file: { record } as UploadFile, sealedFacts: record?.seal?.facts ?? "" };
  const upload = new SealedUpload({ uploadId: "u" as UploadId, key: testKey, random: fixedRandom, ...sealed });
  assert.deepEqual(upload.record.facts, uploadInfo);
});

test("Pins: the saved counts", async (t) => {
  const { options, pinFile } = await newDirectory(t);
  const [remoteId, location] = [9 as RemoteId, { objectId: id<ObjectId>(3), offset: 4 }];
  const remotes: readonly RemoteReplica[] = [
    { id: remoteId, state: "missing", damaged: false },
    { id: remoteId, state: "present", location },
    { id: remoteId, state: "leaving", location, damaged: true },
  ];
  const group = { replicas: count(2), cappedFrom: count(3), nodes: [n1], files: 1, bytes: 2 };
  const counts: Counts = {
    segments: { checkpoint: 1, live: [{ segment: 1, count: 2, bytes: 3, recordBytes: 4 }] },
    shards: { dd: { files: 1, bytes: 2, smallFiles: 3 } },
    placements: {
      digest: "ab",
      groups: remotes.map((remote) => ({ ...group, remote })),
      uploads: { uploads: 1, parts: 2, bytes: 3 },
    },
  };
  const saved = await openSavedCounts({ ...options, incarnation, boots: 1 });
  for (const kind of Object.keys(counts) as (keyof Counts)[]) saved.provide(kind, () => counts[kind]);
  await saved.save();

  await pinFile("lock/counts");
  assert.deepEqual((await openSavedCounts({ ...options, incarnation, boots: 2 })).previous, counts);
});

test("Pins: the scrub's progress", async (t) => {
  const { options, pinFile } = await newDirectory(t);
  const progress = { roundStartedAt: 2, cursor: blobId, previousRoundStartedAt: 1 };
  const store = await openScrubProgressFile(options);
  store.comparedUpTo = blobId;
  store.catalogCheckedInRound = 2;
  await store.save(progress);

  await pinFile("scrub");
  const { saved, comparedUpTo, catalogCheckedInRound } = await openScrubProgressFile(options);
  assert.deepEqual([saved, comparedUpTo, catalogCheckedInRound], [progress, blobId, 2]);
});

test("Pins: the members' addresses", async (t) => {
  const { options, pinFile } = await newDirectory(t);
  await writeMemberAddresses(options, [{ id: n1, peer: address }]);

  await pinFile("members");
  assert.deepEqual(await readMemberAddresses(options), [{ id: n1, peer: address }]);
});

test("Pins: the place of a data directory", async (t) => {
  const { options, pinFile } = await newDirectory(t);
  const at = (text: string): StorageDisk =>
    Object.assign(Object.create(systemDisk), { placeOf: async () => ({ inode: text, bornAt: text }) });
  await findCopiedDirectory({ ...options, disk: at("1") });

  await pinFile("lock/place");
  assert.ok(await findCopiedDirectory({ ...options, disk: at("2") }));
});

test("Pins: the blobs that a restore has set aside", async (t) => {
  const { options, pinFile } = await newDirectory(t);
  const blobs = { separateEarlierBlobs: async () => writeSequence(6), headerOf: () => assert.fail() };
  const open = (isRestored: boolean) => SetAside.open({ ...options, incarnation, isRestored, nowMs: 1000, blobs });
  await (await open(true)).setTally({ blobs: 1, bytes: 2 });

  await pinFile("set-aside");
  const { upTo, tally } = await open(false);
  assert.deepEqual([upTo, tally], [6, { blobs: 1, bytes: 2 }]);
});

test("Pins: a server's manifest and its last start", async (t) => {
  const { options, pinFile } = await newDirectory(t);
  const layout = serverLayout(options.dataDir);
  const manifest: ServerManifest = {
    cluster: "test",
    nodeId: "n1",
    machine: "m1",
    zone: "a",
    restoredAs: { machine: "m2", zone: "b" },
    mayFound: false,
    isSeparate: true,
    foundedAtMs: 1000,
    formerMember: { cluster: "other", node: "n2", hasMajority: true },
    refusedInvitation: "ab",
    removedNodeId: "n3",
    advertise: "node.test",
    peerPort: 4101,
    needsRootKey: true,
    joined: [{ id: "n2", peer: address }],
    joinedClusterId: clusterId,
    inherited: {},
    lent: { quotaBytes: 9, url: "http://node.test/b" },
    minioImport: { digest: "ab", copiedWithout: ["tiered"], isFinished: true, stamp: "1 2" },
    disks: [{ nodeId: "n4", path: "/disk", peerPort: 4102 }],
  };
  const lastStart: LastStart = {
    api: address,
    s3: address,
    peer: address,
    ownHost: "node.test",
    formerPeer: address,
    certificate: "/new.pem",
    lostTls: { certificate: "/old.pem", atMs: 1000 },
  };
  await mkdir(layout.state);
  await writeServerDirectory({ layout, manifest, secrets: {} });
  await writeLastStart(layout, lastStart);

  await pinFile(".deposito/server.json");
  await pinFile(".deposito/last-start.json");
  assert.deepEqual([findServerDirectory(layout.root)?.manifest, findLastStart(layout)], [manifest, lastStart]);
});

test("Pins: the digest and the kinds of problems that a manifest keeps of an import", () => {
  const digest = new Digest();
  const version = { id: "v", isMarker: false, modifiedAtMs: 1, sizeBytes: 2, headers: { etag: "t" }, internal: {} };
  digest.add({ bucket: "b", key: "c", versions: [version] } as unknown as StoredObject);
  pins.text("import digest", digest.toString());
  pins.words("import problems", Object.keys(problemKinds));
});

test("Pins: saved counts by key and by each kind of file", async (t) => {
  const { options, pinFile } = await newDirectory(t);
  const group = { replicas: count(2), nodes: [n1], keyId: "ab", files: 1, bytes: 2 };
  const groups = (["current", "noncurrent", "upload"] as const).map((kind) => ({ ...group, kind }));
  const placements: Counts["placements"] = { digest: "ab", groups };
  const saved = await openSavedCounts({ ...options, incarnation, boots: 1 });
  saved.provide("placements", () => placements);
  await saved.save();

  await pinFile("lock/counts", "counts by key and kind");
  assert.deepEqual((await openSavedCounts({ ...options, incarnation, boots: 2 })).previous, { placements });
});

test("Pins: how far a node has erased, and what the last backup covers", async (t) => {
  const { options, pinFile } = await newDirectory(t);
  const own = { ...options, incarnation };
  const [erased, covered] = [
    { files: 1, keys: 2 },
    { rewrittenAt: 3, backedUpAt: 4 },
  ];
  await (await openErasureFile(own)).save(erased);
  const coverage = await openBackupCoverage(own);
  coverage.raise(covered);
  await coverage.saved();

  await pinFile("lock/erased");
  await pinFile("lock/coverage");
  assert.deepEqual((await openErasureFile(own)).erased, erased);
  assert.deepEqual((await openBackupCoverage(own)).current(), covered);
});

test("Pins: a blob's digest that is a CRC", () => {
  pins.text("CRC digest", digestOf(Buffer.from("abc"), crcScheme(blobId)));
});

test("Pins: saved counts with folder markers and a copy on the backup", async (t) => {
  const { options, pinFile } = await newDirectory(t);
  const remote: RemoteReplica = { id: 9 as RemoteId, isBackup: true, state: "missing", damaged: false };
  const groups = [{ replicas: count(2), nodes: [n1], files: 1, bytes: 2, remote }];
  const placements: Counts["placements"] = { digest: "ab", groups, folderMarkers: 3 };
  const saved = await openSavedCounts({ ...options, incarnation, boots: 1 });
  saved.provide("placements", () => placements);
  await saved.save();

  await pinFile("lock/counts", "counts with a backup");
  assert.deepEqual((await openSavedCounts({ ...options, incarnation, boots: 2 })).previous, { placements });
});

test("Pins: the recent repairs", async (t) => {
  const { options, pinFile } = await newDirectory(t);
  const own = { ...options, clock: { wallMs: () => 1000 } };
  const [before, after] = [new Repairs(own), new Repairs(own)];
  before.record("/file");
  await before.open(options.disk, options.dataDir);

  await pinFile("lock/repairs");
  await after.open(options.disk, options.dataDir);
  assert.deepEqual(after.recent, [{ path: "/file", at: 1000 }]);
});

test("Pins: the paths of the spares that hold a backup file and a slot of the hard state", () => {
  const { spareCatalog, spareHardState } = layoutOf("data");
  pins.text("paths of spares", `${spareCatalog} ${spareHardState}`);
});

test("Pins: the log's spare", async (t) => {
  const { options } = await newDirectory(t);
  const context = createStorageContext({ ...options, path: options.dataDir });
  const base = newLogBase({ index: logIndex(8), term: term(2) });
  const entry = encodeEntry({ index: logIndex(9), term: term(3), kind: "command", data: Buffer.from("x") }, base);
  const spare = new SpareLog(context);
  await spare.renew(base, Readable.from([[entry.value]]));
  spare.close();

  const path = join(options.dataDir, "lock/spare-log");
  const released = Buffer.from(pins.released("lock/spare-log"), "base64");
  const page = Buffer.concat([released], 4096);
  assert.deepEqual(await readFile(path), Buffer.concat([page, page]));
  await writeFile(path, released);
  assert.deepEqual((await readSpareLog(context, base)).content, { base, entries: [entry] });
});

test("Pins: the spare of a server's file, and the name of the damaged file", async (t) => {
  const { options, pinFile } = await newDirectory(t);
  const path = join(options.dataDir, "secrets.env");
  await writeFile(join(options.dataDir, "lock/LOCK"), "");
  await writeFile(path, "NAME=value\n");
  await utimes(path, 1, 1);
  await repairFile(path);

  await pinFile("lock/spare-secrets.env");
  await writeFile(path, "NAME=val");
  assert.equal(bytesIfDamaged(path)?.toString(), "NAME=value\n");
  await repairFile(path);
  await pinFile("lock/damaged-secrets.env");
});

test("Pins: the hard state of a node whose standby has taken over", () => {
  const before = hardState.decodeSlot(Buffer.from(pins.released("hard state 2"), "base64"))?.state ?? assert.fail();
  const state: hardState.StoredHardState = { ...before, outdated: "succeeded" };
  const stored = pins.bytes("hard state after a take-over", hardState.encodeSlot(5, state));
  assert.deepEqual(hardState.decodeSlot(stored)?.state, state);
});

test("Pins: the time that the scrub has spent", async (t) => {
  const { options, pinFile } = await newDirectory(t);
  const store = await openScrubProgressFile(options);
  store.elapsedMs = 3;
  await store.save({ roundStartedAt: 2, cursor: blobId, previousRoundStartedAt: 1 });

  await pinFile("scrub", "scrub with its time");
  assert.equal((await openScrubProgressFile(options)).elapsedMs, 3);
});

test("Pins: the blobs that the replacement of a damaged catalog has set aside", async (t) => {
  const { options, pinFile } = await newDirectory(t);
  const blobs = { separateEarlierBlobs: async () => writeSequence(6), headerOf: () => assert.fail() };
  const open = (nowMs: number) => SetAside.open({ ...options, incarnation, isRestored: false, nowMs, blobs });
  await setAsideAtNextStart(options.disk, options.dataDir);
  await pinFile("set-aside", "set-aside before a repair");
  await open(1000);

  await pinFile("set-aside", "set-aside after a repair");
  const { upTo, repairedAtMs } = await open(2000);
  assert.deepEqual([upTo, repairedAtMs], [6, 1000]);
});

test("Pins: the recent incidents", async (t) => {
  const { options, pinFile } = await newDirectory(t);
  const own = { ...options, clock: { wallMs: () => refusedDeposit.at } };
  const incidents = await Incidents.open(own);
  incidents.add("damagedReplicas", 1);
  incidents.add("evictedVersions", 2);
  incidents.addRefusal(refusedDeposit);
  await incidents.saved();

  await pinFile("lock/incidents");
  assert.deepEqual((await Incidents.open(own)).recent(), incidents.recent());
});

test("Pins: what the targets of notifications were told", async (t) => {
  const { options, pinFile } = await newDirectory(t);
  await (await openNotifiedFile(options)).save([targetState]);

  await pinFile("lock/notified");
  assert.deepEqual((await openNotifiedFile(options)).saved, [targetState]);
});

test("Pins: the log's spare, with each of several pages twice", async (t) => {
  const { options } = await newDirectory(t);
  const context = createStorageContext({ ...options, path: options.dataDir });
  const base = newLogBase({ index: logIndex(8), term: term(2) });
  const data = Buffer.alloc(5000, "abc");
  const entry = encodeEntry({ index: logIndex(9), term: term(3), kind: "command", data }, base);
  const spare = new SpareLog(context);
  await spare.renew(base, Readable.from([[entry.value]]));
  spare.close();

  pins.text("SHA-256 of a doubled spare", hash("sha256", await readFile(join(options.dataDir, "lock/spare-log"))));
  assert.deepEqual((await readSpareLog(context, base)).content, { base, entries: [entry] });
});

test("Pins: a node's own address among the members' addresses", async (t) => {
  const { options, pinFile } = await newDirectory(t);
  const context = {
    ...options,
    nodeId: n1,
    nodeConfig: { id: n1, ...options },
    environment: options,
    config: { nodes: [] },
  } as never;
  const own = { host: "moved.test", port: 4101 };
  await (await RememberedMembers.open(context)).saveMove(own, [{ id: n2, peer: address }]);

  await pinFile("members", "members with the own address");
  const read = await RememberedMembers.open(context);
  assert.deepEqual([read.own, read.addresses()], [own, [{ id: n2, peer: address }]]);
});
