import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { BackgroundThrottle, throttlePages } from "../../../node/base/flow/background-throttle.ts";
import { ManualClock } from "../../support/manual-clock.ts";

const never = new AbortController().signal;

/** Creates a throttle whose steps take 4 ms by default, and records which worker started a step at what time. */
function createThrottle() {
  const clock = new ManualClock();
  const startMs = clock.monotonicMs();
  const clients = { areQuiet: true };
  const throttle = new BackgroundThrottle({ clock, isIdle: () => clients.areQuiet, busyPauseFactor: 10 });
  const done: string[] = [];
  const work = async (worker: string, signal = never, lastsMs = 4) =>
    throttle.run(signal, async () => {
      done.push(`${worker} ${clock.monotonicMs() - startMs}`);
      clock.advance(lastsMs);
    });
  return { clock, clients, throttle, done, work };
}

/** Advances the clock by `ms`, one millisecond at a time, and lets pending work run in between. */
async function pass(clock: ManualClock, ms: number): Promise<void> {
  for (let step = 0; step <= ms; step += 1) {
    await new Promise((resolve) => setImmediate(resolve));
    if (step < ms) clock.advance(1);
  }
}

describe("Background throttle", () => {
  test("pauses only briefly while the node is idle", async () => {
    const { clock, done, work } = createThrottle();
    void Promise.all([work("a"), work("a"), work("a")]);
    await pass(clock, 20);
    assert.deepEqual(done, ["a 0", "a 5", "a 10"]);
  });

  test("pauses for a multiple of the step's duration while there are requests", async () => {
    const { clock, clients, done, work } = createThrottle();
    clients.areQuiet = false;
    void Promise.all([work("a"), work("a"), work("a")]);
    await pass(clock, 90);
    assert.deepEqual(done, ["a 0", "a 44", "a 88"]);
  });

  test("alternates between any number of workers", async () => {
    const { clock, done, work } = createThrottle();
    const twice = async (worker: string) => {
      await work(worker);
      await work(worker);
    };
    void Promise.all(["a", "b", "c"].map(twice));
    await pass(clock, 50);
    assert.deepEqual(done, ["a 0", "b 5", "c 10", "a 15", "b 20", "c 25"]);
  });

  test("caps a pause at 100 ms, however long the step took", async () => {
    const { clock, clients, done, work } = createThrottle();
    clients.areQuiet = false;
    void Promise.all([work("a", never, 5000), work("b")]);
    await pass(clock, 100);
    assert.deepEqual(done, ["a 0", "b 5100"]);
  });

  test("rejects an aborted step immediately, without delaying other steps", async () => {
    const { clock, clients, done, work } = createThrottle();
    clients.areQuiet = false;
    const stopping = new AbortController();
    const reason = new Error("stopping");
    const [first, resting, waiting, other] = [
      work("a"),
      work("a", stopping.signal),
      work("a", stopping.signal),
      work("b"),
    ];
    await first;
    stopping.abort(reason);
    await assert.rejects(resting, reason);
    await assert.rejects(waiting, reason);
    await pass(clock, 50);
    await other;
    assert.deepEqual(done, ["a 0", "b 44"]);
  });

  test("yields to the event loop between two steps, however fast they are", async () => {
    const { work } = createThrottle();
    let ticks = 0;
    let areOver = false;
    const pass = () => {
      ticks += 1;
      if (!areOver) setImmediate(pass);
    };
    setImmediate(pass);
    for (let step = 0; step < 50; step += 1) await work("a", never, 0);
    areOver = true;
    assert.ok(ticks >= 49, `${ticks} ticks`);
  });

  test("runs the next step after a failed one", async () => {
    const { throttle, done, work } = createThrottle();
    const failure = new Error("no such page");
    const failed = assert.rejects(
      throttle.run(never, async () => {
        throw failure;
      }),
      failure,
    );
    const next = work("a");
    await failed;
    await next;
    assert.deepEqual(done, ["a 0"]);
  });

  test("throttlePages fetches one page per step, on demand, and closes its source at the end", async () => {
    const { clock, throttle } = createThrottle();
    const made: number[] = [];
    let isOver = false;
    async function* pages() {
      try {
        for (let page = 1; ; page += 1) {
          made.push(page);
          clock.advance(4);
          yield page;
        }
      } finally {
        isOver = true;
      }
    }
    const taken: number[] = [];
    const taking = (async () => {
      for await (const page of throttlePages(throttle, never, pages())) if (taken.push(page) === 3) break;
    })();
    await pass(clock, 1);
    assert.deepEqual([made, isOver], [[1, 2], false]);
    await pass(clock, 1);
    await taking;
    assert.deepEqual([taken, made, isOver], [[1, 2, 3], [1, 2, 3], true]);
  });
});
