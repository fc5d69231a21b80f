/**
 * Runs the test files given as arguments in one process; started by `test.ts`. Each file becomes a suite, so that its
 * `beforeEach` and `afterEach` hooks do not apply to the other files.
 */

import { resolve } from "node:path";
import { suite } from "node:test";
import { pathToFileURL } from "node:url";

// One file at a time: modules that wait for the same top-level `await` would declare their tests in one another's suite.
let previous: Promise<unknown> = Promise.resolve();
for (const file of process.argv.slice(2)) {
  const earlier = previous;
  const loaded = Promise.withResolvers<void>();
  previous = loaded.promise;
  void suite(file, async () => {
    // The runner finds a test's suite through the chain of promises, so await one that was made inside this suite.
    await new Promise((resume) => void earlier.then(resume));
    await import(pathToFileURL(resolve(file)).href).finally(loaded.resolve);
  });
}
