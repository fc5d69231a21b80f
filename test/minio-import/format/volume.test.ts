import assert from "node:assert/strict";
import { randomBytes, randomUUID } from "node:crypto";
import { chmodSync, globSync, mkdirSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { type TestContext, test } from "node:test";
import { openVolume } from "../../../node/minio-import/format/volume.ts";
import type { Problem } from "../../../node/minio-import/problems.ts";
import { encodeKey, FakeVolume, frameVersions } from "../support/fake-volume.ts";
import { bytesOf, contentsOf, scan } from "./support.ts";

const [idA, idB, idC] = [randomUUID(), randomUUID(), randomUUID()];
const open = (directories: readonly string[]) => openVolume(directories, () => undefined);
const summaries = (problems: readonly Problem[]) => problems.map(({ kind, subject }) => `${kind} ${subject}`).sort();
const contents = async (disks: readonly string[], key = "a") =>
  contentsOf((await scan(disks, "photos")).objects.get(key));

function oneDisk(t: TestContext): { fake: FakeVolume; disk: string } {
  const fake = FakeVolume.create(t);
  return { fake, disk: String(fake.disks[0]) };
}

test("Volume: every folder with an xl.meta is a key, whatever its name, and nothing else is", async (t) => {
  const { fake, disk } = oneDisk(t);
  const keys = ["dir/", "dir/a", "one", `one/${idA}`, "one/child", "x/xl.meta", "ü �/\n"];
  for (const key of keys) fake.put("photos", key, [{ body: key, isInline: false }]);
  writeFileSync(join(disk, "photos/.DS_Store"), "");
  for (const folder of ["lost+found", ".deposito", "photos/empty"]) mkdirSync(join(disk, folder));
  const volume = await open(fake.disks);
  assert.deepEqual(await volume.buckets(), ["photos"]);
  const found = await scan(fake.disks, "photos");
  assert.deepEqual([found.keys, found.problems], [keys.toSorted(), []]);
  assert.deepEqual((await scan(fake.disks, "photos", "one/")).keys, [`one/${idA}`, "one/child"].sort());
  for (const key of keys) assert.deepEqual(await contentsOf(await volume.object("photos", key)), [key]);
  for (const key of ["dir", "x", "none", "dir/../one", ""]) assert.equal(await volume.object("photos", key), undefined);
});

test("Volume: a folder too large for one listing gives each key once, also if the disks differ", async (t) => {
  const fake = FakeVolume.create(t, 2);
  const keys = Array.from({ length: 150 }, (_, index) => String(index).padStart(200, "0"));
  for (const [index, key] of keys.entries()) fake.put("photos", key, [{}], fake.disks.slice(index % 2));
  assert.deepEqual((await scan(fake.disks, "photos")).keys, keys);
});

test("Volume: versions come oldest first, equal times in MinIO's order, without tiers' leftovers, and a pending deletion as a marker", async (t) => {
  const { fake } = oneDisk(t);
  const free = { id: randomUUID(), isMarker: true, internal: { "x-minio-internal-free-version": "" } };
  fake.put("photos", "gone", [free]);
  fake.put("photos", "a", [
    { id: idB, body: "first", modifiedAtMs: 5, headers: { "Content-Type": "text/plain" } },
    { id: idA, isMarker: true, modifiedAtMs: 5 },
    { body: "null", modifiedAtMs: 5 },
    { id: idC, body: "purged", internal: { "x-minio-internal-purgestatus": "arn=PENDING;" } },
    free,
  ]);
  const { objects, keys } = await scan(fake.disks, "photos");
  const versions = objects.get("a")?.versions ?? [];
  assert.deepEqual(keys, ["a"]);
  assert.deepEqual(await contentsOf(objects.get("a")), ["first", "marker", "null", "marker"]);
  assert.deepEqual(
    versions.map(({ id }) => id),
    [idB, idA, undefined, idC],
  );
  assert.equal(versions[0]?.headers["content-type"], "text/plain");
});

test("Volume: parts with gaps, empty parts and uneven blocks are joined from their data shards", async (t) => {
  const fake = FakeVolume.create(t, 6);
  const parts = [4 * 1024 * 1024 + 7, 0, 1].map((size, index) => ({ number: 2 * index + 1, body: randomBytes(size) }));
  fake.put("photos", "a", [{ parts }]);
  const version = (await scan(fake.disks.toReversed(), "photos")).objects.get("a")?.versions[0];
  assert.ok(version);
  assert.deepEqual(
    version.parts,
    parts.map(({ number, body }) => ({ number, sizeBytes: body.length })),
  );
  assert.ok((await bytesOf(version)).equals(Buffer.concat(parts.map(({ body }) => body))));
});

test("Volume: a size beyond 32 bits is exact", async (t) => {
  const { fake } = oneDisk(t);
  const parts = [{ number: 1, body: Buffer.of(0), plainBytes: 5 * 2 ** 30 + 1 }];
  fake.put("photos", "a", [{ parts, internal: { "X-Minio-Internal-compression": "klauspost/compress/s2" } }]);
  assert.equal((await scan(fake.disks, "photos")).objects.get("a")?.versions[0]?.sizeBytes, 5 * 2 ** 30 + 1);
});

test("Volume: the bytes are found if the inline flag is absent or stale", async (t) => {
  const { fake } = oneDisk(t);
  fake.put("photos", "a", [
    { id: idA, body: "inline", internal: { "x-minio-internal-inline-data": undefined } },
    { id: idB, body: "file", isInline: false, internal: { "x-minio-internal-inline-data": "true" } },
  ]);
  assert.deepEqual(await contents(fake.disks), ["inline", "file"]);
});

test("Volume: encrypted, tiered and unknown versions say so, and their neighbours stay readable", async (t) => {
  const { fake } = oneDisk(t);
  fake.put("photos", "a", [
    { id: idA, body: "x", internal: { "X-Minio-Internal-Server-Side-Encryption-Sealed-Key": "key" } },
    { id: idB, body: "x", internal: { "x-minio-internal-transition-status": "complete" } },
    { id: idC, body: "x", internal: { "X-Minio-Internal-compression": "other" } },
    { body: "plain" },
  ]);
  assert.deepEqual(await contents(fake.disks), ["encrypted", "tiered", "format", "plain"]);
});

test("Volume: a header that is not UTF-8 makes its version unsupported", async (t) => {
  const { fake, disk } = oneDisk(t);
  fake.put("photos", "a", [{ headers: { "x-amz-meta-name": "caf?" } }]);
  const path = join(disk, "photos/a/xl.meta");
  const file = readFileSync(path);
  file[file.indexOf("caf?") + 3] = 0xe9;
  writeFileSync(path, frameVersions(file.subarray(13, 13 + file.readUInt32BE(9))));
  assert.deepEqual(await contents(fake.disks), ["format"]);
});

test("Volume: old formats, symbolic links and names that are not UTF-8 are reported, not followed", async (t) => {
  const { fake, disk } = oneDisk(t);
  for (const key of ["old", "json", "meta-link"]) fake.put("photos", key, [{}]);
  fake.put("photos", "a", [{ body: "x", isInline: false }]);
  const at = (path: string) => join(disk, "photos", path);
  writeFileSync(at("old/xl.meta"), (encodeKey([{}]).get("xl.meta") as Buffer).fill(2, 6, 7));
  renameSync(at("json/xl.meta"), at("json/xl.json"));
  const [part = ""] = globSync(at("a/*/part.1"));
  for (const path of [at("meta-link/xl.meta"), part]) {
    const outside = join(dirname(disk), randomUUID());
    renameSync(path, outside);
    symlinkSync(outside, path);
  }
  symlinkSync(at("a"), at("link"));
  symlinkSync(at(""), join(disk, "linked-bucket"));
  mkdirSync(Buffer.concat([Buffer.from(at("caf")), Buffer.of(0xe9)]));
  const { keys, problems } = await scan(fake.disks, "photos");
  assert.deepEqual([keys, await contents(fake.disks)], [["a"], ["link"]]);
  const names = ["caf�", "json", "link", "meta-link", "meta-link/xl.meta", "old", part.slice(at("").length + 1)];
  const subjects = ["linked-bucket", ...names.map((name) => `photos/${name}`)];
  const kindOf = (subject: string) => (/link|part/.test(subject) ? "link" : "format");
  assert.deepEqual(summaries(problems), subjects.map((subject) => `${kindOf(subject)} ${subject}`).sort());
  await assert.rejects((await open(fake.disks)).object("photos", "link"), { kind: "link" });
});

test("Volume: a stale disk neither brings back what was deleted nor hides what is new", async (t) => {
  const fake = FakeVolume.create(t, 4);
  const [fresh, stale] = [fake.disks.slice(0, 3), fake.disks.slice(3)];
  fake.put("removed", "a", [{}], stale);
  fake.put("photos", "deleted", [{ body: "old" }], stale);
  fake.put("photos", "added", [{ body: "new" }], fresh);
  fake.put("photos", "a", [{ body: "old" }, { id: idA, body: "deleted" }], stale);
  fake.put(
    "photos",
    "a",
    [
      { body: "new", modifiedAtMs: 7 },
      { id: idB, isMarker: true },
    ],
    fresh,
  );
  const { keys, problems } = await scan(fake.disks, "photos");
  assert.deepEqual([keys, problems], [["a", "added"], []]);
  assert.deepEqual(await contents(fake.disks), ["new", "marker"]);
  assert.deepEqual(await (await open(fake.disks)).buckets(), ["photos"]);
});

test("Volume: a version has the tags and locks of most disks, and is in doubt if the rest tie", async (t) => {
  const fake = FakeVolume.create(t, 4);
  const hold = "x-amz-object-lock-legal-hold";
  fake.put("photos", "a", [{ body: "x", headers: { [hold]: "ON" } }]);
  fake.put("photos", "a", [{ body: "x" }], fake.disks.slice(0, 1));
  assert.equal((await scan(fake.disks, "photos")).objects.get("a")?.versions[0]?.headers[hold], "ON");
  assert.deepEqual(await contents(fake.disks), ["x"]);
  assert.deepEqual(await contents(fake.disks.slice(0, 2)), ["missing-disk"]);
});

test("Volume: directories that are not the disks of one MinIO are refused", async (t) => {
  const [{ disk }, other] = [oneDisk(t), oneDisk(t)];
  await assert.rejects(open([disk, other.disk]), /different MinIO deployments/);
  await assert.rejects(open([disk, `${disk}/.`]), /the same MinIO disk/);
  rmSync(join(disk, ".minio.sys/format.json"));
  await assert.rejects(open([disk]), /no \.minio\.sys\/format\.json in .*move \.minio\.sys away/);
});

test("Volume: the fs format is refused with the commands that copy its buckets", async (t) => {
  const parent = dirname(oneDisk(t).disk);
  const disk = join(parent, "my data");
  for (const folder of [".minio.sys", "photos"]) mkdirSync(join(disk, folder), { recursive: true });
  writeFileSync(join(disk, ".minio.sys/format.json"), '{"version":"1","format":"fs","id":"x","fs":{"version":"2"}}');
  await assert.rejects(open([disk]), ({ message }: Error) => {
    assert.ok(message.includes(`(cd '${disk}' && for b in */; do`), message);
    return message.includes("fs.json");
  });
});

test("Volume: a file that cannot be opened stops the import, and is not taken for absent", async (t) => {
  const { fake, disk } = oneDisk(t);
  fake.put("photos", "a", [{}]);
  await assert.rejects((await open(fake.disks)).object("photos", "a".repeat(300)), /ENAMETOOLONG/);
  chmodSync(join(disk, "photos/a/xl.meta"), 0);
  // Root may read every file, so root scans as the user nobody.
  const isRoot = process.getuid?.() === 0;
  chmodSync(dirname(disk), 0o755);
  if (isRoot) process.seteuid?.(65_534);
  try {
    await assert.rejects(scan(fake.disks, "photos"), /EACCES.*as the owner of MinIO's files/);
  } finally {
    if (isRoot) process.seteuid?.(0);
  }
});
