/** The advised steps that the simulator can take. */

/** These end an outage. */
export const repairSteps = [
  "start-nodes",
  "free-space",
  "start-and-free-space",
  "restart-with-key",
  "return-holders",
  "make-room",
  "wait-for-repair",
  "reach-remote",
  "renew-remote-key",
] as const;

/** These change the members for good, so a run takes one only at its end. */
export const memberSteps = ["add-nodes", "remove-nodes", "replace-nodes"] as const;

export type StepCode = (typeof repairSteps | typeof memberSteps)[number];
