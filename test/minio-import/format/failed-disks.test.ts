import assert from "node:assert/strict";
import { randomBytes, randomUUID } from "node:crypto";
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { computeShard } from "../../../node/minio-import/format/parity.ts";
import { openVolume } from "../../../node/minio-import/format/volume.ts";
import { FakeVolume } from "../support/fake-volume.ts";
import { bytesOf, contentsOf, scan } from "./support.ts";

const open = (directories: readonly string[]) => openVolume(directories, () => undefined);

function fourDisks(t: TestContext) {
  const fake = FakeVolume.create(t, 4);
  return { fake, disks: fake.disks, at: (disk: number, path = "") => join(String(fake.disks[disk]), path) };
}

/** Each key of `photos` with its contents, followed by the problems other than warnings. */
async function summary(disks: readonly string[]): Promise<string[]> {
  const { objects, keys, problems } = await scan(disks, "photos");
  const lines = await Promise.all(keys.map(async (key) => `${key}=${String(await contentsOf(objects.get(key)))}`));
  const losses = problems.filter(({ kind }) => kind !== "warning");
  return [...lines, ...new Set(losses.map(({ kind, subject }) => `${kind} ${subject}`))];
}

/** Lets a function of `fs` fail as a dying disk does, for these paths. */
function failWithEio(t: TestContext, owner: object, name: string, paths: readonly string[]): void {
  const methods = owner as Record<string, (path: string, ...rest: unknown[]) => unknown>;
  const original = methods[name]!;
  const { mock } = t.mock.method(methods, name, (path: string, ...rest: unknown[]) => {
    if (!paths.includes(join(path))) return original(path, ...rest);
    const error = Object.assign(new Error("i/o error"), { code: "EIO", errno: -5 });
    if (owner === fs.promises) return Promise.reject(error);
    throw error;
  });
  syncBuiltinESMExports();
  t.after(() => {
    mock.restore();
    syncBuiltinESMExports();
  });
}

test("Parity: any shards, as many as hold data, give all others", () => {
  const data = new Map(Array.from({ length: 12 }, (_, index) => [index, randomBytes(50)]));
  const all = Array.from({ length: 16 }, (_, index) => [index, computeShard(index, data)] as const);
  for (let first = 0; first <= 12; first++) {
    const left = new Map(all.toSpliced(first, 4));
    for (const [index, shard] of data) assert.deepEqual(computeShard(index, left), shard);
  }
});

const deaths: Readonly<Record<string, (disk: string, t: TestContext) => void>> = {
  missing: (disk) => fs.rmSync(disk, { recursive: true }),
  empty(disk) {
    fs.rmSync(disk, { recursive: true });
    fs.mkdirSync(disk);
  },
  "a plain file"(disk) {
    fs.rmSync(disk, { recursive: true });
    fs.writeFileSync(disk, "");
  },
  "of a damaged format": (disk) => fs.writeFileSync(join(disk, ".minio.sys/format.json"), "{"),
  failing: (disk, t) => failWithEio(t, fs.promises, "lstat", [join(disk, ".minio.sys")]),
  "failing to list its buckets": (disk, t) => failWithEio(t, fs, "lstatSync", [disk]),
};

for (const [name, kill] of Object.entries(deaths))
  test(`Failed disks: one that is ${name} is a warning, and costs nothing`, async (t) => {
    const { fake, disks, at } = fourDisks(t);
    fake.put("photos", "file", [{ body: "in three blocks", blockBytes: 7, isInline: false }]);
    fake.put("photos", "inline", [{ body: "odd" }, { id: randomUUID(), isMarker: true }]);

    kill(at(0), t);

    assert.deepEqual(await summary(disks), ["file=in three blocks", "inline=odd,marker"]);
    const volume = await open(disks);
    assert.deepEqual([volume.disks, await volume.buckets()], [disks.slice(1), ["photos"]]);
    const [warning] = (await scan(disks, "photos")).problems;
    assert.ok(warning?.reason.includes(at(0)), JSON.stringify(warning));
  });

test("Failed disks: too many of them are refused, or cost the versions that they held", async (t) => {
  const { fake, disks, at } = fourDisks(t);
  fake.put("photos", "a", [{ body: "bytes", isInline: false }]);
  fs.rmSync(fs.globSync(at(2, "photos/a/*/part.1"))[0]!);

  assert.deepEqual(await summary(disks.slice(2)), ["a=missing-disk"]);
  await assert.rejects(open(disks.slice(3)), /only 1 of them are here/);
  failWithEio(t, fs, "lstatSync", disks.slice(1));
  await assert.rejects(open(disks), /cannot read .*Repair the disk/);
});

test("Failed disks: a shard that is absent, corrupt, outdated or from another disk is rebuilt", async (t) => {
  const { fake, disks, at } = fourDisks(t);
  const keys = ["absent", "corrupt", "misplaced", "outdated"];
  for (const key of keys) fake.put("photos", key, [{ body: "ab" }]);
  fs.rmSync(at(0, "photos/absent"), { recursive: true });
  fs.writeFileSync(at(0, "photos/corrupt/xl.meta"), "");
  fs.cpSync(at(1, "photos/misplaced"), at(0, "photos/misplaced"), { recursive: true });
  fake.put("photos", "outdated", [{ body: "cd", modifiedAtMs: 1 }], [at(0)]);

  assert.deepEqual(
    await summary(disks),
    keys.map((key) => `${key}=ab`),
  );
});

test("Failed disks: each block is rebuilt from its own intact shards, and never from a rotten one", async (t) => {
  const { fake, disks, at } = fourDisks(t);
  const [body, shardBytes] = [randomBytes(5 * 2 ** 20), 2 ** 19];
  fake.put("photos", "a", [{ body, isInline: false }]);
  const partOn = (disk: number) => fs.globSync(at(disk, "photos/a/*/part.1"))[0]!;
  const rot = (disk: number, block: number) => {
    const [bytes, offset] = [fs.readFileSync(partOn(disk)), block * (32 + shardBytes) + 99];
    fs.writeFileSync(partOn(disk), bytes.fill(bytes[offset]! ^ 1, offset, offset + 1));
  };
  const version = (await scan(disks, "photos")).objects.get("a")!.versions[0]!;

  // No disk is whole, and one fails to read the last block.
  for (const disk of [0, 1, 2, 3]) rot(disk, disk);
  rot(2, 0);
  fs.truncateSync(partOn(1), 4 * (32 + shardBytes));

  assert.ok((await bytesOf(version)).equals(body));
  rot(3, 0);
  await assert.rejects(bytesOf(version), { kind: "damaged", message: /too few disks are left for parity/ });
});

test("Failed disks: a stale one brings nothing back, also if another is dead", async (t) => {
  const { fake, disks } = fourDisks(t);
  const [stale, fresh] = [disks.slice(0, 1), disks.slice(1)];
  const kept = { id: randomUUID(), body: "kept" };
  fake.put("removed", "a", [{}], stale);
  fake.put("photos", "deleted", [{ body: "old" }], stale);
  fake.put("photos", "replaced", [{ body: "old" }], stale);
  fake.put("photos", "replaced", [{ body: "new", modifiedAtMs: 1_800_000_000_000 }], fresh);
  fake.put("photos", "versions", [kept, { id: randomUUID(), body: "deleted" }], stale);
  fake.put("photos", "versions", [kept], fresh);

  assert.deepEqual(await summary(disks.slice(0, 3)), ["replaced=new", "versions=kept"]);
  assert.deepEqual(await (await open(disks.slice(0, 3))).buckets(), ["photos"]);
  const doubts = ["deleted=missing-disk", "replaced=missing-disk", "versions=kept,missing-disk"];
  assert.deepEqual(await summary(disks.slice(0, 2)), doubts, "one against one decides nothing");
});

test("Failed disks: a folder that one cannot read comes from the others, and one that most cannot is reported", async (t) => {
  const { fake, disks, at } = fourDisks(t);
  for (const folder of ["large", "list", "lost", "stat"]) fake.put("photos", `${folder}/a`, [{ body: folder }]);
  for (let count = 0; count < 100; count++) fs.writeFileSync(at(0, `photos/large/${`${count}`.padEnd(250, ".")}`), "");
  failWithEio(t, fs.promises, "lstat", [at(0, "photos/stat")]);
  failWithEio(t, fs.promises, "opendir", [at(0, "photos/large")]);
  failWithEio(t, fs, "lstatSync", [at(0, "photos/list"), ...[0, 1, 2].map((disk) => at(disk, "photos/lost"))]);

  assert.deepEqual(await summary(disks), ["large/a=large", "list/a=list", "stat/a=stat", "damaged photos/lost"]);
});

test("Disks without .minio.sys: they are read in the order named, which must be MinIO's", async (t) => {
  const { fake, disks, at } = fourDisks(t);
  fake.put("photos", "a", [{ body: "bytes" }]);
  for (const disk of disks) fs.rmSync(join(disk, ".minio.sys"), { recursive: true });

  assert.deepEqual(await summary(disks), ["a=bytes"]);
  assert.deepEqual(await summary(disks.with(0, at(0, "gone"))), ["a=bytes"]);
  for (const named of [disks.toReversed(), disks.slice(0, 3)])
    await assert.rejects(open(named), /sets of 4 disks.*in the order that MinIO had/);
});

test("Disks without .minio.sys: those of two servers are refused", async (t) => {
  const disks = [FakeVolume.create(t), FakeVolume.create(t)].flatMap((fake) => {
    fake.put("photos", "a", [{}]);
    fs.rmSync(join(String(fake.disks[0]), ".minio.sys"), { recursive: true });
    return fake.disks;
  });

  await assert.rejects(open(disks), /different MinIOs/);
});
