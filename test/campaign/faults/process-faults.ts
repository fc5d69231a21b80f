/** Faults that kill, pause or stop node processes. */

import { pick, type Random, shuffled } from "../../support/seeded-random.ts";
import type { NodeControl } from "../node-control.ts";
import { graceMs } from "../timings.ts";
import { type Fault, leaderOrAny, type Undo } from "./fault.ts";

export const processFaults: readonly Fault[] = [
  {
    name: "kill a node",
    durationMs: { from: 0, to: 3000 },
    inject: ({ controls }, random) => takeDown([pick(controls, random)]),
  },
  {
    name: "kill the leader",
    durationMs: { from: 0, to: 3000 },
    inject: async (testbed, random) => takeDown([await leaderOrAny(testbed, random)]),
  },
  {
    name: "kill a majority",
    durationMs: { from: 0, to: 1500 },
    inject: ({ controls }, random) => takeDown(pickSeveral(controls, Math.floor(controls.length / 2) + 1, random)),
  },
  {
    name: "kill all",
    durationMs: { from: 0, to: 500 },
    inject: ({ controls }) => takeDown(controls),
  },
  {
    name: "pause a node",
    durationMs: { from: 50, to: 4000 },
    inject: ({ controls }, random) => pause(pick(controls, random)),
  },
  {
    name: "pause the leader",
    durationMs: { from: 300, to: 2500 },
    inject: async (testbed, random) => pause(await leaderOrAny(testbed, random)),
  },
  {
    // Other nodes re-create its replicas in the meantime, so each has a surplus copy when it returns.
    name: "kill a node beyond the grace",
    durationMs: { from: graceMs + 5000, to: graceMs + 15_000 },
    inject: ({ controls }, random) => (canSpareNode(controls) ? takeDown([pick(controls, random)]) : undefined),
  },
  {
    name: "SIGTERM and a new start",
    durationMs: { from: 0, to: 1500 },
    inject: ({ controls }, random) => takeDown([pick(controls, random)], "stop"),
  },
];

/** Whether a majority remains if one more node is down for long. Repair needs a majority. */
function canSpareNode(controls: readonly NodeControl[]): boolean {
  const held = controls.filter(({ isHeld }) => isHeld).length;
  return held + 1 <= Math.floor((controls.length - 1) / 2);
}

async function takeDown(controls: readonly NodeControl[], how: "kill" | "stop" = "kill"): Promise<Undo> {
  await Promise.all(controls.map((control) => control.takeDown(how)));
  return () => {
    for (const control of controls) control.bringUp();
  };
}

function pause(control: NodeControl): Undo {
  control.pause();
  return () => control.resume();
}

function pickSeveral(controls: readonly NodeControl[], count: number, random: Random): readonly NodeControl[] {
  return shuffled(controls, random).slice(0, count);
}
