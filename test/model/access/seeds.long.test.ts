import { test } from "node:test";
import { useCheapKeyDerivation } from "../../support/cheap-key-derivation.ts";
import { examples } from "../../support/long-form.ts";
import { changesOfSeed } from "./changes.ts";
import { assertPasses, stepsOfSeed } from "./run.ts";

useCheapKeyDerivation();

const [first = 1, last = first] = (process.env["DEPOSITO_MODEL_SEEDS"] ?? `1-${examples(8, 60)}`)
  .split("-")
  .map(Number);

for (let seed = first; seed <= last; seed += 1) {
  test(`Access: users, policies and their rights agree with the model on the sequence ${seed}`, async () =>
    assertPasses(`seed ${seed}`, await stepsOfSeed(seed, 150)));

  test(`Access: people, denials and transfers agree with the model on the sequence ${seed}`, async () =>
    assertPasses(`seed ${seed}`, await changesOfSeed(seed, 60)));
}
