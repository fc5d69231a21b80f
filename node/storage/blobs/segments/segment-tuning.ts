/** How blobs are laid into segments. Other numbers are for tests, which want many small segments. */
export interface SegmentTuning {
  /** Blobs of more bytes are a file each; −1: every blob is. */
  readonly limitBytes: number;
  /** Behind so many bytes the next segment is begun. */
  readonly segmentBytes: number;
  /** So many zeros are written ahead at a time: a write that does not lengthen its file is synced without its metadata. */
  readonly preallocateBytes: number;
  /** What one round takes at most, unless a single call brings more. */
  readonly batchBytes: number;
  readonly batchBlobs: number;
  /** What is still needed of a segment is moved out of it so many bytes at a time. */
  readonly compactionBatchBytes: number;
  /** Nothing is moved where that would leave less room on the disk. */
  readonly compactionReserveBytes: number;
}

const maxSegmentBytes = 64 << 20;
const minSegmentBytes = 8 << 20;

/**
 * Segments of at most a quarter of what is kept free: a disk that took all it may still has room for what is left of one of
 * them, and so can give back the others' room.
 */
export function segmentTuningFor(minFreeBytes: number): SegmentTuning {
  const segmentBytes = Math.min(Math.max(Math.floor(minFreeBytes / 4), minSegmentBytes), maxSegmentBytes);
  return {
    limitBytes: 256 << 10,
    segmentBytes,
    preallocateBytes: segmentBytes >> 4,
    batchBytes: 8 << 20,
    batchBlobs: 512,
    compactionBatchBytes: 1 << 20,
    compactionReserveBytes: segmentBytes >> 2,
  };
}
