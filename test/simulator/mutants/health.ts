/** Planted bugs in what the cluster says about its health. */

import type { Mutant } from "./mutant.ts";

const file = "service/health/forecast.ts";

export const healthMutants: readonly Mutant[] = [
  {
    name: "health: the forecast ignores keys",
    checksClaims: true,
    foundBy: ["MayStop", "ForecastHolds", "AllIsWell"],
    edits: [
      { file, from: "const hasKey = ", to: "const hasKey = true ?? " },
      { file, from: "const hasVoterWithKey = ", to: "const hasVoterWithKey = true ?? " },
    ],
  },
  {
    name: "health: the forecast ignores full disks",
    checksClaims: true,
    foundBy: ["MayStop", "ForecastHolds", "AllIsWell"],
    edits: [{ file, from: "writable.filter(remains)", to: "up.filter(remains)" }],
  },
  {
    name: "health: a step is advised without asking the forecast",
    checksClaims: true,
    foundBy: ["AdviceHelps"],
    edits: [{ file: "service/health/advice.ts", from: " && forecast(plan)[goal]", to: "" }],
  },
];
