import assert from "node:assert/strict";
import { existsSync, mkdirSync, readdirSync, renameSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { type TestContext, test } from "node:test";
import {
  beginRemoval,
  findMinioDisks,
  finishRemoval,
  interruptedRemoval,
  uncomparedFiles,
} from "../../node/minio-import/remove/minio-files.ts";
import { temporaryFolder } from "../support/serve.ts";

const uuid = "0b7a3c1e-52f4-4d0a-9c55-7e1d2a6f8b90";
const minioFiles = [
  ".minio.sys/format.json",
  ".minio.sys/config/config.json/xl.meta",
  `.minio.sys/tmp/.trash/${uuid}`,
  "photos/a/xl.meta",
  `photos/a/${uuid}/part.1`,
  "photos/line\nbreak/b/xl.meta",
];
const silent = { onDeleted: () => undefined, onKept: () => undefined };

/** A path that ends with a slash is an empty folder. */
function diskWith(t: TestContext, paths: readonly string[]): string {
  const disk = temporaryFolder(t);
  for (const path of paths) {
    mkdirSync(dirname(join(disk, `${path}x`)), { recursive: true });
    if (!path.endsWith("/")) writeFileSync(join(disk, path), "");
  }
  return disk;
}

function entriesOf(disk: string): readonly string[] {
  return readdirSync(disk, { recursive: true, encoding: "utf8" }).sort();
}

test("Removing MinIO's files: other files, other programs' folders and the targets of links stay", async (t) => {
  const others = [".deposito/a/xl.meta", ".minio.sys/certs/private.key", "photos/a/notes.txt", "copy/a/xl.meta"];
  others.push("postgres/PG_VERSION", "postgres/pg_tblspc/");
  const disk = diskWith(t, [...minioFiles, ...others, "empty/folder/"]);
  const [expected, outside] = [diskWith(t, others), diskWith(t, ["a/xl.meta"])];
  for (const each of [disk, expected])
    for (const link of ["linked", "photos/linked"]) symlinkSync(outside, join(each, link));
  const buckets = ["photos", "postgres", "empty", "linked"];
  const kept: string[] = [];
  await beginRemoval([disk], buckets);
  const isComplete = await finishRemoval([disk], buckets, { ...silent, onKept: (path) => kept.push(path) });
  assert.deepEqual(entriesOf(disk), entriesOf(expected));
  assert.ok(existsSync(join(outside, "a/xl.meta")));
  assert.equal(isComplete, false, "MinIO may have files behind a link");
  for (const path of ["photos/linked", "linked", "postgres", ".minio.sys"])
    assert.ok(kept.includes(join(disk, path)), path);
});

test("Removing MinIO's files: stray files and parts without metadata in a bucket are listed", (t) => {
  const disk = diskWith(t, [...minioFiles, "photos/notes.txt", `photos/lost/${uuid}/part.1`, "certs/public.crt"]);
  const listed = ["photos", "certs"].flatMap((bucket) => [...uncomparedFiles(disk, bucket)]);
  assert.deepEqual(listed.map((line) => line.slice(disk.length + 1, line.indexOf(": "))).sort(), [
    `photos/lost/${uuid}/part.1`,
    "photos/notes.txt",
  ]);
});

test("Removing MinIO's files: after a stop at any file, no disk is MinIO's, and a second run finishes", async (t) => {
  for (let stopAt = 1; stopAt <= 2 * (minioFiles.length - 1); stopAt++) {
    const directories = [diskWith(t, minioFiles), diskWith(t, minioFiles)];
    let count = 0;
    await beginRemoval(directories, ["photos"]);
    assert.equal(interruptedRemoval(directories), undefined, "MinIO could still run, so the next run must compare");
    const onDeleted = () => assert.ok(++count < stopAt, "stopped");
    await assert.rejects(finishRemoval(directories, ["photos"], { ...silent, onDeleted }), /stopped/);
    assert.ok(!directories.some((disk) => existsSync(join(disk, ".minio.sys/format.json"))));
    const disks = await findMinioDisks(directories);
    assert.equal(await finishRemoval(disks, interruptedRemoval(disks)!, silent), true);
    assert.deepEqual(directories.flatMap(entriesOf), []);
  }
});

test("Removing MinIO's files: nothing is deleted without a comparison while MinIO could have run on a disk", async (t) => {
  const disks = [diskWith(t, minioFiles), diskWith(t, minioFiles)];
  await beginRemoval(disks, ["photos"]);
  const format = join(disks[0]!, ".minio.sys/format.json");
  renameSync(format, `${format}.removed`);
  assert.throws(() => interruptedRemoval(disks), /Run mv \S+format.json.removed \S+format.json, and try again/);
  writeFileSync(format, "");
  renameSync(join(disks[1]!, ".minio.sys/format.json"), join(disks[1]!, ".minio.sys/format.json.removed"));
  assert.equal(interruptedRemoval(disks), undefined);
});

test("Removing MinIO's files: a .minio.sys that is a link is refused", async (t) => {
  const disk = diskWith(t, []);
  symlinkSync(join(diskWith(t, minioFiles), ".minio.sys"), join(disk, ".minio.sys"));
  await assert.rejects(findMinioDisks([disk]), /is a symbolic link or a mount point/);
});

test("Removing MinIO's files: buckets without .minio.sys go too, but not beside formatted disks", async (t) => {
  const bare = [diskWith(t, ["photos/a/xl.meta"]), diskWith(t, ["photos/a/xl.meta"])];
  const formatted = diskWith(t, minioFiles);
  assert.deepEqual(await findMinioDisks([formatted, ...bare]), [formatted]);
  assert.equal(interruptedRemoval(await findMinioDisks(bare)), undefined, "nothing is deleted without a comparison");

  await beginRemoval(bare.slice(0, 1), ["photos"]);

  const disks = await findMinioDisks(bare);
  assert.equal(await finishRemoval(disks, interruptedRemoval(disks)!, silent), true);
  assert.deepEqual(bare.flatMap(entriesOf), []);
});
