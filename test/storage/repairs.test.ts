import assert from "node:assert/strict";
import { mkdir, writeFile } from "node:fs/promises";
import { type TestContext, test } from "node:test";
import { silentLogger } from "../../node/base/telemetry/logger.ts";
import { layoutOf } from "../../node/storage/disk/layout.ts";
import { Repairs } from "../../node/storage/repairs.ts";
import { systemDisk } from "../../node/storage/system/system-disk.ts";
import { temporaryFolder } from "./blobs/builders.ts";

async function directory(t: TestContext) {
  const { path, remove } = await temporaryFolder();
  t.after(remove);
  const layout = layoutOf(path);
  await mkdir(layout.lock);
  const runOn = async (day: number, beforeOpen: readonly string[] = [], afterOpen: readonly string[] = []) => {
    const repairs = new Repairs({ clock: { wallMs: () => day * 86_400_000 }, logger: silentLogger });
    for (const name of beforeOpen) repairs.record(name);
    await repairs.open(systemDisk, path);
    for (const name of afterOpen) repairs.record(name);
    await repairs.close();
    return repairs.recent.map((repair) => repair.path);
  };
  return { layout, runOn };
}

test("Repairs: each path is reported for a week after its last repair, across restarts", async (t) => {
  const { runOn } = await directory(t);
  await runOn(0, ["a", "b"]);
  await runOn(1, [], ["a"]);

  assert.deepEqual([await runOn(6), await runOn(7), await runOn(8)], [["b", "a"], ["a"], []]);
});

test("Repairs: a list that is damaged, or cannot be saved, fails nothing", async (t) => {
  const { layout, runOn } = await directory(t);
  await writeFile(layout.repairs, "damaged");
  await mkdir(`${layout.repairs}.new`);

  assert.deepEqual(await runOn(0, [], ["a"]), [layout.repairs, "a"]);
});
