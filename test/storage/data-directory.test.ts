import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { link, mkdir, rm, stat, symlink, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { after, test } from "node:test";
import { hasCode } from "../../node/base/errors.ts";
import { logIndex, newIncarnation, term } from "../../node/base/ids.ts";
import type { DataDirectory } from "../../node/storage/types.ts";
import { spyDisk, systemError } from "./spy-disk.ts";
import {
  appliedRow,
  base,
  contentOf,
  entries,
  founding,
  openDirectory,
  openStores,
  temporaryDirectory,
  withStores,
} from "./support.ts";
import { onEachDisk, putFile } from "./test-disks.ts";

async function opened(directory: DataDirectory) {
  const stores = await directory.open();
  return { log: stores.log, catalog: stores.catalog, installCatalog: () => stores.installCatalog() };
}

onEachDisk((newLocation) => {
  test("data directory: a missing directory is blank, and contains only the lock until it is claimed", async () => {
    const { path, disk } = await newLocation();
    const directory = await openDirectory({ path, disk });
    assert.equal(directory.identity, undefined);
    assert.deepEqual([...(await disk.names(path))], ["lock"]);
    await directory.close();
  });

  test("data directory: an empty mount point with lost+found is blank", async () => {
    const { path, disk } = await newLocation();
    await disk.makeDirectory(path);
    await disk.makeDirectory(join(path, "lost+found"));
    const directory = await openDirectory({ path, disk });
    assert.equal(directory.identity, undefined);
    await directory.close();
  });

  test("data directory: after joining there is no catalog until one is installed, and the log then continues from it", async () => {
    const location = await newLocation();
    const first = await openDirectory(location);
    const { incarnation } = await first.claim(newIncarnation());
    await first.join(founding.clusterId);
    assert.deepEqual(first.identity, { nodeId: "n1", incarnation, clusterId: founding.clusterId });
    await first.close();

    // A restart before any installation changes nothing.
    const second = await openDirectory(location);
    const { log, catalog, installCatalog } = await opened(second);
    assert.deepEqual(log.recovered.base, { ...log.recovered.base, index: 0, term: 0 });
    assert.deepEqual([log.recovered.lastIndex, log.recovered.lostAcks, catalog], [0, false, undefined]);
    const installer = await installCatalog();
    const position = { index: logIndex(40), term: term(3) };
    await installer.write([appliedRow(position)]);
    await installer.complete();
    await log.reset(position);
    await second.close();

    const third = await openDirectory(location);
    const stores = await opened(third);
    assert.notEqual(stores.catalog, undefined);
    assert.equal(stores.log.recovered.base.index, 40);
    assert.equal(stores.log.recovered.lostAcks, false);
    await third.close();
  });

  test("data directory: claim and bootstrap survive restarts, and every boot is counted once", async () => {
    const location = await newLocation();
    const incarnation = newIncarnation();
    const first = await openDirectory(location);
    await first.claim(incarnation);
    assert.deepEqual(first.identity, { nodeId: "n1", incarnation, clusterId: undefined });
    assert.equal(first.boots, 1);
    await first.close();

    const second = await openDirectory(location);
    assert.deepEqual(second.identity, { nodeId: "n1", incarnation, clusterId: undefined });
    await second.bootstrap(founding, [appliedRow(base)], base);
    await second.close();

    const third = await openDirectory(location);
    assert.deepEqual(third.identity, { nodeId: "n1", incarnation, clusterId: founding.clusterId });
    assert.equal(third.boots, 3);
    const { log, catalog } = await third.open();
    assert.deepEqual(log.recovered.base, base);
    assert.equal(log.recovered.lastIndex, base.index);
    assert.notEqual(catalog, undefined);
    await third.close();
  });

  test("data directory: an interrupted bootstrap is redone from scratch", async () => {
    const { path, disk } = await newLocation();
    const failing = spyDisk(disk);
    const cut = await openDirectory({ path, disk: failing });
    await cut.claim(newIncarnation());
    failing.before = ({ operation, path: file }) => {
      // This write would commit the bootstrap.
      if (operation === "write" && basename(file) === "hard-state") throw systemError("EIO");
    };
    await assert.rejects(cut.bootstrap(founding, [appliedRow(base)], base), { code: "storage-failed" });
    await cut.close();
    await withStores({ path, disk }, async ({ log }) => assert.deepEqual(log.recovered.base, base));
  });

  test("data directory: a directory with unrelated files is refused and left unchanged", async () => {
    const { path, disk } = await newLocation();
    await disk.makeDirectory(path);
    await putFile(disk, join(path, "thesis.tex"), Buffer.alloc(0));
    await assert.rejects(
      openDirectory({ path, disk }),
      (error) => hasCode(error, "data-directory-foreign") && /thesis/.test(error.message),
    );
    assert.deepEqual([...(await disk.names(path))], ["thesis.tex"]);
  });

  test("data directory: a directory without its hard-state file is refused, not treated as blank", async () => {
    const { path, disk } = await newLocation();
    await withStores({ path, disk }, ({ log }) => log.persist({ hardState: undefined, append: entries(2, 9, 0 + 1) }));
    await disk.unlink(join(path, "hard-state"));
    await assert.rejects(
      openDirectory({ path, disk }),
      (error) => hasCode(error, "data-directory-foreign") && /add it again/.test(error.message),
    );
  });

  test("data directory: an emptied directory has no identity", async () => {
    const { path, disk } = await newLocation();
    await (await openStores({ path, disk })).directory.close();
    for (const name of await disk.names(path)) await disk.removeTree(join(path, name));
    const directory = await openDirectory({ path, disk });
    assert.equal(directory.identity, undefined);
    await directory.close();
  });

  test("data directory: another node's directory is refused, and the error names both nodes", async () => {
    const { path, disk } = await newLocation();
    await (await openStores({ path, disk })).directory.close();
    await assert.rejects(
      openDirectory({ path, disk, nodeId: "n2" }),
      (error) => hasCode(error, "data-directory-foreign") && /n1.*n2.*correct the dataDir of n2/.test(error.message),
    );
    await withStores({ path, disk }, async ({ log }) => assert.equal(log.recovered.lostAcks, false));
  });

  test("data directory: only one of two concurrent opens succeeds", async () => {
    const location = await newLocation();
    await (await openStores(location)).directory.close();
    const results = await Promise.allSettled([openDirectory(location), openDirectory(location)]);
    assert.deepEqual(results.map((result) => result.status).sort(), ["fulfilled", "rejected"]);
    for (const result of results) if (result.status === "fulfilled") await result.value.close();
  });

  test("data directory: opening removes unused log and catalog generations", async () => {
    const { path, disk } = await newLocation();
    await withStores({ path, disk }, ({ log }) => log.persist({ hardState: undefined, append: entries(2, 9, 1) }));
    for (const name of ["log-2", "catalog-7"]) await disk.makeDirectory(join(path, name));
    await withStores({ path, disk }, async ({ log }) => assert.equal((await contentOf(log, 2, 9)).length, 8));
    assert.deepEqual([...(await disk.names(path))].sort(), ["catalog-1", "hard-state", "lock", "log-1"]);
  });
});

test("data directory: a second open in the same process is refused, even through a symlink, and does not release the lock", async () => {
  const path = await temporaryDirectory();
  const { directory } = await openStores(path);
  const alias = `${path}-alias`;
  await symlink(path, alias);
  await assert.rejects(openDirectory(path), { code: "data-directory-in-use" });
  await assert.rejects(openDirectory(alias), { code: "data-directory-in-use" });
  assert.equal(await openInChild(path), "data-directory-in-use");
  await directory.close();
  assert.equal(await openInChild(path), "opened");
});

test("data directory: a damaged lock is repaired, keeps its other files, and still excludes another process", async () => {
  const path = await temporaryDirectory();
  await (await openStores(path)).directory.close();
  const inLock = (name: string) => join(path, "lock", name);
  await link(inLock("LOCK"), inLock("other"));
  await writeFile(inLock("MANIFEST-000001"), "");
  for (const current of ["MANIFEST-000001\n", "MANIFEST-9\n", "", "\0".repeat(16)]) {
    await writeFile(inLock("CURRENT"), current);
    const repaired: string[] = [];
    const directory = await openDirectory({ path, repairs: { record: (each) => repaired.push(each) } });
    assert.deepEqual(repaired, [join(path, "lock")]);
    // A second process that has seen the same damage takes this step late.
    await rm(inLock("CURRENT"));
    if (current === "") assert.equal(await openInChild(path), "data-directory-in-use");
    await directory.close();
  }
  assert.equal((await stat(inLock("LOCK"))).nlink, 2);
});

test("data directory: the error for a lock that cannot be acquired, such as another user's, lists what to check", async () => {
  const path = await temporaryDirectory();
  await mkdir(path);
  await writeFile(join(path, "lock"), "");
  await assert.rejects(openDirectory(path), {
    code: "storage-failed",
    message: /Check its owner and permissions, that its disk is mounted, healthy and not full/,
  });
});

test("data directory: the lock of a killed process is released immediately", async () => {
  const path = await temporaryDirectory();
  await (await openStores(path)).directory.close();
  const holder = child(path);
  await once(holder.stdout, "data");
  await assert.rejects(openDirectory(path), { code: "data-directory-in-use" });
  holder.kill("SIGKILL");
  await once(holder, "exit");
  await withStores(path, async ({ log }) => assert.equal(log.recovered.lostAcks, false));
});

/** Starts a process that opens `path`, prints the result, and keeps running. */
function child(path: string) {
  const process = spawn(globalThis.process.execPath, [join(import.meta.dirname, "open-child.ts"), path], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  after(() => process.kill("SIGKILL"));
  return process;
}

async function openInChild(path: string): Promise<string> {
  const process = child(path);
  const [output] = await once(process.stdout, "data");
  process.kill("SIGKILL");
  await once(process, "exit");
  return String(output).trim();
}
