/**
 * Runs the test files given as arguments in one process; started by `test.ts`. Each file becomes a suite, so that its
 * hooks do not apply to the other files. A file loads only when the one before it has ended, so that what it sets up
 * at its top level does not run beside another file's tests.
 */

import { resolve } from "node:path";
import { after, suite } from "node:test";
import { setImmediate } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { reportStalls } from "./test-stalls.ts";
import { loading, recordTime } from "./test-times.ts";

/** To select tests by title, the runner must know all titles before it starts. */
const loadsAllFirst = process.execArgv.some((option) => option.startsWith("--test-name-pattern"));

reportStalls();
const allDeclared = Promise.withResolvers<void>();
let previous: Promise<unknown> = allDeclared.promise;
for (const file of process.argv.slice(2)) {
  const earlier = previous;
  const loaded = Promise.withResolvers<void>();
  const ended = suite(file, async () => {
    // The runner finds a test's suite through the chain of promises, so await one that was made inside this suite.
    await new Promise((resume) => void earlier.then(resume));
    await import(pathToFileURL(resolve(file)).href).finally(loaded.resolve);
    recordTime(loading);
    after(() => recordTime(file));
  });
  previous = loadsAllFirst ? loaded.promise : ended;
  // The runner starts no test until all suites that were declared in the same turn as the first one have loaded.
  if (!loadsAllFirst) await setImmediate();
}
allDeclared.resolve();
