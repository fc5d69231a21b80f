import assert from "node:assert/strict";
import { statfsSync } from "node:fs";
import { after, before, describe, test } from "node:test";
import { hasCode } from "../../../../node/base/errors.ts";
import { newBlobId } from "../../../../node/base/ids.ts";
import { openSmallDisk, type SmallDisk, whyNoSmallDisk } from "../../../support/small-disk.ts";
import { type BlobHarness, blobHarness } from "../blob-harness.ts";
import { blobOf, readBack, rejectsWith, stream, type TestBlob } from "../builders.ts";

const MiB = 1024 * 1024;
const skip = await whyNoSmallDisk();

describe("File blob store: a real disk of 8 MiB", { skip }, () => {
  let disk: SmallDisk;
  let harness: BlobHarness;
  before(async () => {
    disk = await openSmallDisk(8);
    harness = await blobHarness({ dataDir: disk.path });
  });
  after(async () => {
    await harness.close();
    await disk.close();
  });

  test("a blob that does not fit is rejected without leftovers, earlier blobs are intact, and the store keeps working", async () => {
    const kept: TestBlob[] = [];
    await (await harness.store.stage(newBlobId(), undefined)).cancel(); // the first call creates the sequence number file, which stays
    const freeBefore = statfsSync(disk.path).bfree;
    await rejectsWith("not-enough-space", stream(harness.store, blobOf(12 * MiB), MiB));
    assert.equal(await harness.stagesOnDisk(), 0);
    assert.equal(statfsSync(disk.path).bfree, freeBefore, "the space is free again");

    const fill = async () => {
      for (;;) {
        const blob = blobOf(300_000);
        await stream(harness.store, blob);
        kept.push(blob);
      }
    };
    await assert.rejects(fill(), (error) => hasCode(error, "not-enough-space"));
    const small = Array.from({ length: 200 }, () => blobOf(3000));
    await rejectsWith("not-enough-space", harness.store.store(small));
    for (const { info } of small) await rejectsWith("blob-not-found", harness.store.open(info.blobId));
    assert.equal(await harness.stagesOnDisk(), 0);
    assert.ok(kept.length > 10);
    for (const { info, bytes } of kept) assert.ok((await readBack(harness.store, info.blobId)).equals(bytes));

    await harness.store.remove(kept.slice(0, 5).map(({ info }) => info.blobId));
    const writer = await harness.store.stage(newBlobId(), undefined);
    await writer.cancel();
    await stream(harness.store, blobOf(300_000));
  });
});
