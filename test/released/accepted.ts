/**
 * Every accepted difference from a release. What succeeded may be refused only if it lost or exposed data, or
 * misreported. Anything else is a bug, and does not belong here.
 */

import type { Release } from "./builds.ts";

interface AcceptedDifference {
  /** The releases that behaved otherwise. */
  readonly from: readonly Release[];
  /** What the release lost, exposed or misreported. */
  readonly reason: string;
  /** The words with which CHANGELOG.md tells users. */
  readonly changelog: string;
  /** Patterns for the summaries of its differences. Keep them narrow, or they will hide the next break. */
  readonly matches: readonly RegExp[];
}

export const acceptedDifferences: readonly AcceptedDifference[] = [];
