import assert from "node:assert/strict";
import { existsSync, writeFileSync } from "node:fs";
import { type TestContext, test } from "node:test";
import { type ServerManifest, serverLayout } from "../../node/server/directory/server-directory.ts";
import { lockServerDirectory, resetDirectory } from "../../node/server/directory/write-directory.ts";
import { systemDisk } from "../../node/storage/system/system-disk.ts";
import { temporaryFolder } from "../support/serve.ts";

/** A directory whose lock is held until the first attempt to take it has failed. */
async function brieflyLocked(t: TestContext, disks: ServerManifest["disks"]) {
  const layout = serverLayout(temporaryFolder(t));
  const held = await lockServerDirectory(layout);
  writeFileSync(layout.manifest, "{}");
  const take = systemDisk.lock.bind(systemDisk);
  const takeThenRelease = async (path: string) => {
    try {
      return await take(path);
    } finally {
      await held.release();
    }
  };
  t.mock.method(systemDisk, "lock", takeThenRelease, { times: 1 });
  return { layout, manifest: { disks } as ServerManifest, secrets: {} };
}

test("Reset: it waits while a running server tries one of its disks again", async (t) => {
  const directory = await brieflyLocked(t, [{ nodeId: "n2", path: "/other", peerPort: 9003 }]);
  await resetDirectory(directory);
  assert.equal(existsSync(directory.layout.manifest), false);
});

test("Reset: it refuses at once if a server's only disk is in use", async (t) => {
  const directory = await brieflyLocked(t, []);
  await assert.rejects(resetDirectory(directory), { code: "data-directory-in-use" });
  assert.equal(existsSync(directory.layout.manifest), true);
});
