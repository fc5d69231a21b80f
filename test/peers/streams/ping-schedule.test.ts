import assert from "node:assert/strict";
import { test } from "node:test";
import { PingSchedule } from "../../../node/peers/streams/outgoing-stream.ts";

/** The actions of an established schedule at its next ticks, up to "give-up". `between` runs after each tick. */
function actions(between: (schedule: PingSchedule, action: string) => void): string {
  const schedule = new PingSchedule(2);
  schedule.tick();
  schedule.noteResponse();
  const all: string[] = [];
  while (all.length < 7 && all.at(-1) !== "give-up") {
    const action = schedule.tick();
    all.push(action);
    between(schedule, action);
  }
  return all.join(" ");
}

test("Pings: an idle stream to an active peer is pinged every fifth tick", () => {
  const both = actions((schedule, action) =>
    action === "ping" ? schedule.noteResponse() : schedule.notePeerActivity(),
  );
  assert.equal(both, "skip skip skip skip ping skip skip");
});

test("Pings: a silent peer times out at the third tick, and only after a ping", () => {
  assert.equal(
    actions(() => undefined),
    "skip ping give-up",
  );
});

test("Pings: a broken stream times out even if the peer's own stream works, and sooner if it carries traffic", () => {
  assert.equal(
    actions((schedule) => schedule.notePeerActivity()),
    "skip skip skip skip ping ping give-up",
  );
  const used = actions((schedule) => {
    schedule.notePeerActivity();
    schedule.noteTraffic();
  });
  assert.equal(used, "skip ping ping give-up");
});
