import assert from "node:assert/strict";
import { test } from "node:test";
import { StagingSequence } from "../../../node/storage/blobs/staging-sequence.ts";
import { FailStop } from "../../../node/storage/disk/fail-stop.ts";
import { layoutOf } from "../../../node/storage/disk/layout.ts";
import { spyDisk, systemError } from "../spy-disk.ts";
import { onEachDisk } from "../test-disks.ts";

onEachDisk((newLocation) => {
  test("Staging sequence: numbers increase across clean and unclean restarts, and the boot count does not exhaust them", async () => {
    const { path, disk } = await newLocation();
    await disk.makeDirectory(path);
    const open = (boots: number) =>
      StagingSequence.open({ layout: layoutOf(path), disk, failStop: new FailStop(), boots });
    // The last boot that a release without the sequence file could handle, followed by some that it could not.
    let last = 262_143 * 2 ** 35;
    for (let boots = 262_144; boots < 262_244; boots += 1) {
      const sequence = await open(boots);
      await sequence.reserve();
      const next = sequence.next();
      assert.ok(next > last, `${next} after ${last}`);
      last = next;
      if (boots % 2 === 0) await sequence.close();
    }
    assert.ok(Number.MAX_SAFE_INTEGER - last > 2 ** 33);
    assert.equal((await open(262_244)).last, (await open(300_000)).last, "a boot that stores nothing uses no numbers");
  });

  test("Staging sequence: without its file, the sequence resumes above any number that an earlier boot could have issued", async () => {
    const { path, disk } = await newLocation();
    await disk.makeDirectory(path);
    const layout = layoutOf(path);
    const open = (boots: number) => StagingSequence.open({ layout, disk, failStop: new FailStop(), boots });
    const sequence = await open(7);
    await sequence.reserve();
    const issued = sequence.next();
    await sequence.close();
    await disk.unlink(layout.staged);
    assert.ok((await open(8)).last > issued);
  });

  test("Staging sequence: on a full disk, opening and closing succeed, and reserving fails with not-enough-space", async () => {
    const { path, disk: innerDisk } = await newLocation();
    await innerDisk.makeDirectory(path);
    const disk = spyDisk(innerDisk);
    disk.before = ({ operation }) => {
      if (operation === "create") throw systemError("ENOSPC");
    };
    const sequence = await StagingSequence.open({ layout: layoutOf(path), disk, failStop: new FailStop(), boots: 1 });
    await assert.rejects(sequence.reserve(), { code: "not-enough-space" });
    // Closing waits for a reservation in flight, but does not share its failure.
    const closed = await StagingSequence.open({ layout: layoutOf(path), disk, failStop: new FailStop(), boots: 1 });
    await Promise.all([assert.rejects(closed.reserve(), { code: "not-enough-space" }), closed.close()]);
    disk.before = () => undefined;
    await sequence.reserve();
    assert.ok(sequence.next() > 0);
  });
});
