/** The sizes and waits of the leader's jobs for remotes. Tests and the simulator use smaller ones. */

export interface RemoteTuning {
  /** How often a job checks the catalog's totals for work. */
  readonly pollMs: number;
  /** A pack that is not full is sent when no blob has joined it for this long, … */
  readonly packQuietMs: number;
  /** … or when it has waited this long. */
  readonly packWaitMs: number;
  readonly packBytes: number;
  /** Every node applies a pack's entries in one step, and clients wait meanwhile. */
  readonly packBlobs: number;
  /** A larger blob gets an object of its own, which is sent in parts of this size. S3 requires at least 5 MiB. */
  readonly partBytes: number;
  /** Only one blob above this size is sent at a time, so that smaller ones can pass it. */
  readonly hugeBytes: number;
  /** The first delay after a failure. It doubles up to `maxRetryMs`. */
  readonly retryMs: number;
  readonly maxRetryMs: number;
  /** How often the leader checks the remote's owner and mark, which also shows whether the remote is up. */
  readonly probeEveryMs: number;
  /** How long a new leader waits for a copy to object. That one checks after `probeEveryMs`, or `maxRetryMs` later. */
  readonly objectionMs: number;
  /** How often the object rows are scanned for objects to delete, scrub or repack. */
  readonly scanEveryMs: number;
  /** In a large store, a recurring scan instead pauses this long for each file or object, up to `listEveryMs`. */
  readonly pausePerItemMs: number;
  /** How long a dead object is kept for the reads that started before it died. */
  readonly readerGraceMs: number;
  /** How often the inventory compares the remote's listing with the catalog. */
  readonly listEveryMs: number;
  /** How long a removal waits for the uploads to another remote, before it renews the backup there. */
  readonly drainWaitMs: number;
  /** The time between two stretches of the scrub. No object is scrubbed more often, however large the budget. */
  readonly minScrubAgeMs: number;
  /** A page of `remote verify` starts no request after this long. */
  readonly verifyPageMs: number;
  /** How much faster than the leader's running time a history may age. Above 1, so that it catches up after a stop. */
  readonly agingRate: number;
}

const minuteMs = 60_000;
const dayMs = 24 * 60 * minuteMs;

export const defaultRemoteTuning: RemoteTuning = {
  pollMs: 500,
  packQuietMs: 1000,
  packWaitMs: 20_000,
  packBytes: 16 << 20,
  packBlobs: 512,
  partBytes: 8 << 20,
  hugeBytes: 256 << 20,
  retryMs: 1000,
  maxRetryMs: minuteMs,
  probeEveryMs: 50_000,
  objectionMs: 150_000,
  scanEveryMs: 5 * minuteMs,
  pausePerItemMs: 10,
  readerGraceMs: 60 * minuteMs,
  listEveryMs: dayMs,
  drainWaitMs: 60 * minuteMs,
  minScrubAgeMs: dayMs,
  verifyPageMs: 2000,
  agingRate: 2,
};
