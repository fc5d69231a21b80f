import assert from "node:assert/strict";
import { dirname, join } from "node:path";
import { type TestContext, test } from "node:test";
import type { Sha256 } from "../../../../node/base/ids.ts";
import { checksumsOf, fileBytes } from "../../../../node/storage/blobs/blob-format.ts";
import type { BlobStore } from "../../../../node/storage/types.ts";
import { spyDisk, systemError } from "../../spy-disk.ts";
import { bytesOf, flipByte, onEachDisk, putFile } from "../../test-disks.ts";
import { blobHarness } from "../blob-harness.ts";
import { blobOf, readBack, stream, type TestBlob } from "../builders.ts";

const sizeBytes = 300_000;

const kinds = {
  plain: (store: BlobStore, blob: TestBlob) => stream(store, blob),
  /** To the store, that is a blob whose digest need not be the SHA-256 of its bytes. */
  async encrypted(store: BlobStore, { info, bytes }: TestBlob) {
    const writer = await store.stage(info.blobId, sizeBytes, true);
    await writer.write(bytes);
    await writer.commit({ sizeBytes, sha256: "ab".repeat(32) as Sha256 }, checksumsOf(info.blobId, bytes).tableCrc);
  },
  async linked(store: BlobStore, { info, bytes }: TestBlob) {
    const writer = await store.stageLinked(info.blobId);
    const parts = [blobOf(bytes.subarray(0, -1000)), blobOf(bytes.subarray(-1000))];
    for (const part of parts) await stream(store, part);
    const infos = parts.map((part) => part.info);
    await writer.join(infos, checksumsOf(info.blobId, bytes), () => undefined);
    await store.remove(infos.map(({ blobId }) => blobId));
    await writer.commit(info, checksumsOf(info.blobId, bytes).tableCrc);
  },
};

onEachDisk((newLocation) => {
  /** Stores a blob, and undoes its rename. */
  async function staged(t: TestContext, kind: keyof typeof kinds = "plain") {
    const location = await newLocation();
    const disk = spyDisk(location.disk);
    await disk.makeDirectory(location.path);
    const harness = await blobHarness({ disk, dataDir: location.path });
    t.after(() => harness.close());
    await harness.counted();
    const blob = blobOf(sizeBytes);
    const { blobId } = blob.info;
    await kinds[kind](harness.store, blob);
    const [path, stagePath] = [harness.pathOf(blobId), join(location.path, "blobs", "stage", `${blobId}.99`)];
    await harness.store.close();
    await disk.rename(path, stagePath);
    const restart = async () => {
      const store = await harness.reopen();
      await harness.counted();
      assert.equal(await harness.stagesOnDisk(), 0);
      return store;
    };
    const assertWhole = async (store: BlobStore) => {
      assert.ok((await readBack(store, blobId)).equals(blob.bytes));
      assert.deepEqual(store.usage(), { files: 1, bytes: sizeBytes });
    };
    return { disk, blob, blobId, path, stagePath, restart, assertWhole };
  }

  for (const kind of ["plain", "encrypted", "linked"] as const) {
    test(`Stage recovery: a whole ${kind} blob is synced and published, and can be collected`, async (t) => {
      const { disk, blobId, path, stagePath, restart, assertWhole } = await staged(t, kind);
      const store = await restart();
      await assertWhole(store);
      assert.ok(disk.done.some((call) => call.operation === "sync-file" && call.path === stagePath));
      await store.collect([blobId], store.lastWriteSequence);
      await store.close();
      assert.deepEqual(await disk.names(dirname(path)), []);
    });

    test(`Stage recovery: a torn ${kind} blob is deleted, although its header is intact`, async (t) => {
      const { disk, path, stagePath, restart } = await staged(t, kind);
      await flipByte(disk, kind === "linked" ? `${path}.links/0.128` : stagePath, 290_000);
      await restart();
      assert.deepEqual(await disk.names(dirname(path)), []);
    });
  }

  test("Stage recovery: a blob is published even if its shard's directory was lost", async (t) => {
    const { disk, path, restart, assertWhole } = await staged(t);
    await disk.removeTree(dirname(path));
    await assertWhole(await restart());
  });

  test("Stage recovery: a whole blob replaces a damaged copy", async (t) => {
    const { disk, path, stagePath, restart, assertWhole } = await staged(t);
    await putFile(disk, path, await bytesOf(disk, stagePath, fileBytes(sizeBytes)));
    await flipByte(disk, path, 290_000);
    await assertWhole(await restart());
  });

  for (const place of ["staged", "published"])
    test(`Stage recovery: of two whole copies, the later one stays if it is ${place}`, async (t) => {
      const { disk, blob, blobId, path, stagePath, restart } = await staged(t);
      const earlier = await bytesOf(disk, stagePath, fileBytes(sizeBytes));
      const later = await stream(await restart(), blob);
      if (place === "staged") await disk.rename(path, stagePath);
      await putFile(disk, place === "staged" ? path : stagePath, earlier);
      assert.deepEqual(await (await restart()).headerOf(blobId), later);
    });

  for (const failing of ["open", "read"])
    test(`Stage recovery: a failed ${failing} of a staging file costs neither the blob nor the start`, async (t) => {
      const { disk, stagePath, restart, assertWhole } = await staged(t, "linked");
      disk.before = ({ operation, path }) => {
        if (operation === failing && path === stagePath) throw systemError("EIO");
      };
      await assertWhole(await restart());
    });

  test("Stage recovery: an unreadable file does not replace a published copy", async (t) => {
    const { disk, stagePath, restart, assertWhole } = await staged(t);
    await restart();
    await putFile(disk, stagePath, Buffer.alloc(1000));
    disk.before = ({ operation, path }) => {
      if (operation === "read" && path === stagePath) throw systemError("EIO");
    };
    await assertWhole(await restart());
  });
});
