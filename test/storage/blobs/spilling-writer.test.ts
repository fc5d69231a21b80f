import assert from "node:assert/strict";
import { test } from "node:test";
import { spyDisk, systemError } from "../spy-disk.ts";
import { blobHarness } from "./blob-harness.ts";
import { blobOf, readBack, rejectsWith, stream } from "./builders.ts";

test("Blobs: an upload that cannot spill to a full disk stays failed, can be cancelled, and can be repeated", async (t) => {
  const disk = spyDisk();
  const { store, close } = await blobHarness({ disk, segments: { limitBytes: 100 } });
  t.after(close);
  const blob = blobOf(200);
  const writer = await store.stage(blob.info.blobId, undefined);
  disk.before = ({ operation }) => {
    if (operation === "create") throw systemError("ENOSPC");
  };
  await rejectsWith("not-enough-space", writer.write(blob.bytes));
  disk.before = () => undefined;

  await rejectsWith("not-enough-space", writer.commit(blob.info));
  await writer.cancel();
  await stream(store, blob);
  assert.ok((await readBack(store, blob.info.blobId)).equals(blob.bytes));
});
