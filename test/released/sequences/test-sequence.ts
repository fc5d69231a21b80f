/** Declares the test that compares one sequence with a release. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { buildCandidate, buildRelease, type Release, skipWithout } from "../builds.ts";
import { assertAllAccepted } from "../differences.ts";
import { compareSequence, type Sequence } from "./compare.ts";

export function testSequence<Step>(
  release: Release,
  store: "a new store" | "an upgraded store",
  sequence: Sequence<Step>,
): void {
  test(`Released: what ${release} answered still holds on ${store}: ${sequence.title}`, {
    skip: skipWithout(release),
  }, async (t) => {
    const builds = {
      release: buildRelease(release),
      candidate: buildCandidate(),
      upgrades: store === "an upgraded store",
    };
    const { differences, compared } = await compareSequence(sequence, builds);
    t.diagnostic(`${compared.size} steps succeeded on the release`);
    assertAllAccepted(
      release,
      differences.map((each) => ({ ...each, summary: each.summary.replace(":", ` on ${store}:`) })),
    );
    assert.ok(compared.size > sequence.setUpCount, "too few steps succeeded to prove anything");
  });
}
