import assert from "node:assert/strict";
import { mkdir, readdir, rename, rm, rmdir } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";

import { put, requireCatalog } from "./catalog/catalog-rows.ts";
import { entries, layout, openStores, temporaryDirectory, vote, withStores } from "./support.ts";

/** Creates a directory with data in both tables and write-ahead logs. */
async function written(): Promise<string> {
  const path = await temporaryDirectory();
  for (const from of [2, 12]) // the second start flushes the previous write-ahead log to a table
    await withStores(path, async ({ log, catalog }) => {
      await log.persist({ hardState: vote(2), append: entries(from, from + 9, 2) });
      await requireCatalog(catalog).write([put(`k${from}`, "v")], { sync: true });
    });
  return path;
}

async function assertIntact(path: string): Promise<void> {
  await withStores(path, async ({ log, catalog }) => {
    assert.deepEqual([log.recovered.lostAcks, log.recovered.lastIndex], [false, 21]);
    assert.equal(requireCatalog(catalog).get(Buffer.from("k2"))?.toString(), "v");
  });
}

for (const what of ["log", "catalog"] as const)
  test(`Start: a missing ${what} file, as in a partial copy, is not replaced without a spare, and nothing is lost once it is restored`, async () => {
    const path = await written();
    await rm(layout(path).spareLog);
    const folder = layout(path)[what](1);
    const names = await readdir(folder);
    const needed = names.filter((name) => /\.(ldb|log)$|^CURRENT$|^MANIFEST/.test(name));
    assert.ok(needed.length >= 4, names.join());
    for (const name of needed) {
      await rename(join(folder, name), `${path}-away`);
      if (what === "catalog" && name !== "CURRENT")
        await withStores(path, async ({ catalog }) => assert.equal(catalog, undefined));
      else await assert.rejects(openStores(path), { code: "storage-failed", message: new RegExp(`ENOENT.*${name}`) });
      await rename(`${path}-away`, join(folder, name));
    }
    await rename(folder, `${path}-away`);
    await assert.rejects(openStores(path), { code: "storage-failed", message: /ENOENT.*CURRENT/ });
    await rename(`${path}-away`, folder);
    await assertIntact(path);
  });

for (const what of ["log", "catalog"] as const)
  for (const ending of [".ldb", ".log"])
    test(`Start: an unreadable ${ending} file of the ${what} fails the start, and nothing is lost once it is readable again`, async () => {
      const [path, away] = [await written(), await temporaryDirectory()];
      await mkdir(away);
      const folder = layout(path)[what](1);
      const names = (await readdir(folder)).filter((name) => name.endsWith(ending));
      assert.ok(names.length > 0);
      for (const name of names) {
        await rename(join(folder, name), join(away, name));
        await mkdir(join(folder, name));
      }

      await assert.rejects(openStores(path), {
        code: "storage-failed",
        message: /cannot be read now.*start the node again/,
      });

      for (const name of names) {
        await rmdir(join(folder, name));
        await rename(join(away, name), join(folder, name));
      }
      await assertIntact(path);
    });
