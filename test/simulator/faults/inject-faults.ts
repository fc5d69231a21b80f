/** Injects the plan's faults at random times, several at once. */

import { SeededRandom } from "../runtime/seeded-random.ts";
import type { World } from "../world.ts";
import { faultsByName } from "./all-faults.ts";
import type { FaultName } from "./fault-names.ts";

const maxConcurrentFaults = 3;

/** Injects faults until `deadlineMs`. Each is healed after a while, and at the deadline at the latest. */
export async function injectFaultsUntil(world: World, deadlineMs: number): Promise<void> {
  const { plan, timeline } = world;
  // Each kind of fault has its own random stream, so that omitting one leaves the others unchanged.
  await Promise.all(plan.faults.map((name) => injectRepeatedly(world, name, deadlineMs)));
  await timeline.sleep(Math.max(0, deadlineMs - timeline.nowMs));
}

async function injectRepeatedly(world: World, name: FaultName, deadlineMs: number): Promise<void> {
  const { plan, timeline, trace, coverage } = world;
  const random = new SeededRandom(plan.seed, `fault ${name}`);
  for (;;) {
    const waitMs = random.skewed(plan.faultIntervalMs * Math.sqrt(plan.faults.length));
    if (timeline.nowMs + waitMs >= deadlineMs) return;
    await timeline.sleep(waitMs);
    const durationMs = random.skewed(plan.faultDurationMs);
    if (world.activeFaults >= maxConcurrentFaults) continue;
    const undo = faultsByName[name].inject(world, random);
    if (undo === undefined) continue;
    trace.record("fault", name);
    coverage.fault(name);
    world.activeFaults += 1;
    await timeline.sleep(Math.min(durationMs, Math.max(0, deadlineMs - timeline.nowMs)));
    trace.record("healed", name);
    world.activeFaults -= 1;
    undo();
  }
}
