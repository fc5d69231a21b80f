import { examples } from "../support/long-form.ts";
import { lastRelease as release } from "./builds.ts";
import { accessSequence, tours } from "./sequences/access.ts";
import { fileSequence } from "./sequences/files.ts";
import { testSequence } from "./sequences/test-sequence.ts";

// DEPOSITO_MODEL_SEEDS=11-20 runs these seeds, and no tours.
const chosen = process.env["DEPOSITO_MODEL_SEEDS"];
const [first = 1, last = first] = (chosen ?? `1-${examples(4, 20)}`).split("-").map(Number);
const storeFor = (number: number) => (number % 2 === 0 ? "an upgraded store" : "a new store");

if (chosen === undefined) for (const [at, tour] of tours.entries()) testSequence(release, storeFor(at + 1), tour);
for (let seed = first; seed <= last; seed += 1) {
  testSequence(release, storeFor(seed), await fileSequence(seed));
  testSequence(release, storeFor(seed), await accessSequence(seed));
}
