import assert from "node:assert/strict";
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { test } from "node:test";
import { maxOpenFiles } from "../../../node/storage/system/open-file-limit.ts";
import { systemError } from "../spy-disk.ts";

test("Open-file limit: a system without /proc is assumed to allow 4096 files", (t) => {
  const read = t.mock.method(fs, "readFileSync", () => {
    throw systemError("ENOENT");
  });
  syncBuiltinESMExports();
  try {
    assert.equal(maxOpenFiles(), 4096);
  } finally {
    read.mock.restore();
    syncBuiltinESMExports();
  }
});
