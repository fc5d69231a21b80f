import assert from "node:assert/strict";
import { test } from "node:test";
import { testSeed } from "../../support/test-seed.ts";
import { states, walk } from "./walk.ts";

/**
 * Each row covers every state and every damage. Four consecutive seeds cover every pair, except the one that
 * `zeroed-page.test.ts` always walks.
 */
const pairings = [
  { stopped: "bit", killed: "truncation", running: "page" },
  { stopped: "page", killed: "bit", running: "truncation" },
  { stopped: "page", killed: "truncation", running: "bit" },
  { stopped: "truncation", killed: "bit", running: "page" },
] as const;
const damages = pairings[testSeed % pairings.length] ?? assert.fail("DEPOSITO_TEST_SEED must be a whole number");

for (const state of states)
  test(`A ${state} single server survives damage to each file of its metadata: ${damages[state]} (seed ${testSeed})`, (t) =>
    walk(t, state, damages[state]));
