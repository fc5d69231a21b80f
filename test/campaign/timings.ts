/** The repair timings of a campaign's clusters. */

import { testTimings } from "../support/cluster-options.ts";

/** Short enough for a fault to outlast it, and long enough for a node to restart within it. */
export const graceMs = 5000;

/** Shortened so that maintenance that normally takes a week happens in every round. */
export const campaignRepair = { ...testTimings.repair, graceMs, scrubIntervalHours: 0.03 };
