/** The interface of an injectable fault, and a helper for choosing its target. */

import { pick, type Random } from "../../support/seeded-random.ts";
import type { NodeControl } from "../node-control.ts";
import type { Testbed } from "../testbed.ts";

/** Undoes a fault. */
export type Undo = () => Promise<void> | void;

export interface Fault {
  readonly name: string;
  /** How long the fault lasts; 0 to 0 for an instantaneous one. */
  readonly durationMs: { readonly from: number; readonly to: number };
  /** Returns a function that undoes the fault, or undefined if it cannot be injected now and nothing was done. */
  inject(testbed: Testbed, random: Random): Promise<Undo | undefined> | Undo | undefined;
}

const leaderTimeoutMs = 500;

/** The leader, or a random node if there is none. */
export async function leaderOrAny({ cluster, controls }: Testbed, random: Random): Promise<NodeControl> {
  const leader = await cluster.leader(leaderTimeoutMs);
  return controls.find(({ member }) => member === leader) ?? pick(controls, random);
}
