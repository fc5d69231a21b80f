/** Recognizes the refusal of a write that would exceed the client's quota, for the command line and the console. */

import type { DepositoProblem } from "../index.ts";

/** A full quota has the same slug as full disks, so only the detail text tells them apart. */
export function isOverQuota({ slug, detail }: Pick<DepositoProblem, "slug" | "detail">): boolean {
  return slug === "not-enough-space" && detail.includes("the client may store");
}
