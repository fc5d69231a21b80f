/**
 * Loaded by `npm test -- --stalling-disk`. It delays some of the file operations of the test process, as a busy machine
 * does, to expose tests that pass only if the disk is quick. DEPOSITO_TEST_SEED decides which calls stall, and how long.
 */

import fs from "node:fs";
import { seededRandom } from "./seeded-random.ts";
import { testSeed } from "./test-seed.ts";

const stallChance = 0.1;
const maxStallMs = 100;
// Tests may replace the global with a fake.
const { setTimeout: realTimeout } = globalThis;

const names = ["open", "read", "writev", "stat", "fsync", "fdatasync", "readdir", "rename", "link", "unlink"] as const;
for (const [at, name] of names.entries()) {
  // Each operation draws for itself, so that its tenth call stalls alike however the others interleave with it.
  const random = seededRandom(testSeed * names.length + at);
  const stalling = new Proxy(fs[name], {
    apply(operation, self, args) {
      const done = args.at(-1);
      if (typeof done !== "function" || random() >= stallChance) return Reflect.apply(operation, self, args);
      const stallMs = random() * maxStallMs;
      const late = (...results: unknown[]) => realTimeout(done, stallMs, ...results);
      return Reflect.apply(operation, self, args.with(-1, late));
    },
  });
  Object.assign(fs, { [name]: stalling });
}
