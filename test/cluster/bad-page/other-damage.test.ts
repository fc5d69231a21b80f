import { test } from "node:test";
import { damages, states, walk } from "./walk.ts";

for (const state of states)
  for (const damage of damages)
    if (state !== "killed" || damage !== "page")
      test(`A ${state} single server survives damage to each file of its metadata: ${damage}`, (t) =>
        walk(t, state, damage));
