/** Faults that leave a node running, but much slower than the others. They last long enough for its peers to notice. */

import type { SeededRandom } from "../runtime/seeded-random.ts";
import type { SimulatedNode } from "../runtime/simulated-node.ts";
import type { World } from "../world.ts";
import type { Fault } from "./fault.ts";
import { leaderOf } from "./processes.ts";

/** Makes the node stand still for `stillMs` of every `everyMs`, as on a host that swaps. Call the result to end that. */
export function stall({ timeline }: World, node: SimulatedNode, stillMs: number, everyMs: number): () => void {
  let isOver = false;
  const round = (): void => {
    if (isOver) return;
    const { process } = node;
    if (process !== undefined && !process.isPaused) {
      process.pause();
      timeline.after(stillMs, () => process.resume());
    }
    timeline.after(everyMs, round);
  };
  round();
  return () => void (isOver = true);
}

function lasting(slowDown: (world: World, random: SeededRandom) => (() => void) | undefined): Fault {
  return {
    inject(world, random) {
      const heal = slowDown(world, random);
      const durationMs = random.between(2000, 8000);
      return heal && (() => world.timeline.after(durationMs, heal));
    },
  };
}

export const stallOne = lasting((world, random) => {
  const stillMs = random.between(200, 1900);
  return stall(world, random.pick(world.nodes), stillMs, stillMs + 100);
});

/** The pauses are too short for an election. */
export const stallLeader = lasting((world) => {
  const leader = leaderOf(world);
  return leader && stall(world, leader, 200, 230);
});

export const thinLink = lasting((world, random) => {
  const { id } = random.pick(world.nodes);
  world.hosts.links.throttle(id, random.pick([300, 1250]));
  return () => world.hosts.links.throttle(id, undefined);
});

export const wearOutDisk = lasting((world, random) => {
  const { disk } = random.pick(world.nodes);
  disk.slowDown(random.between(100, 300));
  return () => disk.slowDown(1);
});
