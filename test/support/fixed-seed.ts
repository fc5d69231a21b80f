/**
 * Loaded by every process of `npm test`, so that property tests draw the same examples in every run.
 * DEPOSITO_TEST_SEED=123 draws different ones, and so does a plain `node --test`.
 */

import * as fc from "fast-check";
import { testSeed } from "./test-seed.ts";

fc.configureGlobal({ seed: testSeed });
