import assert from "node:assert/strict";
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { layoutOf } from "../../../node/storage/disk/layout.ts";
import { decodeSlot, encodeSlot, slotBytes } from "../../../node/storage/log/hard-state-slot.ts";
import { damageFile, Store } from "./walk.ts";

test("A single server's catalog", async (t) => {
  const { server, folder, store } = await Store.create(t);
  const layout = layoutOf(join(store.directory, ".deposito", "data"));
  const isReported = (name: string) =>
    server.until(`the repair of ${name} is reported`, async () =>
      new RegExp(`metadata-repaired.*${name}`).test(await store.problems()),
    );
  await store.start();
  await store.change(0, 5);
  assert.doesNotMatch(await store.problems(), /metadata-repaired/);
  await server.stop();

  await t.test("is used again if it was marked as damaged but is intact, even without a spare", async () => {
    const file = readFileSync(layout.hardState);
    for (const at of [0, 4096]) {
      const { sequence, state } = decodeSlot(file.subarray(at, at + slotBytes)) ?? assert.fail();
      encodeSlot(sequence, { ...state, catalogCondemned: true }).copy(file, at);
    }
    writeFileSync(layout.hardState, file);
    rmSync(layout.spareCatalog, { force: true });
    const settings = join(folder, "settings.json");
    writeFileSync(settings, JSON.stringify({ repair: { scrubIntervalHours: 0.001 } }));
    await store.start("--config", settings);
    await store.compare();
    await isReported("catalog-1");
  });

  await t.test("gets a new spare when the scrub finds the old one damaged", async () => {
    // A renewal may replace the damaged file before the scrub reads it.
    await server.until("the damage is reported", async () => {
      if ((await store.problems()).includes("spare-catalog")) return true;
      writeFileSync(layout.spareCatalog, "damage", { flag: "r+" });
      return false;
    });
  });

  await t.test("stays for a salvage, which the start names, if its spare is damaged too", async () => {
    await server.stop();
    for (const path of [layout.spareCatalog, join(layout.catalog(1), "CURRENT")]) damageFile(path, "truncation");
    await assert.rejects(store.start());
    assert.ok(server.stderr.includes(`deposito salvage ${store.directory} --dry-run`), server.stderr);
    assert.ok(existsSync(layout.catalog(1)));
  });
});
