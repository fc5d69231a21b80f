import assert from "node:assert/strict";
import { test } from "node:test";
import { TwinWatch } from "../../../node/consensus/membership/twin-watch.ts";
import { node } from "../../storage/support.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { recordingLogger } from "../../support/recording-logger.ts";

test("Twins: restarts are no news, but a process that is heard after its successor is reported while it lasts", () => {
  const clock = new ManualClock();
  const { logger, messages } = recordingLogger("error");
  const twins = new TwinWatch(clock, logger);

  for (const startedAtMs of [10, 10, 30, 20, 20]) twins.note(node("n2"), startedAtMs);
  assert.equal(twins.alerts[0]?.message, undefined);
  for (const startedAtMs of [30, 20, 30]) twins.note(node("n2"), startedAtMs);

  assert.match(twins.alerts[0]?.message ?? "", /two processes run as node n2/);
  assert.equal(messages.length, 1);
  clock.advance(10_000);
  assert.equal(twins.alerts[0]?.message, undefined);
});
