import assert from "node:assert/strict";
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import files from "node:fs/promises";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { findServerDirectory, serverLayout } from "../../node/server/directory/server-directory.ts";
import { resetDirectory } from "../../node/server/directory/write-directory.ts";
import { layoutOf } from "../../node/storage/disk/layout.ts";
import { systemDisk } from "../../node/storage/system/system-disk.ts";

const manifestOf = (cluster: string) => JSON.stringify({ cluster, nodeId: "n1", machine: "m1", peerPort: 1 });

test("Reset: on another disk, it deletes the data of removed nodes too, and keeps what is not its own", async (t) => {
  const folder = mkdtempSync(join(tmpdir(), "deposito-reset-"));
  t.after(() => rmSync(folder, { recursive: true }));
  const [disk, layout] = [join(folder, "disk"), serverLayout(folder)];
  for (const name of ["data", "removed-n2", "removed-photos"]) mkdirSync(join(disk, name), { recursive: true });
  symlinkSync(disk, layout.state);
  writeFileSync(layout.manifest, manifestOf("store"));
  writeFileSync(layoutOf(join(disk, "removed-n2")).hardState, "{}");

  await resetDirectory(findServerDirectory(folder) ?? assert.fail());

  assert.deepEqual(readdirSync(disk), ["removed-photos"]);
});

test("Reset: it keeps a node whose disk was mounted while the operator confirmed another", async (t) => {
  const layout = serverLayout(mkdtempSync(join(tmpdir(), "deposito-reset-")));
  t.after(() => rmSync(layout.root, { recursive: true }));
  mkdirSync(layout.data, { recursive: true });
  writeFileSync(layout.manifest, manifestOf("mistake"));
  const confirmed = findServerDirectory(layout.root) ?? assert.fail();
  writeFileSync(layout.manifest, manifestOf("store"));

  await assert.rejects(resetDirectory(confirmed), /now holds node n1 of the cluster store/);

  assert.equal(findServerDirectory(layout.root)?.manifest.cluster, "store");
});

function oneOfSeveralDisks(t: TestContext) {
  const layout = serverLayout(mkdtempSync(join(tmpdir(), "deposito-reset-")));
  t.after(() => rmSync(layout.root, { recursive: true, force: true }));
  mkdirSync(layout.data, { recursive: true });
  const disks = [{ nodeId: "n2", path: "/other", peerPort: 2 }];
  writeFileSync(layout.manifest, JSON.stringify({ ...JSON.parse(manifestOf("store")), disks }));
  return findServerDirectory(layout.root) ?? assert.fail();
}

test("Reset: a disk that was unmounted while the operator confirmed is not called reset, and no new disk is marked", async (t) => {
  const confirmed = oneOfSeveralDisks(t);
  rmSync(confirmed.layout.state, { recursive: true });

  await assert.rejects(resetDirectory(confirmed), /no longer holds its node/);

  assert.deepEqual(readdirSync(confirmed.layout.root), []);
});

test("Reset: it succeeds if a start creates the new disk's folder first", async (t) => {
  const confirmed = oneOfSeveralDisks(t);
  t.mock.method(systemDisk, "lock", async () => ({ release: async () => mkdirSync(confirmed.layout.state) }));

  await resetDirectory(confirmed);

  assert.deepEqual(readdirSync(confirmed.layout.root, { recursive: true }), [".deposito"]);
});

test("Reset: it does not create the directory again if its disk is unmounted after the deletion", async (t) => {
  const confirmed = oneOfSeveralDisks(t);
  const { root } = confirmed.layout;
  const { mock } = t.mock.method(files, "rm", async (path: string) => {
    if (existsSync(path)) rmSync(root, { recursive: true });
  });
  syncBuiltinESMExports();
  t.after(() => {
    mock.restore();
    syncBuiltinESMExports();
  });

  await assert.rejects(resetDirectory(confirmed), { code: "ENOENT", syscall: "mkdir" });

  assert.equal(existsSync(root), false);
});
