/** Runs the blob store conformance suite with given segment settings. */

import type { SegmentTuning } from "../../../node/storage/blobs/segments/segment-tuning.ts";
import { simulatedLocation } from "../test-disks.ts";
import { blobHarness } from "./blob-harness.ts";
import { describeBlobStore } from "./blob-store-conformance.ts";

type Layout = Partial<SegmentTuning>;

/** Runs the suite on the real disk. */
export function describeLayout(name: string, segments: Layout): void {
  describeBlobStore(name, () => blobHarness({ segments }), undefined);
}

/** Runs the suite on a simulated disk. */
export function describeSimulatedLayout(name: string, segments: Layout): void {
  const open = async () => {
    const { path: dataDir, disk } = simulatedLocation();
    await disk.makeDirectory(dataDir);
    return blobHarness({ dataDir, disk, segments });
  };
  describeBlobStore(`${name}, simulated disk`, open, undefined);
}
