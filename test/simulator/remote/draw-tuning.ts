/** Draws sizes and waits with which a run of a few seconds packs, sends parts, scrubs, repacks and collects. */

import { defaultRemoteTuning, type RemoteTuning } from "../../../node/maintenance/remote-tuning.ts";
import { SeededRandom } from "../runtime/seeded-random.ts";
import { minPartBytes } from "./simulated-bucket.ts";

export function drawRemoteTuning(seed: number): RemoteTuning {
  const random = new SeededRandom(seed, "remote tuning");
  return {
    ...defaultRemoteTuning,
    pollMs: 200,
    packQuietMs: random.pick([50, 300]),
    packWaitMs: random.pick([200, 1000]),
    packBytes: random.pick([2000, 1 << 17]),
    packBlobs: random.pick([3, 1024]),
    partBytes: random.pick([1, 2]) * minPartBytes,
    hugeBytes: 1 << 18,
    retryMs: 200,
    maxRetryMs: 3000,
    probeEveryMs: 5000,
    objectionMs: 15_000,
    scanEveryMs: random.pick([500, 3000]),
    readerGraceMs: random.pick([0, 2000]),
    listEveryMs: random.pick([1000, 10_000]),
    drainWaitMs: 5000,
    minScrubAgeMs: random.pick([2000, 20_000]),
    // The wall clock steps through days in seconds, and the history must follow it.
    agingRate: 1_000_000,
  };
}
