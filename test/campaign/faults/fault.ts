import { pick, type Random } from "../../support/seeded-random.ts";
import type { NodeControl } from "../node-control.ts";
import type { Testbed } from "../testbed.ts";

/** Takes a fault back. */
export type Undo = () => Promise<void> | void;

/** One way to hurt a cluster. */
export interface Fault {
  readonly name: string;
  /** How long it lasts, in ms; 0 to 0 for what is over at once. */
  readonly durationMs: { readonly from: number; readonly to: number };
  /** Answers how to undo it; undefined: it cannot be now, and nothing was done. */
  inject(testbed: Testbed, random: Random): Promise<Undo | undefined> | Undo | undefined;
}

const leaderTimeoutMs = 500;

/** The leader; any node while there is none. */
export async function leaderOrAny({ cluster, controls }: Testbed, random: Random): Promise<NodeControl> {
  const leader = await cluster.leader(leaderTimeoutMs);
  return controls.find(({ member }) => member === leader) ?? pick(controls, random);
}
