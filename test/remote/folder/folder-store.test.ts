import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { parseRemoteAddress } from "../../../client/base/remote-address.ts";
import { systemClock } from "../../../node/base/clock.ts";
import type { BlobId } from "../../../node/base/ids.ts";
import { FolderStore } from "../../../node/remote/folder/folder-store.ts";
import { readPacked, sealBlob } from "../../../node/remote/format/sealed-blob.ts";
import { listObjects } from "../../../node/remote/layout.ts";
import { isFolder, noRateLimit } from "../../../node/remote/types.ts";
import { folderFiles } from "../../../node/storage/system/folder-files.ts";
import { markerOf, markFolder, noFolderKey } from "../../../node/storage/system/folder-marker.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { bytesOf } from "../support/bytes.ts";
import { testConformance } from "../support/conformance.ts";

const { signal } = new AbortController();
const bytes = randomBytes(100);
const away = { code: "remote-unreachable", message: /is away/ };
const failing = (code: string) => () => Promise.reject(Object.assign(new Error(code), { code, syscall: "any" }));

async function start(t: TestContext) {
  const root = fs.mkdtempSync(join(tmpdir(), "deposito-folder-"));
  t.after(() => fs.rmSync(root, { recursive: true }));
  const path = join(root, "my backup");
  const { key } = await markFolder(path);
  const address = parseRemoteAddress(`${path}/`);
  assert.ok(!("problem" in address) && isFolder(address));
  const open = (credentials = key, clock = systemClock, rateLimit = noRateLimit) =>
    new FolderStore({ ...address, region: "", credentials, clock, random: Math.random, rateLimit });
  const unmount = () => {
    fs.renameSync(path, join(root, "away"));
    fs.mkdirSync(path);
  };
  return { path, marker: `${path}/${markerOf(key)}`, open, store: open(), unmount };
}

test("RemoteStore: a folder", async (t) => testConformance(t, (await start(t)).store));

test("FolderStore: a limit spreads writes and reads over pieces, and its waits use up no deadline", async (t) => {
  const clock = new ManualClock();
  const admitPiece = async () => clock.advance(3_600_000);
  const store = (await start(t)).open(undefined, clock, { pieceBytes: 30, admitPiece });
  const [write, read] = [t.mock.method(folderFiles, "write"), t.mock.method(folderFiles, "read")];

  await store.put("data/a", bytes, signal);
  const id = await store.beginUpload("data/b", signal);
  const parts = [];
  for (const number of [2, 1, 3])
    parts[number - 1] = { number, etag: await store.putPart("data/b", id, number, bytes, signal) };
  assert.equal(Math.max(...write.mock.calls.map((call) => call.arguments[1].length)), 30);
  assert.deepEqual(await bytesOf(store.get("data/a", undefined, signal)), bytes);
  assert.equal(read.mock.callCount(), 4);
  await store.completeUpload("data/b", id, parts, signal);
  assert.deepEqual(await bytesOf(store.get("data/b", undefined, signal)), Buffer.concat([bytes, bytes, bytes]));
});

test("FolderStore: every call finds an unmounted or swapped disk away, and changes nothing there", async (t) => {
  const { path, store, open, unmount } = await start(t);
  const id = await store.beginUpload("data/b", signal);
  unmount();
  for (const isSwapped of [false, true]) {
    if (isSwapped) await open((await markFolder(path)).key).put("data/a", bytes, signal);
    const before = fs.readdirSync(path, { recursive: true });
    for (const call of [
      () => store.put("data/c", bytes, signal),
      () => store.put("data/a", bytes, signal, { ifAbsent: true }),
      () => bytesOf(store.get("data/a", undefined, signal)),
      () => store.delete(["data/a"], signal),
      () => store.list("data/", undefined, signal),
      () => store.beginUpload("data/c", signal),
      () => store.putPart("data/b", id, 1, bytes, signal),
      () => store.listParts("data/b", id, signal),
      () => store.completeUpload("data/b", id, [], signal),
      () => store.abortUpload("data/b", id, signal),
      () => store.listUploads("", signal),
    ])
      await assert.rejects(call, away, String(call));
    assert.deepEqual(fs.readdirSync(path, { recursive: true }), before);
  }
});

test("FolderStore: nothing is created in the place of a disk that vanishes in mid-call", async (t) => {
  const { path, store, unmount } = await start(t);
  const { makeFolder } = folderFiles;
  t.mock.method(folderFiles, "makeFolder", (folder: string) => {
    unmount();
    return makeFolder(folder);
  });
  await assert.rejects(store.put("data/a", bytes, signal), away);
  assert.deepEqual(fs.readdirSync(path), []);
});

test("FolderStore: without a key, a folder is only read, and only if it has a remote's objects", async (t) => {
  const { path, open } = await start(t);
  const store = open(noFolderKey);
  await assert.rejects(store.list("", undefined, signal), { code: "remote-unreachable" });
  fs.writeFileSync(join(path, "owner"), bytes);
  assert.deepEqual(await bytesOf(store.get("owner", undefined, signal)), bytes);
  await assert.rejects(bytesOf(store.get("../my backup/owner", undefined, signal)), /such a name/);
  await assert.rejects(store.put("owner", bytes, signal), /only for reading/);
  await assert.rejects(store.delete(["owner"], signal), /only for reading/);
});

test("FolderStore: the pages of a listing read the names once, and omit the system's files", async (t) => {
  const { path, store } = await start(t);
  const keys = Array.from({ length: 1002 }, (_, at) => `data/${at}`).sort();
  for (const name of ["data", "lost+found"]) fs.mkdirSync(join(path, name));
  for (const key of [...keys, "data/.DS_Store", "lost+found/1"]) fs.writeFileSync(join(path, key), "");
  const names = t.mock.method(folderFiles, "names");
  const pages = await Array.fromAsync(listObjects(store, "", signal));
  assert.deepEqual([pages.length, names.mock.callCount(), pages.flat().map(({ key }) => key)], [2, 2, keys]);
});

test("FolderStore: only a part that comes before the first is written twice, also after a restart", async (t) => {
  const { path, marker, store, open } = await start(t);
  const write = t.mock.method(folderFiles, "write");
  const id = await store.beginUpload("data/a", signal);
  const send = (to: FolderStore, number: number) =>
    to.putPart("data/a", id, number, bytes.subarray(30 * (number - 1), 30 * number), signal);
  for (const number of [2, 1]) await send(store, number);
  const next = open();
  await next.listParts("data/a", id, signal);
  for (const number of [4, 3]) await send(next, number);
  await next.completeUpload("data/a", id, await next.listParts("data/a", id, signal), signal);
  const written = write.mock.calls.reduce((sum, call) => sum + (call.arguments[1]?.length ?? 0), 0);
  assert.deepEqual([fs.readFileSync(join(path, "data/a")), written, fs.readdirSync(marker)], [bytes, 130, []]);
});

test("FolderStore: a failed write names its cause, and neither it nor a crash leaves a file", async (t) => {
  const { store, marker } = await start(t);
  fs.writeFileSync(`${marker}/put-1`, bytes);
  fs.utimesSync(`${marker}/put-1`, 1, 1);
  const rename = t.mock.method(folderFiles, "rename");
  for (const [errno, code, message] of [
    ["EFBIG", "remote-full", /FAT32/],
    ["ENOSPC", "remote-full", /is full/],
    ["EROFS", "remote-full", /ReadWritePaths/],
    ["EACCES", "remote-refused", /chown/],
    ["EIO", "remote-unreachable", /EIO/],
  ] as const) {
    rename.mock.mockImplementation(failing(errno));
    await assert.rejects(store.put("owner", bytes, signal), { code, message });
  }
  assert.deepEqual(fs.readdirSync(marker), []);
  t.mock.method(folderFiles, "isFat", async () => true);
  const id = await store.beginUpload("data/a", signal, 2 ** 32);
  await assert.rejects(store.putPart("data/a", id, 1, bytes, signal), /FAT32/);
});

test("FolderStore: a write that an unplugged disk cut short goes with the owner, as no later write would remove it", async (t) => {
  const { store, marker } = await start(t);
  fs.writeFileSync(`${marker}/put-1`, bytes);
  await store.delete(["data/a"], signal);
  assert.deepEqual(fs.readdirSync(marker), ["put-1"]);
  await store.delete(["owner"], signal);
  assert.deepEqual(fs.readdirSync(marker), []);
});

test("FolderStore: it knows its disk's space, and refuses a larger upload before that fills the disk", async (t) => {
  const { store } = await start(t);
  await store.put("data/a", bytes, signal);
  const { totalBytes } = store.space ?? assert.fail();
  const id = await store.beginUpload("data/b", signal, totalBytes + 1);
  await assert.rejects(store.putPart("data/b", id, 1, bytes, signal), { code: "remote-full" });
});

test("FolderStore: it counts its disk's space in fragments, not in the preferred size of a read", async (t) => {
  const { store } = await start(t);
  const disk = { bsize: 1_048_576, frsize: 4096, blocks: 100, bfree: 10, bavail: 10, files: 0, ffree: 0 };
  t.mock.method(fs, "statfs", (_path: string, done: (error: null, disk: object) => void) => done(null, disk));

  await store.put("data/a", bytes, signal);

  assert.deepEqual(store.space, { freeBytes: 40_960, totalBytes: 409_600 });
});

test("FolderStore: an unreadable object is damaged, unless the whole disk fails", async (t) => {
  const { store } = await start(t);
  await store.put("owner", bytes, signal);
  const { mock } = t.mock.method(folderFiles, "read");
  mock.mockImplementationOnce(failing("EIO"));
  await assert.rejects(bytesOf(store.get("data/a", undefined, signal)), { code: "remote-damaged" });
  mock.mockImplementation(failing("EIO"));
  await assert.rejects(bytesOf(store.get("data/a", undefined, signal)), { code: "remote-unreachable" });
});

test("FolderStore: a mount that hangs takes one thread, and its calls end at their deadline", async (t) => {
  const deadlines: (() => void)[] = [];
  const after = (_: number, task: () => void) => {
    deadlines.push(task);
    return () => undefined;
  };
  const store = (await start(t)).open(undefined, { ...systemClock, after });
  const hang = Promise.withResolvers<string[]>();
  const names = t.mock.method(folderFiles, "names", () => hang.promise);
  const calls = [1, 2, 3].map(() => assert.rejects(store.list("", undefined, signal), /did not respond/));
  for (const expire of deadlines) expire();
  await Promise.all(calls);
  assert.equal(names.mock.callCount(), 1);
  hang.resolve([]);
  assert.deepEqual((await store.list("", undefined, signal)).objects, []);
});

test("FolderStore: a bad sector and a lost end cost only the blobs in them, also without `owner`", async (t) => {
  const { store, open } = await start(t);
  const key = randomBytes(32);
  const entries = Array.from({ length: 500 }, (_, at) => ({
    blobId: `${at}` as BlobId,
    sizeBytes: 100,
    offset: 116 * at,
  }));
  const sealed = await Promise.all(entries.map((entry) => bytesOf(sealBlob(key, "a", entry, [bytes]))));
  await store.put("data/a", Buffer.concat(sealed).subarray(0, -10), signal);
  await store.put("backups/b", bytes, signal);
  const { read } = folderFiles;
  t.mock.method(folderFiles, "read", (path: string, offset = 0, length = 0) =>
    offset < 12_000 && offset + length > 11_600 ? failing("EIO")() : read(path, offset, length),
  );
  const reader = open(noFolderKey);

  const blobs = await Array.fromAsync(readPacked(reader, key, "a", entries, signal));

  assert.deepEqual(
    blobs.filter(({ chunks }) => !chunks).map(({ entry }) => entry.blobId),
    ["100", "101", "102", "103", "499"],
  );
  assert.equal((await reader.list("backups/", undefined, signal)).objects.length, 1);
});
