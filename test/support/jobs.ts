import assert from "node:assert/strict";
import type { Clock } from "../../node/base/clock.ts";
import { Jobs } from "../../node/base/flow/job.ts";
import { silentLogger } from "../../node/base/telemetry/logger.ts";
import { ManualClock } from "./manual-clock.ts";

/** Jobs in which a bug fails the test. */
export function testJobs(clock: Clock = new ManualClock()): Jobs {
  return new Jobs({ clock, logger: silentLogger, onFatal: (error) => assert.fail(String(error)) });
}
