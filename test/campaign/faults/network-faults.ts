/** Faults on real connections between nodes. The simulator covers the full range of partition shapes. */

import { bothDirections, type NetworkFault } from "../../support/peer-network.ts";
import { between, pick, type Random, shuffled } from "../../support/seeded-random.ts";
import type { Testbed } from "../testbed.ts";
import type { Fault } from "./fault.ts";

export const networkFaults: readonly Fault[] = [
  {
    name: "cut a node off",
    durationMs: { from: 200, to: 4000 },
    inject: ({ cluster, controls }, random) => cluster.network.isolate(pick(controls, random).id),
  },
  {
    name: "cut one way",
    durationMs: { from: 200, to: 4000 },
    inject: ({ cluster, controls }, random) => {
      const [from, to] = shuffled(controls, random);
      return from && to && cluster.network.cutOneWay(from.id, to.id);
    },
  },
  {
    name: "slow connections",
    durationMs: { from: 500, to: 4000 },
    inject: (testbed, random) => {
      const { id } = pick(testbed.controls, random);
      const directions = othersThan(testbed, id).flatMap((other) => bothDirections(id, other));
      return testbed.cluster.network.injectFault(directions, randomLatency(random));
    },
  },
  {
    name: "reset connections",
    durationMs: { from: 0, to: 0 },
    inject: (testbed, random) => {
      const { id } = pick(testbed.controls, random);
      for (const other of othersThan(testbed, id)) testbed.cluster.network.reset(id, other);
      return () => undefined;
    },
  },
];

function othersThan({ controls }: Testbed, self: string): readonly string[] {
  return controls.flatMap(({ id }) => (id === self ? [] : [id]));
}

/** From barely noticeable to longer than an election timeout. */
function randomLatency(random: Random): NetworkFault {
  return {
    delayMs: between({ from: 2, to: random() < 0.3 ? 600 : 60 }, random),
    jitterMs: between({ from: 0, to: 80 }, random),
  };
}
