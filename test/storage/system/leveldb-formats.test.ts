import assert from "node:assert/strict";
import { mkdir, readFile, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import * as fc from "fast-check";
import { maskedCrc32c } from "../../../node/base/hash/crc32c.ts";
import { ByteReader } from "../../../node/storage/system/byte-reader.ts";
import { readLevelDbLog } from "../../../node/storage/system/leveldb-log-records.ts";
import { findTableDamage } from "../../../node/storage/system/leveldb-tables.ts";
import { repairWal } from "../../../node/storage/system/leveldb-wal.ts";
import { systemDisk } from "../../../node/storage/system/system-disk.ts";
import { filesOf } from "../damage.ts";
import { temporaryDirectory } from "../support.ts";

// The parsers for LevelDB's file formats must report damage, and never crash, whatever the input.

const memory = { writeBufferBytes: 64 * 1024, cacheBytes: 64 * 1024 };

/** A fragment of a log file: kind 1 is a whole record, 2 to 4 the first, a middle and the last part of one. */
function fragment(kind: number, payload: Uint8Array): Buffer {
  const bytes = Buffer.alloc(7 + payload.length);
  bytes.writeUInt16LE(payload.length, 4);
  bytes.writeUInt8(kind, 6);
  bytes.set(payload, 7);
  bytes.writeUInt32LE(maskedCrc32c(bytes.subarray(6)), 0);
  return bytes;
}

test("LevelDB formats: a truncated or oversized number reads as undefined, and so does everything after it", () => {
  assert.equal(new ByteReader(Buffer.of(0x80)).varint(), undefined);
  assert.equal(new ByteReader(Buffer.alloc(9, 0x80)).varint(), undefined);
  assert.equal(new ByteReader(Buffer.of(0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x7f)).varint(), undefined);
  assert.equal(new ByteReader(Buffer.of(0xac, 0x02)).varint(), 300);
  const reader = new ByteReader(Buffer.of(5, 1, 2));
  assert.equal(reader.string(), undefined);
  assert.equal(reader.take(0), undefined);
  assert.equal(reader.take(undefined), undefined);
  assert.ok(reader.atEnd);
});

test("LevelDB formats: a fragmented record is returned only if all fragments are present and in order", () => {
  const [first, middle, last] = [2, 3, 4].map((kind) => fragment(kind, Buffer.of(kind)));
  const whole = Buffer.concat([first!, middle!, last!]);
  assert.deepEqual(
    readLevelDbLog(whole).records.map(({ payload }) => [...payload]),
    [[2, 3, 4]],
  );
  assert.equal(readLevelDbLog(whole).end, "whole");
  assert.equal(readLevelDbLog(Buffer.concat([first!, middle!])).end, "cut off");
  assert.equal(readLevelDbLog(whole.subarray(0, whole.length - 1)).end, "cut off");
  assert.equal(readLevelDbLog(Buffer.concat([last!, whole])).end, "damaged");
  assert.equal(readLevelDbLog(Buffer.concat([first!, fragment(1, Buffer.of(1))])).end, "damaged");
  // Six bytes at the end of a block are too few for a fragment header, and are skipped.
  const full = fragment(1, Buffer.alloc(32_768 - 7 - 6));
  const next = readLevelDbLog(Buffer.concat([full, Buffer.alloc(6), fragment(1, Buffer.of(9))]));
  assert.deepEqual([next.records.length, next.end], [2, "whole"]);
});

/** A folder whose manifest holds just this edit. */
async function withEdit(edit: readonly number[]): Promise<string> {
  const folder = await temporaryDirectory("level");
  await mkdir(folder);
  await writeFile(join(folder, "CURRENT"), "MANIFEST-000001\n");
  await writeFile(join(folder, "MANIFEST-000001"), fragment(1, Buffer.from(edit)));
  return folder;
}

test("LevelDB formats: a manifest with an invalid edit is damaged", async () => {
  assert.equal(await findTableDamage(await withEdit([2, 7, 3, 9, 4, 1, 9, 0])), undefined);
  for (const edit of [
    [99], // no such tag
    [1, 5, 65], // a truncated comparator
    [2], // the number of the write-ahead log
    [3], // the next file
    [5, 0, 9], // a compaction pointer
    [6, 0], // a table removed
    [7, 0, 5, 1, 1, 65], // a table added, without its last key
    [7, 0],
  ])
    assert.match((await findTableDamage(await withEdit(edit))) ?? "none", /CURRENT or the manifest/, edit.join());
});

/** Creates and closes a LevelDB with at least one table. */
async function withTables(): Promise<{ folder: string; table: string }> {
  const folder = await temporaryDirectory("level");
  const level = await systemDisk.createLevelDb(folder, memory);
  for (let at = 0; at < 40; at += 1) {
    await level.write([{ key: Buffer.from(`key ${at}`), value: Buffer.alloc(5000, at) }], { sync: false });
  }
  await level.close();
  await (await systemDisk.openLevelDb(folder, memory)).close();
  const [table] = await filesOf(folder, ".ldb");
  return { folder, table: table?.path ?? assert.fail("no table") };
}

test("LevelDB formats: any change to a table is reported as damage or is harmless, and never crashes the parser", async () => {
  const { folder, table } = await withTables();
  const whole = await readFile(table);
  assert.equal(await findTableDamage(folder), undefined);
  const at = fc.nat(whole.length - 1);
  await fc.assert(
    fc.property(at, fc.uint8Array({ minLength: 1, maxLength: 8 }), fc.boolean(), async (from, bytes, cuts) => {
      const changed = Buffer.from(whole);
      changed.set(bytes.subarray(0, whole.length - from), from);
      const written = cuts ? changed.subarray(0, from) : changed;
      await writeFile(table, written);
      const damage = await findTableDamage(folder);
      // Only changes to the footer can be harmless.
      if (damage === undefined) assert.ok(written.equals(whole) || from >= whole.length - 48);
    }),
    { numRuns: 200 },
  );
});

/** A footer whose two handles are these numbers. */
function tableOf(content: Buffer, handles: readonly number[]): Buffer {
  const footer = Buffer.alloc(48);
  footer.set(handles, 0);
  footer.write("57fb808b247547db", 40, "hex");
  return Buffer.concat([content, footer]);
}

/** A block with a valid checksum. */
function block(content: Buffer, kind = 0): Buffer {
  const trailer = Buffer.alloc(5);
  trailer.writeUInt8(kind, 0);
  trailer.writeUInt32LE(maskedCrc32c(Buffer.concat([content, Buffer.of(kind)])), 1);
  return Buffer.concat([content, trailer]);
}

test("LevelDB formats: a table with valid checksums but invalid blocks is damaged", async () => {
  const { folder, table } = await withTables();
  const noRestarts = Buffer.from([0, 0, 0, 0]);
  for (const [content, handles] of [
    [Buffer.alloc(0), [0x80]],
    [Buffer.alloc(0), [0, 100]],
    [block(Buffer.alloc(3)), [0, 3]], // too short for the count of restarts
    [block(Buffer.from([9, 0, 0, 0])), [0, 4]], // more restarts than bytes
    [block(noRestarts, 1), [0, 4]], // compressed
    [block(Buffer.concat([Buffer.from([0, 1, 9, 65]), noRestarts])), [0, 8]], // a handle beyond the block
    [block(Buffer.concat([Buffer.from([0, 1, 1, 65, 0x80]), noRestarts])), [0, 9]], // half a handle
  ] as const) {
    await writeFile(table, tableOf(content, handles));
    assert.match((await findTableDamage(folder)) ?? "none", /\.ldb: /, handles.join());
  }
  await writeFile(table, tableOf(block(noRestarts), [0, 4, 0, 4]));
  assert.equal(await findTableDamage(folder), undefined, "a table without rows");
});

test("LevelDB formats: an unreadable table or write-ahead log fails the open, and is neither reported as damaged nor truncated", async () => {
  const { folder, table } = await withTables();
  await systemDisk.unlink(table);
  await assert.rejects(findTableDamage(folder), { code: "ENOENT" });
  await mkdir(table);
  await assert.rejects(findTableDamage(folder), { code: "EISDIR" });
  const other = await withEdit([2, 7]);
  await assert.rejects(repairWal(other), { code: "ENOENT" });
  await mkdir(join(other, "000007.log"));
  await assert.rejects(repairWal(other), { code: "EISDIR" });
  await assert.rejects(systemDisk.openLevelDb(other, memory), { code: "EISDIR" });
});

test("LevelDB formats: the write-ahead log is truncated at a record that is too short for a batch", async () => {
  const folder = await withEdit([2, 7]);
  const wal = join(folder, "000007.log");
  await writeFile(wal, fragment(1, Buffer.alloc(11)));
  const cut = await repairWal(folder);
  assert.equal(cut?.finding, "record too short for a batch");
  assert.equal((await readFile(wal)).length, 0);
});

test("LevelDB: a sync ignores a write-ahead log file that has disappeared, but reports any other failure", async () => {
  const folder = await temporaryDirectory("level");
  const level = await systemDisk.createLevelDb(folder, memory);
  await symlink(join(folder, "nowhere"), join(folder, "000001.log"));
  await level.sync();
  await symlink(join(folder, "000002.log"), join(folder, "000002.log"));
  await assert.rejects(level.sync(), { code: "ELOOP" });
  await level.close();
});

test("LevelDB checksums: CRC-32C matches a bitwise reference implementation at any length and memory alignment", () => {
  const bitByBit = (bytes: Uint8Array) => {
    let crc = -1;
    for (const byte of bytes) {
      crc ^= byte;
      for (let bit = 0; bit < 8; bit += 1) crc = (crc & 1) === 1 ? (crc >>> 1) ^ 0x82f63b78 : crc >>> 1;
    }
    return ~crc >>> 0;
  };
  const masked = (crc: number) => (((crc >>> 15) | (crc << 17)) + 0xa282ead8) >>> 0;
  assert.equal(bitByBit(Buffer.from("123456789")), 0xe3069283);
  const memory = Buffer.from(Array.from({ length: 100 }, (_, at) => (at * 167 + 13) & 0xff));
  for (let from = 0; from < 5; from += 1)
    for (let length = 0; length < 70; length += 1) {
      const bytes = memory.subarray(from, from + length);
      assert.equal(maskedCrc32c(bytes), masked(bitByBit(bytes)), `${length} bytes at offset ${from}`);
    }
});
