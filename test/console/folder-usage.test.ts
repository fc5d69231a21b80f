/** Tests when the console shows the stored totals of buckets, and when it scans. */

import assert from "node:assert/strict";
import { test } from "node:test";
import type { DepositoClient } from "../../client/index.ts";
import { FakePage } from "./support/fake-page.ts";

await FakePage.open();
const { folderUsage, refreshFolderUsage } = await import("../../console/state/files/folder-usage.ts");

let bucketReads = 0;

/** Returns the file count that the list shows for the bucket `big`, which a scan would find to be 1. */
async function shownFiles(stored: number | undefined, topFolders = ["big/"]): Promise<number | undefined> {
  const sum = { bytes: 0, replicaBytes: 0, folderMarkers: 1 };
  const api = {
    account: async () => ({ files: stored ?? 5_000_000 }),
    buckets: async () => {
      bucketReads += 1;
      return [{ name: "big", usage: stored && { ...sum, files: stored + 1 } }];
    },
    list: () => topFolders.map((prefix) => ({ prefix })),
    usage: async () => ({ folders: [{ ...sum, prefix: "big/", files: 2, modifiedAt: "2026-01-01T00:00:00Z" }] }),
  } as unknown as DepositoClient;
  // The same folder is not loaded again at once.
  for (const folder of ["big/", ""]) await refreshFolderUsage(folder, api);
  return folderUsage.value.get("big/")?.files;
}

test("Console: large buckets are not scanned, unless a top-level folder has no stored totals", async () => {
  assert.equal(await shownFiles(5_000_000), 5_000_000);
  assert.equal(await shownFiles(5_000_000, ["big/", "No bucket/"]), 1);
  assert.equal(await shownFiles(undefined), 1);
});

test("Console: few files are scanned without a list of the buckets", async () => {
  bucketReads = 0;
  assert.deepEqual([await shownFiles(10), bucketReads], [1, 0]);
});
