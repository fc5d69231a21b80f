/** Tests deleting and restoring top-level folders in the console, against a real node and without a browser. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { InProcessServer, root } from "../server/in-process-server.ts";
import { FakePage } from "./support/fake-page.ts";

await FakePage.open();
const { endpoints, signInClient } = await import("../../console/state/session.ts");
const { batchProgress, runBatch } = await import("../../console/state/files/batch.ts");
const { folderEntry } = await import("../../console/state/files/entries.ts");
const { runTrashJob, trashJob } = await import("../../console/state/history/trash-job.ts");

test("Console: deleting and restoring a bucket", async (t) => {
  const server = await InProcessServer.create(t);
  await server.start();
  const api = server.client();
  endpoints.value = [server.apiUrl];
  await signInClient({ clientId: root.id, secret: root.secret });
  await api.rules.set({ folder: "", keepVersionsDays: 1, deleteAfterDays: 7 });
  const remove = (folder: string) => runBatch([folderEntry(folder, "")], { type: "remove", canUndo: true }, 1);
  const rulesIn = async (prefix: string) => (await api.rules.list()).filter(({ folder }) => folder.startsWith(prefix));
  const trashOf = (prefix: string) => Array.fromAsync(api.versions.list({ prefix, deleted: true }));

  for (const [bucket, rule, stays] of [
    ["long/", { folder: "long/", keepVersionsDays: 365 }, false],
    ["archive/", { folder: "archive/", keepVersionsDays: 365, deleteAfterDays: 0 }, true],
    ["nested/", { folder: "nested/sub/", keepVersionsDays: 365 }, true],
  ] as const)
    await t.test(`Undo leaves ${bucket} with the rules that it had`, async () => {
      await api.rules.set(rule);
      await api.put(`${bucket}sub/a`, "a");
      await remove(bucket);
      assert.deepEqual(batchProgress.value?.buckets, stays ? [bucket] : []);
      await batchProgress.value?.undo?.();
      assert.partialDeepStrictEqual(batchProgress.value, { task: { type: "restore" }, done: 1, error: undefined });
      assert.deepEqual(await rulesIn(bucket), [rule]);
    });

  await t.test("a bucket that stayed for its rules can be deleted once its trash is empty", async () => {
    await remove("archive/");
    await runTrashJob("purge", await trashOf("archive/"));
    await remove("archive/");
    assert.deepEqual([batchProgress.value?.buckets, await rulesIn("archive/")], [[], []]);
  });

  await t.test("Undo and Restore name the settings that do not return with a bucket", async () => {
    const returned = [{ name: "site/", omitted: ["publication"] }];
    await api.put("site/a", "a");
    await api.publish("site/");
    await remove("site/");
    await batchProgress.value?.undo?.();
    assert.partialDeepStrictEqual(batchProgress.value?.returned, returned);
    await api.publish("site/");
    await remove("site/");
    await runTrashJob("restore", await trashOf("site/"));
    assert.partialDeepStrictEqual(trashJob.value?.returned, returned);
  });

  await t.test("restoring from the trash ends the offer to undo the deletion", async () => {
    await remove("long/");
    await runTrashJob("restore", await trashOf("long/"));
    assert.equal(batchProgress.value, undefined);
  });
});
