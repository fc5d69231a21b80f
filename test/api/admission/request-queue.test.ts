import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { Overload } from "../../../node/api/admission/overload.ts";
import {
  hasLongBody,
  maxWaitMs,
  RequestQueue,
  waitingRequestBytes,
} from "../../../node/api/admission/request-queue.ts";
import { createAdmissionControl, defaultApiLimits } from "../../../node/api/options.ts";
import { systemClock } from "../../../node/base/clock.ts";
import { hasCode } from "../../../node/base/errors.ts";
import { asLong, FairSharePool, isLong, type Owner } from "../../../node/base/flow/fair-share-pool.ts";
import { newClientId } from "../../../node/base/ids.ts";
import { setMemoryLimit } from "../../../node/base/memory-budgets.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { bareResponse } from "../support/bare-response.ts";

const [ann, ben, eve] = [newClientId(), newClientId(), newClientId()];

/** Creates a queue, and records the outcome of each request that is submitted to it. */
function queueOf(options: { readonly concurrency: number; readonly maxQueued: number }) {
  const clock = new ManualClock();
  const memory = new FairSharePool(options.maxQueued * waitingRequestBytes);
  const overload = new Overload(clock);
  const queue = new RequestQueue({ concurrency: options.concurrency, waitLimits: { memory, clock, overload } });
  const outcomes: string[] = [];
  const submit = (name: string, client: Owner = ann, headers = {}): (() => Promise<void>) => {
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
  return { submit, outcomes, clock, overload };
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

  /** Lets each owner take all that it can, and returns the sum. */
  function fill(pool: FairSharePool, ownerOf: (index: number) => Owner, owners = 100): number {
    let taken = 0;
    for (let index = 0; index < owners; index++) while (pool.tryAcquire(ownerOf(index))) taken += 1;
    return taken;
  }

  test("more links gain their maker little, and more users their store", () => {
    const pool = new FairSharePool(600);
    const linkOfBen = (index: number) => ({ names: ["store", ben, `link ${index}`] });
    assert.equal(fill(pool, linkOfBen, 1), 300);
    assert.equal(fill(pool, linkOfBen), 60);
    assert.equal(
      fill(pool, (index) => ({ names: ["store", `user ${index}`, `key ${index}`] })),
      90,
    );
    assert.equal(
      fill(pool, () => ({ names: ["other store", eve, eve] })),
      75,
    );
  });

  test("long transfers leave a fifth to short work, even of the same owner and after a charge beyond the limit", () => {
    const pool = new FairSharePool(100);
    assert.equal(
      fill(pool, () => asLong(ann)),
      50,
    );
    assert.equal(
      fill(pool, (index) => asLong(`owner ${index}`)),
      30,
    );
    pool.charge(asLong(ann), 15);
    assert.deepEqual([pool.canAcquire(ann, 20), pool.canAcquire(ann, 21)], [true, false]);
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

  test("a short request passes the long transfers that wait", async () => {
    const { submit, outcomes } = queueOf({ concurrency: 5, maxQueued: 16 });
    for (const name of ["a", "b", "c", "d", "e"]) submit(name, asLong(name));
    submit("short", "e");
    await settled();
    assert.deepEqual(outcomes, ["a", "b", "c", "d", "short"]);
  });

  test("a refusal and a long wait in vain count as an overload, until 15 minutes have passed without one", async () => {
    const { submit, clock, overload } = queueOf({ concurrency: 1, maxQueued: 1 });
    submit("running");
    await submit("changes its mind")();
    assert.equal(overload.turnedAway, 0);
    const giveUp = submit("loses patience");
    submit("refused");
    clock.advance(5000);
    await giveUp();
    assert.equal(overload.turnedAway, 2);
    clock.advance(15 * 60_000);
    assert.equal(overload.turnedAway, 0);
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

for (const owner of [ben, asLong(ben)])
  test(`RequestQueue: a large ${isLong(owner) ? "transfer" : "request"} that waits for long transfers to end holds back nobody`, async () => {
    const queue = new RequestQueue({ concurrency: 20 << 20 });
    const started: string[] = [];
    const submit = (name: string, sender: Owner, mebibytes: number) =>
      void queue.acquire(sender, bareResponse(), mebibytes << 20).then(() => started.push(name));
    submit("transfer", asLong(ann), 15);
    submit("large", owner, 6);
    submit("further transfer", asLong(eve), 1);
    submit("listing of the same key", ben, 4);
    await settled();
    assert.deepEqual(started, ["transfer", "further transfer", "listing of the same key"]);
  });

test("RequestQueue: a body is long if it exceeds 1 MiB, or if its length is unknown", () => {
  const chunked = { "transfer-encoding": "chunked" };
  const cases = [
    [{}, false],
    [{ "content-length": "1048576" }, false],
    [{ "content-length": "1048577" }, true],
    [chunked, true],
    [{ ...chunked, "x-amz-decoded-content-length": "10" }, false],
    [{ ...chunked, "x-amz-decoded-content-length": "many" }, true],
  ] as const;
  for (const [headers, isLong] of cases) assert.equal(hasLongBody({ headers }), isLong, JSON.stringify(headers));
});

test("RequestQueue: under a memory limit, requests that are larger than the whole budget run in turn", async (t) => {
  setMemoryLimit({ sizeBytes: 256 << 20, isChosen: true });
  t.after(() => setMemoryLimit(undefined));
  const { largeRequests } = createAdmissionControl({ clock: systemClock, limits: defaultApiLimits });
  const responses = [0, 1, 2].map(() => bareResponse());
  let started = 0;

  for (const response of responses) void largeRequests.acquire(ann, response, 21 << 20).then(() => started++);

  await settled();
  assert.equal(started, 2);
  responses[0]?.emit("close");
  await settled();
  assert.equal(started, 3);
});
