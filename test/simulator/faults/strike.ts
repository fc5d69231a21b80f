import { SeededChance } from "../seeded-chance.ts";
import type { World } from "../world.ts";
import { faultsByName } from "./all.ts";
import type { FaultName } from "./fault-names.ts";

const mostAtOnce = 3;

/** Strikes again and again until `endMs`, several faults at once; each is undone after a while, all of them at the end. */
export async function strikeUntil(world: World, endMs: number): Promise<void> {
  const { plan, timeline } = world;
  /** Each kind draws from a stream of its own, so that taking one away leaves the others as they were. */
  await Promise.all(plan.faults.map((name) => strikeAgainAndAgain(world, name, endMs)));
  await timeline.pause(Math.max(0, endMs - timeline.nowMs));
}

async function strikeAgainAndAgain(world: World, name: FaultName, endMs: number): Promise<void> {
  const { plan, timeline, trace, coverage } = world;
  const random = new SeededChance(plan.seed, `fault ${name}`);
  for (;;) {
    const waitMs = random.skewed(plan.faultEveryMs * Math.sqrt(plan.faults.length));
    if (timeline.nowMs + waitMs >= endMs) return;
    await timeline.pause(waitMs);
    const lastsMs = random.skewed(plan.faultLastsMs);
    if (world.faultsUnderWay >= mostAtOnce) continue;
    const undo = faultsByName[name].strike(world, random);
    if (undo === undefined) continue;
    trace.note("fault", name);
    coverage.fault(name);
    world.faultsUnderWay += 1;
    await timeline.pause(Math.min(lastsMs, Math.max(0, endMs - timeline.nowMs)));
    trace.note("healed", name);
    world.faultsUnderWay -= 1;
    undo();
  }
}
