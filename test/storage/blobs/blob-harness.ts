/** Opens an on-disk blob store for a test, with helpers to restart it and to locate and damage its blobs. */

import { join } from "node:path";
import type { Clock } from "../../../node/base/clock.ts";
import type { Throttle } from "../../../node/base/flow/background-throttle.ts";
import type { BlobId } from "../../../node/base/ids.ts";
import { silentLogger } from "../../../node/base/telemetry/logger.ts";
import { headerBytes } from "../../../node/storage/blobs/blob-format.ts";
import { type BlobStoreOnDisk, openBlobStore } from "../../../node/storage/blobs/blob-store.ts";
import type { SegmentTuning } from "../../../node/storage/blobs/segments/segment-tuning.ts";
import type { StorageDisk } from "../../../node/storage/disk/storage-disk.ts";
import { systemDisk } from "../../../node/storage/system/system-disk.ts";
import { blobsIn, type SmallBlobOnDisk } from "../../support/segment-records.ts";
import { bytesOf, flipByte } from "../test-disks.ts";
import type { BlobStoreHarness } from "./blob-store-conformance.ts";
import { temporaryFolder } from "./builders.ts";

/** A blob store in its own directory. */
export interface BlobHarness extends BlobStoreHarness {
  readonly store: BlobStoreOnDisk;
  readonly dataDir: string;
  reopen(): Promise<BlobStoreOnDisk>;
  /** The path of a blob that is stored as its own file. */
  pathOf(blobId: BlobId): string;
  /** The file and byte range in which a blob is stored. */
  locate(blobId: BlobId): Promise<SmallBlobOnDisk>;
}

export interface BlobHarnessOptions {
  readonly disk: StorageDisk;
  /** If undefined, a temporary directory on the real disk, which `close` removes. */
  readonly dataDir: string | undefined;
  readonly segments: Partial<SegmentTuning>;
  readonly createsMissingFolders: boolean;
  readonly clock: Clock;
  readonly throttle: Throttle;
  readonly onFatal: (error: unknown) => void;
}

/** Stores every blob as its own file. */
export const onlyFiles: Partial<SegmentTuning> = { limitBytes: -1 };

/** Segments small enough that every test fills several. */
export const tinySegments: Partial<SegmentTuning> = {
  limitBytes: 100_000,
  segmentBytes: 150_000,
  preallocateBytes: 20_000,
  batchBytes: 120_000,
  batchBlobs: 10,
  compactionBatchBytes: 30_000,
  compactionReserveBytes: 0,
};

export async function blobHarness(options: Partial<BlobHarnessOptions> = {}): Promise<BlobHarness> {
  const { disk = systemDisk, segments, clock, throttle, onFatal = () => undefined } = options;
  const folder = options.dataDir === undefined ? await temporaryFolder() : undefined;
  const dataDir = options.dataDir ?? (folder as { path: string }).path;
  let boots = 0;
  const openStore = () => {
    boots += 1;
    const location = { dataDir, boots, disk };
    const settings = { logger: silentLogger, metrics: undefined, segments, clock, throttle, onFatal };
    return openBlobStore({ ...location, ...settings, createsMissingFolders: options.createsMissingFolders ?? true });
  };
  const first = await openStore();
  let current = first;
  const pathOf = (blobId: BlobId) => join(dataDir, "blobs", blobId.slice(0, 2), blobId);
  const locate = async (blobId: BlobId) => {
    const small = (await smallBlobs(disk, dataDir)).get(blobId);
    return small ?? { path: pathOf(blobId), offsetBytes: 0, lengthBytes: (await disk.sizeAt(pathOf(blobId))) ?? 0 };
  };
  return {
    store: first,
    dataDir,
    pathOf,
    locate,
    async reopen() {
      await current.close();
      current = await openStore();
      return current;
    },
    async damage(blobId, where) {
      const { path, offsetBytes, lengthBytes } = await locate(blobId);
      const middle = Math.floor((headerBytes + lengthBytes) / 2 - 1);
      await flipByte(disk, path, offsetBytes + { header: 40, bytes: middle, table: lengthBytes - 2 }[where]);
    },
    counted: () => current.counted,
    stagesOnDisk: async () => (await disk.names(join(dataDir, "blobs", "stage"))).length,
    async close() {
      await current.close();
      await folder?.remove();
    },
  };
}

async function smallBlobs(disk: StorageDisk, dataDir: string): Promise<ReadonlyMap<string, SmallBlobOnDisk>> {
  const folder = join(dataDir, "segments");
  const segments: { readonly path: string; readonly bytes: Buffer }[] = [];
  for (const name of [...(await disk.names(folder))].filter((each) => each !== "mounted").sort()) {
    const path = join(folder, name);
    segments.push({ path, bytes: await bytesOf(disk, path, (await disk.sizeAt(path)) ?? 0) });
  }
  return blobsIn(segments);
}
