import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { linkSync, mkdirSync, readFileSync, symlinkSync, truncateSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { blockBytes, checksumOf, fields, paddingOf, TarError } from "../../../client/tar/format.ts";
import { type TarEntry, TarReader } from "../../../client/tar/read.ts";
import { tarEnd, tarHead } from "../../../client/tar/write.ts";
import { lacks, lacksGnuTar, lacksLinux } from "../../support/needs.ts";
import { temporaryFolder } from "../../support/serve.ts";

const skip = lacksGnuTar() || lacksLinux("file names that are kept byte for byte");

const names = [
  "plain.txt",
  `${"long/".repeat(60)}name.txt`,
  "Zo\u0308e/\u{1f600}.txt", // decomposed, as on macOS
  "Zo\u00eb/\u{1f600}.txt",
  "a",
  "a b/-c",
  "dots../x.",
  "line\nbreak",
];

test("Tar: names, times, modes and bytes survive a round trip", async () => {
  const files = names.map((name, at) => ({
    name,
    bytes: Buffer.alloc(at * 300, name),
    modifiedMs: 1_700_000_000_000 + at,
    mode: 0o640 + at,
  }));
  const found = await all(archiveOf(files), 700);
  assert.deepEqual(
    found.map(({ name, bytes, modifiedMs, mode }) => ({ name, bytes, modifiedMs, mode })),
    files,
  );
});

for (const format of ["pax", "gnu", "ustar", "v7"])
  test(`Tar: reads archives that GNU tar writes in ${format} format`, { skip }, async (t) => {
    const folder = temporaryFolder(t);
    const own = names.filter((name) => name.length < 90 || format === "pax" || format === "gnu");
    for (const name of own) write(folder, name);
    const archive = execFileSync("tar", ["-c", `--format=${format}`, "-C", folder, "."], { maxBuffer: 1 << 26 });
    const files = (await all(archive, 10_000)).filter(({ otherKind }) => otherKind !== "a folder");
    const found = files.map(({ name, bytes }): [string, string] => [name.slice("./".length), bytes.toString()]);
    assert.deepEqual(new Map(found), new Map(own.map((name) => [name, name])));
  });

test("Tar: GNU tar reads our archives", { skip }, (t) => {
  const folder = temporaryFolder(t);
  const files = names.map((name) => ({ name, bytes: Buffer.from(name), modifiedMs: 1_600_000_000_250, mode: 0o600 }));
  const { status, stderr } = spawnSync("tar", ["-x", "-C", folder], { input: archiveOf(files) });
  assert.deepEqual([status, stderr.toString()], [0, ""]);
  for (const { name } of files) assert.equal(readFileSync(join(folder, name), "utf8"), name);
});

test("Tar: links, sparse files and pipes are reported by their kind", { skip: skip || lacks("mkfifo") }, async (t) => {
  const folder = temporaryFolder(t);
  writeFileSync(join(folder, "file"), "x");
  symlinkSync("file", join(folder, "link"));
  linkSync(join(folder, "file"), join(folder, "same"));
  writeFileSync(join(folder, "sparse"), "");
  truncateSync(join(folder, "sparse"), 1024 * 1024);
  execFileSync("mkfifo", [join(folder, "pipe")]);
  for (const format of ["pax", "gnu"]) {
    const members = ["file", "link", "same", "sparse", "pipe"];
    const archive = execFileSync("tar", ["-cS", `--format=${format}`, "-C", folder, ...members]);
    const kinds = (await all(archive, 512)).map(({ name, otherKind }) => [name.split("/").at(-1), otherKind]);
    assert.deepEqual(kinds, [
      ["file", undefined],
      ["link", "a symbolic link"],
      ["same", "a hard link"],
      ["sparse", "a sparse file"],
      ["pipe", "a named pipe"],
    ]);
  }
});

test("Tar: a name that is not UTF-8 is flagged", { skip }, async (t) => {
  const folder = temporaryFolder(t);
  writeFileSync(Buffer.concat([Buffer.from(`${folder}/caf`), Buffer.of(0xe9)]), "x");
  for (const format of ["pax", "gnu"]) {
    const archive = execFileSync("tar", ["-c", `--format=${format}`, "-C", folder, "."]);
    const [, file] = await all(archive, 4096);
    assert.deepEqual([file?.name, file?.isUtf8], ["./caf\ufffd", false]);
  }
});

test("Tar: times before 1970 and fractions of seconds are read as GNU tar writes them", {
  skip: skip || lacks("touch"),
}, async (t) => {
  const folder = temporaryFolder(t);
  writeFileSync(join(folder, "old"), "x");
  execFileSync("touch", ["-d", "1969-12-31T23:43:19.5Z", join(folder, "old")]);
  const archive = execFileSync("tar", ["-c", "--format=pax", "-C", folder, "old"]);
  assert.equal((await all(archive, 4096))[0]?.modifiedMs, -1_000_500);
  const [again] = await all(
    archiveOf([{ name: "old", bytes: Buffer.alloc(0), modifiedMs: -1_000_500, mode: 0o600 }]),
    99,
  );
  assert.equal(again?.modifiedMs, -1_000_500);
});

test("Tar: a truncated or damaged archive is refused", async () => {
  const archive = archiveOf([
    { name: "a", bytes: Buffer.alloc(700, "a"), modifiedMs: 0, mode: 0o600 },
    { name: "\u00e9", bytes: Buffer.alloc(20, "b"), modifiedMs: 0, mode: 0o600 },
  ]);
  for (let end = 0; end < archive.length - tarEnd.length; end += 100)
    await assert.rejects(all(archive.subarray(0, end), 512), TarError, `cut after ${end} bytes`);
  const damaged = Buffer.from(archive);
  damaged[3] = 0x21;
  await assert.rejects(all(damaged, 512), /checksum does not match/);
});

test("Tar: data after the end of an archive is refused", async () => {
  const one = archiveOf([{ name: "a", bytes: Buffer.from("a"), modifiedMs: 0, mode: 0o600 }]);
  assert.equal((await all(Buffer.concat([one, Buffer.alloc(9000)]), 512)).length, 1);
  for (const chunkBytes of [512, 1_000_000])
    await assert.rejects(all(Buffer.concat([one, one]), chunkBytes), /data after the end of the archive/);
});

test("Tar: a name that ends with / is a file if it has content", async () => {
  const attributes = { modifiedMs: 0, mode: 0o600 };
  const files = [Buffer.from("x"), Buffer.alloc(0)].map((bytes) => ({ name: "a/", bytes, ...attributes }));
  const kinds = (await all(archiveOf(files), 512)).map(({ otherKind }) => otherKind);
  assert.deepEqual(kinds, [undefined, "a folder"]);
});

function write(folder: string, name: string): void {
  mkdirSync(dirname(join(folder, name)), { recursive: true });
  writeFileSync(join(folder, name), name);
}

test("Tar: the size limit for pax records spans all headers, both per file and global", async () => {
  const headOf = (at: number, type: string) => {
    const records = new Map([[`note${at}`, "a".repeat(400_000)]]);
    const head = tarHead({ name: "a", sizeBytes: 0, modifiedMs: 0, mode: 0, records });
    head[fields.type] = type.charCodeAt(0);
    head.set(Buffer.from(checksumOf(head.subarray(0, blockBytes)).toString(8).padStart(6, "0")), fields.checksum[0]);
    return head;
  };
  const ofOne = [0, 1, 2].map((at) => headOf(at, "x"));
  const withOneFile = ofOne.map((head, at) => (at < 2 ? head.subarray(0, -blockBytes) : head));
  assert.equal((await all(Buffer.concat([...ofOne, tarEnd]), 65_536)).length, 3);
  for (const heads of [withOneFile, [0, 1, 2].map((at) => headOf(at, "g"))])
    await assert.rejects(all(Buffer.concat([...heads, tarEnd]), 65_536), /more than 1 MiB/);
});

interface Written {
  readonly name: string;
  readonly bytes: Buffer;
  readonly modifiedMs: number;
  readonly mode: number;
}

function archiveOf(files: readonly Written[]): Buffer {
  const parts = files.flatMap(({ bytes, ...file }) => [
    tarHead({ ...file, sizeBytes: bytes.length, records: new Map() }),
    bytes,
    Buffer.alloc(paddingOf(bytes.length)),
  ]);
  return Buffer.concat([...parts, tarEnd]);
}

async function all(archive: Buffer, chunkBytes: number): Promise<(TarEntry & { readonly bytes: Buffer })[]> {
  const chunks = async function* () {
    for (let at = 0; at < archive.length; at += chunkBytes) yield archive.subarray(at, at + chunkBytes);
  };
  const reader = new TarReader(chunks());
  const found = [];
  for (let entry = await reader.next(); entry !== undefined; entry = await reader.next())
    found.push({ ...entry, bytes: Buffer.from(await reader.readAll()) });
  return found;
}
