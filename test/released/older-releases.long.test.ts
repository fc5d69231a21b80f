import { test } from "node:test";
import { skipWithout } from "./builds.ts";
import { sampledReleases } from "./choice.ts";
import { testInterfaces } from "./interfaces/test-interfaces.ts";
import { compareCommands } from "./manual/compare.ts";
import { commandsInProse } from "./manual/prose.ts";
import { testRequests } from "./requests/test-requests.ts";
import { ordinaryTour } from "./sequences/access.ts";
import { fileSequence } from "./sequences/files.ts";
import { testSequence } from "./sequences/test-sequence.ts";

// The small form of each comparison. `.ci/run older-release` runs the full form.
for (const release of sampledReleases) {
  testInterfaces(release);
  testRequests(release, 0);
  testSequence(release, "a new store", ordinaryTour);
  testSequence(release, "an upgraded store", fileSequence(2));
  test(`The commands in the prose of the manual of ${release} still work`, { skip: skipWithout(release) }, (t) =>
    compareCommands(t, release, {}, [commandsInProse[release]]),
  );
}
