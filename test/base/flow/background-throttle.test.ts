import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { BackgroundThrottle, throttlePages } from "../../../node/base/flow/background-throttle.ts";
import { ManualClock } from "../../support/manual-clock.ts";

const never = new AbortController().signal;

/** Spare time whose pieces last 4 ms each, and who worked in it, when. */
function spareTime() {
  const clock = new ManualClock();
  const startMs = clock.monotonicMs();
  const clients = { areQuiet: true };
  const pace = new BackgroundThrottle({ clock, isIdle: () => clients.areQuiet, busyPauseFactor: 10 });
  const done: string[] = [];
  const work = async (who: string, signal = never, lastsMs = 4) =>
    pace.run(signal, async () => {
      done.push(`${who} ${clock.monotonicMs() - startMs}`);
      clock.advance(lastsMs);
    });
  return { clock, clients, pace, done, work };
}

/** Lets so many milliseconds pass one by one, and whatever is under way happen. */
async function pass(clock: ManualClock, ms: number): Promise<void> {
  for (let step = 0; step <= ms; step += 1) {
    await new Promise((resolve) => setImmediate(resolve));
    if (step < ms) clock.advance(1);
  }
}

describe("Spare time", () => {
  test("while no client wants anything, little of it is rest", async () => {
    const { clock, done, work } = spareTime();
    void Promise.all([work("a"), work("a"), work("a")]);
    await pass(clock, 20);
    assert.deepEqual(done, ["a 0", "a 5", "a 10"]);
  });

  test("beside clients a piece is followed by many times as long a rest", async () => {
    const { clock, clients, done, work } = spareTime();
    clients.areQuiet = false;
    void Promise.all([work("a"), work("a"), work("a")]);
    await pass(clock, 90);
    assert.deepEqual(done, ["a 0", "a 44", "a 88"]);
  });

  test("is shared: those who work in it do so in turn, however many they are", async () => {
    const { clock, done, work } = spareTime();
    const twice = async (who: string) => {
      await work(who);
      await work(who);
    };
    void Promise.all(["a", "b", "c"].map(twice));
    await pass(clock, 50);
    assert.deepEqual(done, ["a 0", "b 5", "c 10", "a 15", "b 20", "c 25"]);
  });

  test("starves nothing: a rest ends after a tenth of a second, however long the piece lasted", async () => {
    const { clock, clients, done, work } = spareTime();
    clients.areQuiet = false;
    void Promise.all([work("a", never, 5000), work("b")]);
    await pass(clock, 100);
    assert.deepEqual(done, ["a 0", "b 5100"]);
  });

  test("what stops is told at once, and holds up no other", async () => {
    const { clock, clients, done, work } = spareTime();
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

  test("however quick the pieces are, others have their turn between two of them", async () => {
    const { work } = spareTime();
    let turns = 0;
    let areOver = false;
    const pass = () => {
      turns += 1;
      if (!areOver) setImmediate(pass);
    };
    setImmediate(pass);
    for (let piece = 0; piece < 50; piece += 1) await work("a", never, 0);
    areOver = true;
    assert.ok(turns >= 49, `${turns} turns`);
  });

  test("a piece that fails is followed by the next", async () => {
    const { pace, done, work } = spareTime();
    const failure = new Error("no such page");
    const failed = assert.rejects(
      pace.run(never, async () => {
        throw failure;
      }),
      failure,
    );
    const next = work("a");
    await failed;
    await next;
    assert.deepEqual(done, ["a 0"]);
  });

  test("pages are made one in a piece, none before it is asked for, and their source hears of the end", async () => {
    const { clock, pace } = spareTime();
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
      for await (const page of throttlePages(pace, never, pages())) if (taken.push(page) === 3) break;
    })();
    await pass(clock, 1);
    assert.deepEqual([made, isOver], [[1, 2], false]);
    await pass(clock, 1);
    await taking;
    assert.deepEqual([taken, made, isOver], [[1, 2, 3], [1, 2, 3], true]);
  });
});
