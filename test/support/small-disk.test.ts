import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { openSmallDisk, whyNoSmallDisk } from "./small-disk.ts";

const skip = await whyNoSmallDisk();

test("Small disk: can be filled and freed on demand, and disappears when it is closed", {
  skip,
}, async () => {
  const disk = await openSmallDisk(4);
  const write = (name: string, sizeBytes: number) => writeFileSync(join(disk.path, name), Buffer.alloc(sizeBytes));
  write("before", 1 << 20);
  disk.fill(8192);
  assert.throws(() => write("more", 1 << 20), { code: "ENOSPC" });
  write("small", 0);
  disk.free();
  write("more", 1 << 20);
  disk.fillInodes(1);
  write("last", 0);
  assert.throws(() => write("one too many", 0), { code: "ENOSPC" });
  disk.free();
  write("one too many", 0);
  await disk.close();
  assert.ok(!existsSync(disk.path));
});

test("Small disk: a process that exits without closing it leaves no folder", { skip }, () => {
  const source = `import { openSmallDisk } from ${JSON.stringify(new URL("small-disk.ts", import.meta.url).href)};
    process.stdout.write((await openSmallDisk(1)).path);`;
  const { stdout } = spawnSync(process.execPath, ["--input-type=module", "--eval", source], { encoding: "utf8" });
  const folder = /\/proc\/\d+\/root(.+)/.exec(stdout)?.[1];
  assert.ok(folder !== undefined && !existsSync(folder), stdout);
});
