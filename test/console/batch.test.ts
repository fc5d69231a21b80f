/** Tests the console's selection and batch actions against a fake node, without a browser. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { until } from "../support/until.ts";
import { FakePage } from "./support/fake-page.ts";

test("Console: selection and batch actions", async (t) => {
  const page = await FakePage.open();
  const { signInClient, signOut } = await import("../../console/state/session.ts");
  const { readListing, rows } = await import("../../console/state/files/listing.ts");
  const { setSelection, selectRangeTo, selectedEntries, moveCursor } = await import(
    "../../console/state/files/selection.ts"
  );
  const { runBatch, isBatchRunning, stopBatch, batchProgress } = await import("../../console/state/files/batch.ts");
  const names = () => selectedEntries.value.map(({ name }) => name);
  const left = () => [...page.files.keys()].map((key) => key.slice("ann ".length));
  const remove = () =>
    runBatch(selectedEntries.value, { type: "remove", canUndo: false }, selectedEntries.value.length);
  /** Lists ten files and selects them all. */
  const selectTen = async () => {
    page.files.clear();
    for (let at = 0; at < 10; at += 1) page.store("ann", `f${at}`, `${at}`);
    await readListing();
    setSelection(rows.value, true);
    batchProgress.value = undefined;
  };
  await signInClient({ clientId: "ann", secret: page.secret });

  await t.test("a range selection always starts at the anchor, as with Shift", async () => {
    await selectTen();
    const file = (at: number) => rows.value[at] as (typeof rows.value)[number];
    moveCursor(file(4));
    selectRangeTo(file(6));
    assert.deepEqual(names(), ["f4", "f5", "f6"]);
    selectRangeTo(file(3));
    assert.deepEqual(names(), ["f3", "f4"]);
  });

  await t.test(
    "deletion skips files replaced since they were selected, and tolerates files that are already deleted",
    async () => {
      await selectTen();
      page.store("ann", "f3", "another");
      page.files.delete("ann f5");
      await remove();
      assert.partialDeepStrictEqual(batchProgress.value, {
        total: 10,
        done: 9,
        refused: ["f3"],
        error: undefined,
        isFinished: true,
      });
      assert.deepEqual(left(), ["f3"]);
      await readListing();
      assert.deepEqual(names(), [], "the replacement is not selected");
    },
  );

  await t.test("a selected folder includes its files at any depth", async () => {
    page.files.clear();
    for (const name of ["a/1", "a/b/2", "ab", "c"]) page.store("ann", name, name);
    await readListing();
    setSelection(rows.value.slice(0, 1), true);
    await remove();
    assert.deepEqual(left(), ["ab", "c"]);
    await until("both rows are listed", () => rows.value.length === 2);
  });

  await t.test(
    "an error that affects all files stops the batch, is reported, and leaves the rest selected",
    async () => {
      await selectTen();
      let deleteCount = 0;
      page.refuses = (method) => method === "DELETE" && ++deleteCount > 4;
      await remove();
      page.refuses = () => false;
      assert.ok(batchProgress.value?.error instanceof Error);
      assert.deepEqual([batchProgress.value.done, batchProgress.value.isFinished], [4, true]);
      await until("the remaining files are listed", () => names().join() === left().join());
    },
  );

  await t.test("a batch stops on request and on sign-out, after the requests in flight", async () => {
    for (const end of [stopBatch, signOut]) {
      page.files.clear();
      for (let at = 0; at < 5000; at += 1) page.store("ann", `f${at}`, "");
      await readListing();
      setSelection(rows.value, true);
      const held = Promise.withResolvers<void>();
      page.before = (method) => (method === "POST" ? held.promise : undefined);
      const removing = remove();
      await until("the batch runs", () => isBatchRunning.value);
      end();
      held.resolve();
      await removing;
      assert.ok(left().length >= 2000, `${left().length} are left`);
    }
    await until("the batch ends", () => batchProgress.value === undefined);
    assert.deepEqual(names(), []);
  });
});
