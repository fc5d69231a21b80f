/** One wall clock for all nodes. Stepping it lets days pass without their heartbeats. */

import type { SimulatedNode } from "../runtime/simulated-node.ts";
import { epochMs } from "../runtime/simulated-process.ts";
import type { World } from "../world.ts";

export const hourMs = 3_600_000;
export const dayMs = 24 * hourMs;
/** A node goes by the median of all clocks, so it follows a step only with the next status of its peers. */
export const followStepMs = 2500;

export class WallClock {
  readonly #world: World;
  readonly #twinNodes: SimulatedNode[] = [];
  #skewMs = 0;
  #steps: { readonly atMs: number; readonly byMs: number }[] = [];

  constructor(world: World) {
    this.#world = world;
    this.step(0);
  }

  get nowMs(): number {
    return Math.floor(epochMs + this.#world.timeline.nowMs + this.#skewMs);
  }

  /** The earliest time that a node may still go by. */
  get earliestMs(): number {
    this.#steps = this.#steps.filter(({ atMs }) => this.#world.timeline.nowMs - atMs < followStepMs);
    return this.#steps.reduce((wallMs, { byMs }) => wallMs - byMs, this.nowMs);
  }

  /** Makes the nodes of a second cluster go by this clock too. */
  add(nodes: readonly SimulatedNode[]): void {
    this.#twinNodes.push(...nodes);
    this.step(0);
  }

  step(byMs: number): void {
    this.#steps.push({ atMs: this.#world.timeline.nowMs, byMs });
    this.#skewMs += byMs;
    for (const node of [...this.#world.nodes, ...this.#twinNodes]) node.skewMs = this.#skewMs;
  }
}
