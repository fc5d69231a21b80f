import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { setImmediate as turn } from "node:timers/promises";
import { hasCode } from "../../../node/base/errors.ts";
import { type LogIndex, logIndex } from "../../../node/base/ids.ts";
import { ReadBarrier } from "../../../node/consensus/requests/read-barrier.ts";
import { ManualClock } from "../../support/manual-clock.ts";

function build() {
  const clock = new ManualClock();
  const requested: number[] = [];
  const state = { applied: logIndex(0), extraWaitMs: 0 };
  const reads = new ReadBarrier({
    clock,
    timeoutMs: 1000,
    extraWaitMs: () => state.extraWaitMs,
    stallCause: () => "the disk is busy",
    maxWaiting: 5,
    firstPosition: 70,
    requestReadIndex: (position) => requested.push(position),
    applied: () => state.applied,
  });
  return { clock, requested, reads, state };
}

/** Whether the promise has settled after one event loop tick. */
async function settled(promise: Promise<unknown>): Promise<boolean> {
  let done = false;
  promise.then(
    () => (done = true),
    () => (done = true),
  );
  await turn();
  return done;
}

describe("read barrier", () => {
  test("reads in the same event loop tick share one position", async () => {
    const { requested, reads } = build();
    const barriers = [reads.barrier(), reads.barrier(), reads.barrier()];
    await turn();
    assert.deepEqual(requested, [70]);
    reads.confirmed([{ position: 70, readIndex: logIndex(0) }]);
    await Promise.all(barriers);
  });

  test("a read waits longer only while extra time is allowed", async () => {
    const { clock, reads, state } = build();
    state.extraWaitMs = 9000;
    const barrier = reads.barrier();
    clock.advance(5000);
    assert.equal(await settled(barrier), false);
    state.extraWaitMs = 0;
    clock.advance(1000);
    assert.equal(await settled(barrier), true);
  });

  test("a confirmed read waits until its index is applied", async () => {
    const { reads, state } = build();
    const barrier = reads.barrier();
    await turn();
    reads.confirmed([{ position: 70, readIndex: logIndex(5) }]);
    state.applied = 4 as LogIndex;
    reads.appliedAdvanced();
    assert.equal(await settled(barrier), false);
    state.applied = logIndex(5);
    reads.appliedAdvanced();
    await barrier;
  });

  test("reads that arrive while a request is in flight share the next request, and ignore the earlier response", async () => {
    const { requested, reads } = build();
    const early = reads.barrier();
    await turn();
    const late = [reads.barrier()];
    await turn();
    late.push(reads.barrier());
    await turn();
    assert.deepEqual(requested, [70]);
    reads.confirmed([{ position: 70, readIndex: logIndex(0) }]);
    await early;
    assert.equal(await settled(Promise.race(late)), false);
    assert.deepEqual(requested, [70, 71]);
    reads.confirmed([{ position: 71, readIndex: logIndex(0) }]);
    await Promise.all(late);
  });

  test("a refused read is retried with a new position as soon as a leader is known", async () => {
    const { requested, reads } = build();
    const barrier = reads.barrier();
    await turn();
    reads.refused([70]);
    reads.retry();
    assert.deepEqual(requested, [70, 71]);
    reads.confirmed([{ position: 70, readIndex: logIndex(0) }]);
    assert.equal(await settled(barrier), false, "a response for a refused position is ignored");
    reads.confirmed([{ position: 71, readIndex: logIndex(0) }]);
    await barrier;
  });

  test("a refused read is retried automatically after a delay", async () => {
    const { requested, clock, reads } = build();
    const barrier = reads.barrier();
    await turn();
    reads.refused([70]);
    clock.advance(60);
    assert.deepEqual(requested, [70, 71]);
    reads.confirmed([{ position: 71, readIndex: logIndex(0) }]);
    await barrier;
  });

  test("without a response a read fails with no-quorum at its deadline, and a late response is ignored", async () => {
    const { clock, reads } = build();
    const barrier = reads.barrier();
    await turn();
    clock.advance(1000);
    await assert.rejects(barrier, { code: "no-quorum", message: /^timed out after 1000 ms: the disk is busy; / });
    reads.confirmed([{ position: 70, readIndex: logIndex(0) }]);
  });

  test("all refused reads are retried as one request, and each keeps its own deadline", async () => {
    const { requested, clock, reads } = build();
    const early = reads.barrier();
    await turn();
    clock.advance(500);
    const late = reads.barrier();
    await turn();
    reads.refused([70]);
    clock.advance(50);
    assert.deepEqual(requested, [70, 71]);
    clock.advance(450);
    await assert.rejects(early, (error) => hasCode(error, "no-quorum"));
    reads.confirmed([{ position: 71, readIndex: logIndex(0) }]);
    await late;
  });

  test("a request that gets no response delays later reads only until its own reads time out", async () => {
    const { requested, clock, reads } = build();
    const early = reads.barrier();
    await turn();
    clock.advance(500);
    const late = reads.barrier();
    clock.advance(500);
    await assert.rejects(early, (error) => hasCode(error, "no-quorum"));
    await turn();
    assert.deepEqual(requested, [70, 71]);
    reads.confirmed([{ position: 71, readIndex: logIndex(0) }]);
    await late;
  });

  test("a refused read that has timed out is not retried", async () => {
    const { requested, clock, reads } = build();
    const barrier = reads.barrier();
    await turn();
    clock.advance(990);
    reads.refused([70]);
    clock.advance(100);
    await assert.rejects(barrier, (error) => hasCode(error, "no-quorum"));
    assert.deepEqual(requested, [70]);
  });

  test("a read whose deadline passes while applying lags behind fails and is removed", async () => {
    const { clock, reads, state } = build();
    const barrier = reads.barrier();
    await turn();
    reads.confirmed([{ position: 70, readIndex: logIndex(5) }]);
    clock.advance(1000);
    await assert.rejects(barrier, (error) => hasCode(error, "no-quorum"));
    assert.equal(reads.waiting, 0);
    state.applied = logIndex(5);
    reads.appliedAdvanced();
  });

  test("at the limit of waiting reads, new reads are refused immediately until some complete", async () => {
    const { reads } = build();
    const barriers = Array.from({ length: 5 }, () => reads.barrier());
    await assert.rejects(reads.barrier(), (error) => hasCode(error, "too-many-requests"));
    await turn();
    reads.confirmed([{ position: 70, readIndex: logIndex(0) }]);
    await Promise.all(barriers);
    assert.equal(reads.waiting, 0);
    const next = reads.barrier();
    await turn();
    reads.confirmed([{ position: 71, readIndex: logIndex(0) }]);
    await next;
  });

  test("stopping fails every waiting read, in any state, and every later read", async () => {
    const { requested, reads } = build();
    const barriers = [reads.barrier()];
    await turn();
    reads.confirmed([{ position: 70, readIndex: logIndex(5) }]);
    barriers.push(reads.barrier());
    await turn();
    reads.refused([71]);
    barriers.push(reads.barrier());
    await turn();
    const rejected = barriers.map((end) => assert.rejects(end, (error) => hasCode(error, "no-quorum")));
    reads.stop();
    await Promise.all(rejected);
    await assert.rejects(reads.barrier(), (error) => hasCode(error, "no-quorum"));
    await turn();
    assert.deepEqual([reads.waiting, requested], [0, [70, 71]]);
  });
});
