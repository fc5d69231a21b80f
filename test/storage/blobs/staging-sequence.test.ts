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
      const numbers = await open(boots);
      await numbers.reserve();
      const next = numbers.next();
      assert.ok(next > last, `${next} after ${last}`);
      last = next;
      if (boots % 2 === 0) await numbers.close();
    }
    assert.ok(Number.MAX_SAFE_INTEGER - last > 2 ** 33);
    assert.equal((await open(262_244)).last, (await open(300_000)).last, "a boot that stores nothing uses no numbers");
  });

  test("Staging sequence: without its file, the sequence resumes above any number that an earlier boot could have issued", async () => {
    const { path, disk } = await newLocation();
    await disk.makeDirectory(path);
    const layout = layoutOf(path);
    const open = (boots: number) => StagingSequence.open({ layout, disk, failStop: new FailStop(), boots });
    const numbers = await open(7);
    await numbers.reserve();
    const given = numbers.next();
    await numbers.close();
    await disk.unlink(layout.staged);
    assert.ok((await open(8)).last > given);
  });

  test("Staging sequence: on a full disk, opening succeeds and reserving fails with not-enough-space", async () => {
    const { path, disk: bare } = await newLocation();
    await bare.makeDirectory(path);
    const disk = spyDisk(bare);
    disk.before = ({ operation }) => {
      if (operation === "create") throw systemError("ENOSPC");
    };
    const numbers = await StagingSequence.open({ layout: layoutOf(path), disk, failStop: new FailStop(), boots: 1 });
    await assert.rejects(numbers.reserve(), { code: "not-enough-space" });
    disk.before = () => undefined;
    await numbers.reserve();
    assert.ok(numbers.next() > 0);
  });
});
