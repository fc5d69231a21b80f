import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { maxWaitMs, RequestQueue, waitingRequestBytes } from "../../../node/api/admission/request-queue.ts";
import { createAdmissionControl, defaultApiLimits } from "../../../node/api/options.ts";
import { systemClock } from "../../../node/base/clock.ts";
import { hasCode } from "../../../node/base/errors.ts";
import { FairSharePool } from "../../../node/base/flow/fair-share-pool.ts";
import { newClientId } from "../../../node/base/ids.ts";
import { setMemoryLimit } from "../../../node/base/memory-budgets.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { bareResponse } from "../support/bare-response.ts";

const [ann, ben, eve] = [newClientId(), newClientId(), newClientId()];

/** Creates a queue, and records the outcome of each request that is submitted to it. */
function queueOf(options: { readonly concurrency: number; readonly maxQueued: number }) {
  const clock = new ManualClock();
  const memory = new FairSharePool(options.maxQueued * waitingRequestBytes);
  const queue = new RequestQueue({ concurrency: options.concurrency, waitLimits: { memory, clock } });
  const outcomes: string[] = [];
  const submit = (name: string, client = ann, headers = {}): (() => Promise<void>) => {
    const response = bareResponse();
    response.req.headers = headers;
    queue.acquire(client, response).then(
      () => outcomes.push(name),
      (error: unknown) => outcomes.push(`${name}: ${hasCode(error, "too-many-requests") ? "refused" : "gone"}`),
    );
    return () => {
      response.destroyed = true;
      response.emit("close");
      return settled();
    };
  };
  return { submit, outcomes, clock };
}

function settled(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

describe("FairSharePool", () => {
  test("each greedy owner gets half of the free slots, so a slot remains for the next owner", () => {
    const pool = new FairSharePool(16);
    const takeAll = (owner: string): number => {
      let taken = 0;
      while (pool.tryAcquire(owner)) taken += 1;
      return taken;
    };
    assert.deepEqual(["a", "b", "c", "d"].map(takeAll), [8, 4, 2, 1]);
    pool.release("a");
    pool.release("a");
    assert.deepEqual(["a", "d", "e"].map(takeAll), [0, 1, 1]);
  });
});

describe("RequestQueue", () => {
  test("concurrency is limited, and the next request starts when a response closes", async () => {
    const { submit, outcomes } = queueOf({ concurrency: 1, maxQueued: 8 });
    const first = submit("first");
    const second = submit("second");
    submit("third");
    await settled();
    assert.deepEqual(outcomes, ["first"]);
    await first();
    assert.deepEqual(outcomes, ["first", "second"]);
    await second();
    assert.deepEqual(outcomes, ["first", "second", "third"]);
  });

  test("a queued request that is aborted is rejected at once, and does not delay the others", async () => {
    const { submit, outcomes } = queueOf({ concurrency: 1, maxQueued: 8 });
    const first = submit("first");
    const second = submit("second");
    submit("third");
    await second();
    await first();
    assert.deepEqual(outcomes, ["first", "second: gone", "third"]);
  });

  test("a client that has used its share waits, and does not block other clients", async () => {
    const { submit, outcomes } = queueOf({ concurrency: 4, maxQueued: 8 });
    const first = submit("a1");
    for (const name of ["a2", "a3", "a4"]) submit(name);
    submit("b1", ben);
    await settled();
    assert.deepEqual(outcomes, ["a1", "a2", "b1"]);
    await first();
    assert.deepEqual(outcomes, ["a1", "a2", "b1", "a3"]);
  });

  test("waiting clients take turns", async () => {
    const { submit, outcomes } = queueOf({ concurrency: 1, maxQueued: 16 });
    const [first, second] = [submit("a1"), submit("a2"), submit("a3"), submit("b1", ben)];
    await first();
    await second();
    assert.deepEqual(outcomes, ["a1", "a2", "b1"]);
  });

  test("a request that has waited too long is refused, and its memory is free again", async () => {
    const { submit, outcomes, clock } = queueOf({ concurrency: 1, maxQueued: 1 });
    const [first] = [submit("a1"), submit("a2")];
    clock.advance(maxWaitMs);
    submit("a3");
    await first();
    assert.deepEqual(outcomes, ["a1", "a2: refused", "a3"]);
  });

  test("a waiting body counts with as much of it as the node reads in advance", async () => {
    for (const headers of [{ "content-length": "1000000000" }, { "transfer-encoding": "chunked" }]) {
      const { submit, outcomes } = queueOf({ concurrency: 1, maxQueued: 8 });
      for (const name of ["a1", "a2", "a3"]) submit(name, ann, headers);
      await settled();
      assert.deepEqual(outcomes, ["a1", "a3: refused"]);
    }
  });

  test("one client cannot fill the queue: it is refused while other clients may still queue", async () => {
    const { submit, outcomes } = queueOf({ concurrency: 1, maxQueued: 4 });
    for (const name of ["a1", "a2", "a3", "a4"]) submit(name);
    const waiting = submit("b1", ben);
    submit("e1", eve);
    await settled();
    assert.deepEqual(outcomes, ["a1", "a4: refused"]);
    await waiting();
    assert.deepEqual(outcomes, ["a1", "a4: refused", "b1: gone"]);
  });
});

test("RequestQueue: under a memory limit, requests that are larger than the whole budget run in turn", async (t) => {
  setMemoryLimit({ sizeBytes: 256 << 20, isChosen: true });
  t.after(() => setMemoryLimit(undefined));
  const { largeRequests } = createAdmissionControl({ clock: systemClock, limits: defaultApiLimits });
  const responses = [0, 1].map(() => bareResponse());
  let started = 0;

  for (const response of responses) void largeRequests.acquire(ann, response, 21 << 20).then(() => started++);

  await settled();
  assert.equal(started, 1);
  responses[0]?.emit("close");
  await settled();
  assert.equal(started, 2);
});
