import assert from "node:assert/strict";
import { test } from "node:test";
import { noNodeTotals } from "../../../node/catalog/tables/totals.ts";
import { diskUsage } from "../../../node/maintenance/disk/disk-usage.ts";

const counted = { files: 3, bytes: 30 };
const usage = () => counted;

test("Disk usage: until a node has counted its disk it tells what the catalog names there, and that it has not", () => {
  const replicas = { ...noNodeTotals, present: 1000, bytes: 5000 };
  const starting = { isCounted: false, hasUnknownBlobs: false, usage };
  assert.deepEqual(diskUsage(starting, replicas), { files: 1000, bytes: 5000, isCounted: false });
  assert.deepEqual(diskUsage({ ...starting, isCounted: true }, replicas), { ...counted, isCounted: true });
  assert.deepEqual(diskUsage(starting), { files: 0, bytes: 0, isCounted: false });
});

test("Disk usage: a disk of which a part cannot be read is not counted", () => {
  assert.deepEqual(diskUsage({ isCounted: true, hasUnknownBlobs: true, usage }), { ...counted, isCounted: false });
});
