import assert from "node:assert/strict";
import { mkdirSync, realpathSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { fileSystemWarnings, readMounts } from "../../../node/storage/system/mounts.ts";
import { temporaryDirectory } from "../support.ts";

test("Mounts: a data directory gets one warning for each unsafe file system that holds a part of it", async () => {
  const root = realpathSync(dirname(await temporaryDirectory()));
  const mounts = [
    ["my pool/disk", "xfs"],
    ["my pool", "autofs"],
    ["my pool", "fuse.mergerfs"],
    ["split/blobs", "exfat"],
  ] as const;
  for (const path of ["my pool/disk", "my pool2", "split/blobs"]) mkdirSync(join(root, path), { recursive: true });
  symlinkSync(join(root, "my pool"), join(root, "link"));
  const lines = mounts.map(
    ([path, type]) => `40 1 0:9 / ${join(root, path).replaceAll(" ", "\\040")} rw shared:1 - ${type} source rw\n`,
  );
  writeFileSync(join(root, "table"), lines.join(""));
  const warnings = (path: string) => fileSystemWarnings(join(root, path), readMounts(join(root, "table"))).join("\n");
  for (const path of ["my pool", "link/not/created"])
    assert.match(warnings(path), /^.*my pool is a mergerfs pool.* one directory on each underlying disk instead$/);
  assert.match(warnings("split"), /^.*blobs is an exFAT file system.*$/);
  for (const path of ["my pool/disk/data", "my pool2"]) assert.equal(warnings(path), "");
  assert.deepEqual(readMounts(join(root, "no table")), []);
});
