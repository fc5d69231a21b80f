/** One wall clock for all nodes. Stepping it lets days pass without their heartbeats. */

import { epochMs } from "../runtime/simulated-process.ts";
import type { World } from "../world.ts";

export const hourMs = 3_600_000;
export const dayMs = 24 * hourMs;

export class WallClock {
  readonly #world: World;
  #skewMs = 0;

  constructor(world: World) {
    this.#world = world;
    this.step(0);
  }

  get nowMs(): number {
    return Math.floor(epochMs + this.#world.timeline.nowMs + this.#skewMs);
  }

  step(byMs: number): void {
    this.#skewMs += byMs;
    for (const node of this.#world.nodes) node.skewMs = this.#skewMs;
  }
}
