/**
 * Loaded by `npm test -- --stalling-disk`. It delays some of the file operations of the test process, as a busy machine
 * does, to expose tests that pass only if the disk is quick.
 */

import fs from "node:fs";

const stallChance = 0.1;
const maxStallMs = 100;
// Tests may replace the global with a fake.
const { setTimeout: realTimeout } = globalThis;

const names = ["open", "read", "writev", "stat", "fsync", "fdatasync", "readdir", "rename", "link", "unlink"] as const;
for (const name of names) {
  const stalling = new Proxy(fs[name], {
    apply(operation, self, args) {
      const done = args.at(-1);
      if (typeof done !== "function" || Math.random() >= stallChance) return Reflect.apply(operation, self, args);
      const late = (...results: unknown[]) => realTimeout(done, Math.random() * maxStallMs, ...results);
      return Reflect.apply(operation, self, args.with(-1, late));
    },
  });
  Object.assign(fs, { [name]: stalling });
}
