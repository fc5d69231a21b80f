import assert from "node:assert/strict";
import { test } from "node:test";
import { silentLogger as logger } from "../../../../node/base/telemetry/logger.ts";
import { SegmentIndex } from "../../../../node/storage/blobs/segments/segment-index.ts";
import { FailStop } from "../../../../node/storage/disk/fail-stop.ts";
import { layoutOf } from "../../../../node/storage/disk/layout.ts";
import { systemDisk } from "../../../../node/storage/system/system-disk.ts";
import { spyDisk } from "../../spy-disk.ts";
import { temporaryFolder } from "../builders.ts";

test("Segment index: a checkpoint or a mark syncs all earlier writes, because a restart drops what follows a lost one", async (t) => {
  const folder = await temporaryFolder();
  const disk = spyDisk(systemDisk);
  const layout = layoutOf(folder.path);
  const index = await SegmentIndex.open({ layout, disk, failStop: new FailStop(), logger, onDamage: assert.fail });
  t.after(() => index.close().then(() => folder.remove()));
  const operations: string[] = [];
  disk.before = async ({ operation }) => void operations.push(operation);
  for (const write of [() => index.checkpoint(2), () => index.compacting.add(1)]) {
    await write();
    assert.deepEqual(operations.splice(0).slice(-2), ["level-write", "level-sync"]);
  }
});
