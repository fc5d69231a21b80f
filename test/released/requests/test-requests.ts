import { test } from "node:test";
import { seededRandom, shuffled } from "../../support/seeded-random.ts";
import { testSeed } from "../../support/test-seed.ts";
import { buildCandidate, buildRelease, type Release, skipWithout } from "../builds.ts";
import { assertAllAccepted } from "../differences.ts";
import { requestDifferences } from "./compare.ts";

/** The requests whose names match this pattern are sent alone, with all their variations. */
const pattern = process.env["DEPOSITO_TEST_REQUESTS"];

export function testRequests(release: Release, variationsPerKind: number): void {
  test(`Requests: what succeeded on ${release} succeeds with the same fields, and a 404 stays`, {
    skip: skipWithout(release),
  }, async (t) => {
    const random = seededRandom(testSeed);
    const differences = await requestDifferences(t, buildRelease(release), buildCandidate(), {
      requests: new RegExp(pattern ?? ""),
      choose: (variations) =>
        shuffled(variations, random).slice(0, pattern === undefined ? variationsPerKind : undefined),
    });
    assertAllAccepted(release, differences);
  });
}
