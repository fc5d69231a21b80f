import { test } from "node:test";
import { examples } from "../support/long-form.ts";
import { seededRandom, shuffled } from "../support/seeded-random.ts";
import { testSeed } from "../support/test-seed.ts";
import { buildCandidate, buildRelease, type Release, releases, skipWithout } from "./builds.ts";
import { assertAllAccepted } from "./differences.ts";
import { requestDifferences } from "./requests/compare.ts";

/** The requests whose names match this pattern are sent alone, with all their variations. */
const pattern = process.env["DEPOSITO_TEST_REQUESTS"];
const variationsPerKind = pattern === undefined ? examples(1, Infinity) : Infinity;

for (const release of (Object.keys(releases) as Release[]).slice(examples(-1, 0)))
  test(`Requests: what succeeded on ${release} succeeds with the same fields, and a 404 stays`, {
    skip: skipWithout(release),
  }, async (t) => {
    const random = seededRandom(testSeed);
    const differences = requestDifferences(t, buildRelease(release), buildCandidate(), {
      requests: new RegExp(pattern ?? ""),
      choose: (variations) => shuffled(variations, random).slice(0, variationsPerKind),
    });
    assertAllAccepted(release, await Array.fromAsync(differences));
  });
