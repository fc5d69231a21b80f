import assert from "node:assert/strict";
import { appendFileSync, closeSync, linkSync, openSync, statSync, utimesSync, writeFileSync, writeSync } from "node:fs";
import { join } from "node:path";
import { describe, test } from "node:test";
import { readStableFile } from "../../../cli/fs/stable-file.ts";
import { openSource } from "../../../client/base/source.ts";
import { temporaryFolder } from "../../support/serve.ts";
import { startCliUser } from "../support/cli-user.ts";

const { signal } = new AbortController();

/** Reads a file as `put` does, and calls `afterFirstChunk` after the first chunk. */
async function bytesOf(path: string, afterFirstChunk: () => void = () => undefined): Promise<Buffer> {
  const { source, sizeBytes } = await readStableFile(path, signal);
  const pieces: Uint8Array[] = [];
  for await (const piece of openSource(source, sizeBytes).open()) {
    if (pieces.push(piece) === 1) afterFirstChunk();
  }
  return Buffer.concat(pieces);
}

describe("Command line: a file that changes during the read is never deposited as a mix of two versions", async () => {
  const { run } = await startCliUser();
  const conflict = { exitReason: "conflict", message: /changed while it was being read/ };

  test("a recently modified large file is refused if its content changes while its times do not", async (t) => {
    const path = join(temporaryFolder(t), "database");
    writeFileSync(path, Buffer.alloc(1_000_000, "a"));
    const { atime, mtime } = statSync(path);
    const { source, sizeBytes } = await readStableFile(path, signal);
    const file = openSync(path, "r+");
    writeSync(file, "b", 900_000);
    closeSync(file);
    utimesSync(path, atime, mtime);
    await assert.rejects(Array.fromAsync(openSource(source, sizeBytes).open()), conflict);
  });

  test("a reset modification time does not hide a change, and a new hard link does not count as one", async (t) => {
    const path = join(temporaryFolder(t), "container");
    writeFileSync(path, Buffer.alloc(1_000_000, "a"));
    utimesSync(path, 1, 1);
    const change = () => {
      const file = openSync(path, "r+");
      writeSync(file, "b", 0);
      closeSync(file);
      utimesSync(path, 1, 1);
    };
    await assert.rejects(bytesOf(path, change), conflict);
    assert.equal((await bytesOf(path, () => linkSync(path, `${path}.link`))).byteLength, 1_000_000);
  });

  test("an unchanged file of any age is read in full, and a file that grows during the read is refused", async (t) => {
    const path = join(temporaryFolder(t), "log");
    const text = Buffer.alloc(600_000, "line\n");
    for (const sizeBytes of [0, 1, 262_144, 262_145, 600_000]) {
      writeFileSync(path, text.subarray(0, sizeBytes));
      assert.deepEqual(await bytesOf(path), text.subarray(0, sizeBytes));
      utimesSync(path, 1, 1);
      assert.deepEqual(await bytesOf(path), text.subarray(0, sizeBytes));
    }
    await assert.rejects(
      bytesOf(path, () => appendFileSync(path, "more")),
      conflict,
    );
  });

  test("an empty pipe does not replace a file, because its producer may have failed", async () => {
    assert.equal((await run(["put", "-", "--name", "backup.sql"], { input: "CREATE TABLE" })).code, 0);
    const { code, stdout, stderr } = await run(["put", "-", "--name", "backup.sql"]);
    assert.deepEqual([code, stdout], [5, ""]);
    assert.match(
      stderr,
      /standard input was empty, so backup\.sql \(12 B\) was not replaced\nhint: .*\/dev\/null --name backup\.sql/,
    );
    assert.equal((await run(["cat", "backup.sql"])).stdout, "CREATE TABLE");
    assert.equal(
      (await run(["put", "/dev/null", "--name", "backup.sql"])).code,
      0,
      "/dev/null empties the file explicitly",
    );
    assert.equal((await run(["put", "-", "--name", "empty"])).code, 0);
  });

  test("a repeated put --new succeeds with the same bytes, and is refused with different bytes", async (t) => {
    const folder = temporaryFolder(t);
    writeFileSync(join(folder, "new"), "bytes");
    const put = async (...more: string[]) => await run(["put", "new", "--new", ...more], { folder });
    assert.match((await put()).stdout, /^created/);
    const { code, stdout, stderr } = await put();
    assert.equal(code, 0, stderr);
    assert.match(stdout, /^unchanged/);
    assert.equal((await put("--type", "text/csv")).code, 5, "that would be a change");
    writeFileSync(join(folder, "new"), "other");
    assert.equal((await put()).code, 5);
  });

  test("an empty file works as a lock: the first put --new acquires it, and the next is refused", async (t) => {
    const folder = temporaryFolder(t);
    writeFileSync(join(folder, "lock"), "");
    const put = async () => (await run(["put", "lock", "--new"], { folder })).code;
    assert.deepEqual([await put(), await put()], [0, 5]);
  });
});
