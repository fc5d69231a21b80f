/** Chooses the releases that one run compares with. Their number is fixed, so a new release makes no run longer. */

import { testSeed } from "../support/test-seed.ts";
import { type Release, releases } from "./builds.ts";

/** `versions` are oldest first. `wanted` is a version, `older` for an older one by the seed, or unset for the last. */
export function chooseReleases<Version>(versions: readonly Version[], wanted: string | undefined, seed: number) {
  const older = versions.slice(0, -1);
  const name = wanted === "older" ? older.at(seed % older.length) : (wanted ?? versions.at(-1));
  const full = versions.find((version) => version === name);
  if (full === undefined)
    throw new Error(`DEPOSITO_TEST_RELEASE must be "older" or one of ${versions.join(", ")}, not ${wanted}.`);
  return { full, small: older.filter((_version, index) => index === 0 || index >= older.length - 2) };
}

const chosen = chooseReleases(Object.keys(releases) as Release[], process.env["DEPOSITO_TEST_RELEASE"], testSeed);

/** The release that is compared in full. */
export const comparedRelease: Release = chosen.full;

/** The older releases that get the small form: the oldest, and the two before the last release. */
export const sampledReleases: readonly Release[] = chosen.small;

/** The `skip` option of a test that deploys the chart or the compose files of `comparedRelease`. */
export const skipDeployments: string | false = comparedRelease === "0.5.0" && "deployments are compared from 0.6.0 on";
