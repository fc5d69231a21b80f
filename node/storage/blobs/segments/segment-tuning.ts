/** The size limits of the segment store: which blobs count as small, and how large segments and batches may grow. */

/** Tests override these values to get many small segments. */
export type SegmentTuning = Readonly<ReturnType<typeof segmentTuningFor>>;

const maxSegmentBytes = 64 << 20;
const minSegmentBytes = 8 << 20;

/**
 * Sizes segments at a quarter of the free-space reserve, within fixed bounds. A disk filled up to the reserve then
 * still has space for the live records of one segment, so compaction can proceed.
 */
export function segmentTuningFor(minFreeBytes: number) {
  const segmentBytes = Math.min(Math.max(Math.floor(minFreeBytes / 4), minSegmentBytes), maxSegmentBytes);
  return {
    /** A blob larger than this gets a file of its own. With −1, every blob does. */
    limitBytes: 256 << 10,
    /** A new segment is started once the current one reaches this size. */
    segmentBytes,
    /** The number of zero bytes preallocated at a time. A write that does not extend its file needs no metadata sync. */
    preallocateBytes: segmentBytes >> 4,
    /** The maximum size of a batch, in bytes and in blobs. A single request may exceed it. */
    batchBytes: 8 << 20,
    batchBlobs: 512,
    /** Compaction copies live records in batches of this size. */
    compactionBatchBytes: 1 << 20,
    /** Compaction skips a segment if copying its records would leave less free space than this. */
    compactionReserveBytes: segmentBytes >> 2,
  };
}
