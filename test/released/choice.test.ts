import assert from "node:assert/strict";
import { test } from "node:test";
import { chooseReleases } from "./choice.ts";

const versions = ["1", "2", "3", "4", "5", "6"];

test("Releases: however many there are, the last is compared in full, and three others in the small form", () => {
  assert.deepEqual(chooseReleases(versions, undefined, 1), { full: "6", small: ["1", "4", "5"] });
});

test("Releases: consecutive seeds compare each older release in full", () => {
  const compared = [11, 12, 13, 14, 15].map((seed) => chooseReleases(versions, "older", seed).full);
  assert.deepEqual(compared.sort(), versions.slice(0, -1));
});

test("Releases: one can be chosen by its version, and an unknown version is an error", () => {
  assert.equal(chooseReleases(versions, "2", 1).full, "2");
  assert.throws(() => chooseReleases(versions, "7", 1), /one of 1, 2, 3, 4, 5, 6, not 7/);
});
