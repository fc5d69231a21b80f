import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { type ServerManifest, serverLayout } from "../../node/server/directory/server-directory.ts";
import { resetDirectory } from "../../node/server/directory/write-directory.ts";
import { layoutOf } from "../../node/storage/disk/layout.ts";

test("Reset: on another disk, it deletes the data of removed nodes too, and keeps what is not its own", async (t) => {
  const folder = mkdtempSync(join(tmpdir(), "deposito-reset-"));
  t.after(() => rmSync(folder, { recursive: true }));
  const [disk, layout] = [join(folder, "disk"), serverLayout(folder)];
  for (const name of ["data", "removed-n2", "removed-photos"]) mkdirSync(join(disk, name), { recursive: true });
  symlinkSync(disk, layout.state);
  for (const path of [layout.manifest, layoutOf(join(disk, "removed-n2")).hardState]) writeFileSync(path, "{}");

  await resetDirectory({ layout, manifest: {} as ServerManifest, secrets: {} });

  assert.deepEqual(readdirSync(disk), ["removed-photos"]);
});
