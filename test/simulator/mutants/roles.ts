/** Planted bugs in the choice of voters. */

import type { Mutant } from "./mutant.ts";

export const roleMutants: readonly Mutant[] = [
  {
    name: "roles: an away voter keeps its vote although there is a spare",
    foundBy: ["Liveness"],
    faults: ["change a node"],
    nodes: 5,
    durationMs: 4000,
    edits: [{ file: "maintenance/leader/role-planner.ts", from: "count(({ away }) => away),", to: "" }],
  },
];
