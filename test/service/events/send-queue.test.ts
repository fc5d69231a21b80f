import assert from "node:assert/strict";
import { test } from "node:test";
import { SendQueue } from "../../../node/service/events/send-queue.ts";

const [minute, hour] = [60_000, 3_600_000];

/** Drives a queue against a target that answers at once. Events are numbered from 1. */
function target() {
  const queue = new SendQueue();
  const seen = { sent: 0, delivered: [] as number[], givenUp: [] as number[] };
  let [nowMs, sequence] = [0, 0];
  return {
    queue,
    seen,
    add(...names: string[]) {
      for (const name of names) queue.add(name, ++sequence);
    },
    run(durationMs: number, statusOf: (name: string) => number | undefined, stepMs = 500) {
      for (const endMs = nowMs + durationMs; nowMs < endMs; nowMs += stepMs)
        for (let attempt = queue.take(nowMs); attempt !== undefined; attempt = queue.take(nowMs)) {
          const status = statusOf(attempt.lane.name);
          const result = queue.settle(
            attempt,
            { status, failure: status === 200 ? undefined : "no", tookMs: 0 },
            nowMs,
          );
          seen.sent += 1;
          if (result !== "failed") seen[result].push(attempt.sequence);
        }
    },
  };
}

const names = (count: number, prefix = "") => Array.from({ length: count }, (_, at) => `${prefix}${at}`);
const refusingBad = (name: string) => (name.startsWith("bad") ? 400 : 200);

for (const status of [undefined, 302, 401, 404, 429, 503])
  test(`a target that answers ${status ?? "nothing"} for days loses nothing, and catches up within a minute`, () => {
    const { add, run, seen } = target();
    add(...names(100));
    run(50 * hour, () => status, minute);
    run(minute, () => 200);
    assert.deepEqual([seen.delivered.length, seen.givenUp], [100, []]);
  });

test("a dead target gets a few requests a second, however long its backlog is", () => {
  const { add, run, seen } = target();
  add(...names(5000));
  run(minute, () => undefined);
  assert.ok(seen.sent > 0 && seen.sent <= 4 * 60, `${seen.sent}`);
});

test("a target that blames every record loses only its oldest event each day", () => {
  const { add, run, seen } = target();
  add("a", "b", "c");
  run(50 * hour, () => 500, 10_000);
  assert.deepEqual(seen.givenUp, [1, 2]);
});

test("a target that accepted others just before it broke, or just after, loses nothing", () => {
  const { add, run, seen } = target();
  add("bad", "a");
  run(minute, refusingBad);
  run(hour, () => 500);
  add("b");
  run(minute, refusingBad);
  run(minute, () => 200);
  assert.deepEqual([seen.delivered, seen.givenUp], [[2, 3, 1], []]);
});

test("a run of refused records does not delay those behind it, and is given up after ten minutes of others", () => {
  const { add, run, seen } = target();
  add(...names(50, "bad"), "good");
  run(1, refusingBad);
  assert.deepEqual(seen.delivered, [51]);
  for (const name of names(15)) {
    if (name === "9") assert.deepEqual(seen.givenUp, []);
    add(name);
    run(minute, refusingBad);
  }
  assert.deepEqual([seen.delivered.length, seen.givenUp.length], [16, 50]);
});

for (const status of [400, 500])
  test(`after an outage, runs of events that get ${status} do not delay those behind them`, () => {
    const { add, run, seen } = target();
    add(...["a", "b", "c"].flatMap((folder) => [...names(1000, folder), ...names(1000, `bad ${folder}`)]));
    run(hour, () => 500, 250);
    run(minute, (name) => (name.startsWith("bad") ? status : 200), 250);
    assert.equal(seen.delivered.length, 3000);
  });

test("an event that failed once does not wait for the retries of refused events that came among accepted ones", () => {
  const { add, run, seen } = target();
  add(...names(1000).flatMap((name) => [name, `bad ${name}`]), "good", "unlucky");
  run(1, (name) => (name === "unlucky" ? 500 : refusingBad(name)));
  run(5000, refusingBad);
  assert.equal(seen.delivered.at(-1), 2002);
});

test("a quick target gets up to 64 requests at once, and one at which they queue fewer", () => {
  const queue = new SendQueue();
  for (const [sequence, name] of names(1000).entries()) queue.add(name, sequence);
  const round = (eachMs: number) => {
    const attempts = names(100).flatMap(() => queue.take(0) ?? []);
    for (const attempt of attempts)
      queue.settle(attempt, { status: 200, failure: undefined, tookMs: attempt.load * eachMs }, 0);
    return attempts.length;
  };
  assert.deepEqual([1, 1, 1, 1, 1, 900, 1].map(round), [4, 8, 16, 32, 64, 64, 7]);
});

test("a run of 404 for some names does not delay the others", () => {
  const { add, run, seen } = target();
  add(...names(400), "good");
  run(1, (name) => (name === "good" ? 200 : 404));
  assert.deepEqual(seen.delivered, [401]);
});

test("a name that was refused while others succeeded makes room before an older one that met an outage", () => {
  const { queue, add, run } = target();
  add("unlucky", "bad");
  run(1, () => 500);
  add("good");
  run(1, refusingBad);
  const [unlucky, bad] = [queue.take(minute) ?? assert.fail(), queue.take(minute) ?? assert.fail()];
  queue.settle(bad, { status: 500, failure: "no", tookMs: 0 }, minute);
  queue.settle(unlucky, { status: 429, failure: "no", tookMs: 0 }, minute);
  add("untried");
  assert.deepEqual(
    [0, 1, 9].map((excess) => queue.makeRoom(excess).map(({ name }) => name)),
    [[], ["bad"], ["unlucky"]],
  );
});

for (const status of [429, 500, 503])
  test(`a target that takes one event a second, and answers ${status} to the others, loses nothing`, () => {
    const { add, run, seen } = target();
    add(...names(2000));
    for (let second = 0; second < 2100; second++) {
      let requests = 0;
      run(1000, () => (++requests === 1 ? 200 : status));
    }
    assert.deepEqual([seen.delivered.length, seen.givenUp.length], [2000, 0]);
  });

test("an event that hangs or crashes its target is given up after a day of others, and one that gets 429 never", () => {
  const { add, run, seen } = target();
  const statuses: Record<string, number | undefined> = { hangs: undefined, crashes: 500, later: 429 };
  add(...Object.keys(statuses));
  for (const name of names(27)) {
    if (name === "24") assert.deepEqual(seen.givenUp, []);
    add(name);
    run(hour, (each) => (each in statuses ? statuses[each] : 200), 10_000);
  }
  assert.deepEqual(new Set(seen.givenUp), new Set([1, 2]));
});

test("one 400 after an hour of 500 does not give an event up", () => {
  const { add, run, seen } = target();
  add("bad");
  for (const name of names(61)) {
    add(name);
    run(minute, (each) => (each !== "bad" ? 200 : name === "60" ? 400 : 500));
  }
  assert.deepEqual(seen.givenUp, []);
});

test("refused records neither fill the window nor slow the events behind them", () => {
  const { queue, add, run, seen } = target();
  add(...names(10_000, "bad"));
  assert.ok(queue.isFull);
  run(5000, refusingBad);
  assert.ok(!queue.isFull);
  add(...names(500, "bad too"), "good");
  run(1000, refusingBad);
  assert.deepEqual(seen.delivered, [10_501]);
});

test("a target that takes ten events a second loses nothing while new ones come faster", () => {
  const { add, run, seen } = target();
  for (let tick = 0; tick < 12 * 60 * 30; tick++) {
    // Only the first request of every third tick finds room.
    let hasRoom = tick % 3 === 0;
    const statusOf = () => {
      const status = hasRoom ? 200 : 500;
      hasRoom = false;
      return status;
    };
    add(`${tick}`);
    run(33, statusOf, 33);
  }
  assert.equal(seen.givenUp.length, 0);
});

for (const [status, outageMs] of [
  [400, hour],
  [401, 50 * hour],
  [undefined, 50 * hour],
] as const)
  test(`an outage with ${status ?? "no answer"} does not count against events that also fail as it begins and ends`, () => {
    const { add, run, seen } = target();
    const runHalfWorking = () => {
      for (const name of names(6)) {
        add(name);
        run(20_000, (each) => (each === "unlucky" ? status : 200));
      }
    };
    add("unlucky");
    runHalfWorking();
    run(outageMs, () => status, minute);
    runHalfWorking();
    run(minute, () => 200);
    assert.deepEqual([seen.delivered.length, seen.givenUp], [13, []]);
  });

test("a window full of names that get 404 does not block the others for ever", () => {
  const { queue, add, run, seen } = target();
  const statusOf = (name: string) => (name === "good" ? 200 : 404);
  add(...names(10_000));
  run(minute, statusOf);
  assert.ok(!queue.isFull);
  add("good");
  run(6 * hour, statusOf, 1000);
  assert.deepEqual(seen.delivered, [10_001]);
});

test("the failure of an event that an earlier leader has delivered does not count against a later one", () => {
  const { queue, add, run, seen } = target();
  add("a");
  run(1, () => 500);
  queue.drop(queue.take(minute) ?? assert.fail());
  run(25 * hour, () => 200, hour);
  add("b");
  run(1, () => 500);
  assert.deepEqual(seen.givenUp, []);
});

test("an overloaded target loses nothing, even if it needs more than a day for its backlog", () => {
  const { add, run, seen } = target();
  add(...names(200));
  for (let turn = 0; turn < 200; turn++) {
    let requests = 0;
    run(10 * minute, () => (++requests === 1 ? 200 : 503), minute);
  }
  assert.deepEqual([seen.delivered.length, seen.givenUp.length], [200, 0]);
});
