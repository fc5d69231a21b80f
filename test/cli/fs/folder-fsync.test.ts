import assert from "node:assert/strict";
import fs, { existsSync, fstatSync, fsync, statSync } from "node:fs";
import { type FileHandle, open } from "node:fs/promises";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import { test } from "node:test";
import { DownloadWriter } from "../../../cli/download/download-writer.ts";
import { temporaryFolder } from "../../support/serve.ts";
import { until } from "../../support/until.ts";

test("Concurrent downloads into a new folder share its syncs, and none completes before the folder's name is durable", async (t) => {
  const above = temporaryFolder(t);
  const folder = join(above, "new");
  const synced: number[] = [];
  const handle = await open(above);
  t.mock.method(Object.getPrototypeOf(handle), "sync", async function (this: FileHandle) {
    const { ino } = await this.stat();
    // The first sync of the folder lasts until all files have been renamed into place.
    if (ino === statSync(folder).ino) await until("all files exist", () => names.every((name) => existsSync(name)));
    synced.push(ino);
  });
  await handle.close();
  const syncFile = fsync;
  t.mock.method(fs, "fsync", (file: number, done: fs.NoParamCallback) => {
    synced.push(fstatSync(file).ino);
    syncFile(file, done);
  });
  syncBuiltinESMExports();
  const writer = new DownloadWriter();
  const names = Array.from({ length: 40 }, (_, at) => join(folder, `${at}`));
  const durableOnReturn = names.map(async (path) => {
    await writer.write(path, Buffer.from("bytes"));
    return [statSync(path).ino, statSync(folder).ino, statSync(above).ino].every((ino) => synced.includes(ino));
  });
  assert.deepEqual(new Set(await Promise.all(durableOnReturn)), new Set([true]));
  t.mock.restoreAll();
  syncBuiltinESMExports();
  const countOf = (path: string) => synced.filter((ino) => ino === statSync(path).ino).length;
  assert.deepEqual([countOf(folder), countOf(above)], [2, 1]);
});
