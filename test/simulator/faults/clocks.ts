/** The fault that makes wall clocks jump. */

import type { Fault } from "./fault.ts";

const hourMs = 3_600_000;
const jumpsMs = [-24 * 365 * hourMs, -hourMs, hourMs, 24 * 30 * hourMs, 24 * 365 * hourMs];

/** The wall clock jumps and later jumps back, as on a board without a clock battery that is given a wrong time. */
export const setClock: Fault = {
  inject(world, random) {
    const nodes = random.happens(0.3) ? world.nodes : [random.pick(world.nodes)];
    const jumpMs = random.pick(jumpsMs);
    for (const node of nodes) node.skewMs += jumpMs;
    return () => {
      for (const node of nodes) node.skewMs -= jumpMs;
    };
  },
};
