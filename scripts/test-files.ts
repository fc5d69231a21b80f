/**
 * Runs the test files given as arguments in one process; started by `test.ts`. Each file becomes a suite, so that its
 * `beforeEach` and `afterEach` hooks do not apply to the other files.
 */

import { resolve } from "node:path";
import { suite } from "node:test";
import { pathToFileURL } from "node:url";

for (const file of process.argv.slice(2))
  void suite(file, async () => {
    await import(pathToFileURL(resolve(file)).href);
  });
