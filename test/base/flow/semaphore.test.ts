import assert from "node:assert/strict";
import { test } from "node:test";
import { Semaphore } from "../../../node/base/flow/semaphore.ts";
import { ManualClock } from "../../support/manual-clock.ts";

async function settled(): Promise<void> {
  for (let ticks = 0; ticks < 5; ticks++) await Promise.resolve();
}

test("Semaphore: callers wait for capacity in FIFO order", async () => {
  const semaphore = new Semaphore(10, new ManualClock());
  const held = new Map<string, () => void>();
  const acquire = async (name: string, bytes: number): Promise<void> => {
    void semaphore.acquire("a client", bytes).then((release) => held.set(name, release));
    await settled();
  };
  const release = async (name: string): Promise<void> => {
    held.get(name)?.();
    held.delete(name);
    await settled();
  };
  await acquire("a", 6);
  await acquire("b", 4);
  await acquire("large", 20);
  await acquire("small", 1);
  assert.deepEqual([[...held.keys()], semaphore.hasWaiters], [["a", "b"], true]);
  await release("a");
  assert.deepEqual([...held.keys()], ["b"]);
  await release("b");
  assert.deepEqual([...held.keys()], ["large"]);
  await release("large");
  assert.deepEqual([[...held.keys()], semaphore.hasWaiters], [["small"], false]);
});

test("Semaphore: one owner's waiters are served in ticket order, however often a ticket is used", async () => {
  const semaphore = new Semaphore(1, new ManualClock());
  const order: string[] = [];
  const first = await semaphore.acquire("a client");
  const acquire = (name: string, ticket?: number) =>
    semaphore.acquire("a client", 1, ticket === undefined ? {} : { ticket }).then((release) => {
      order.push(name);
      release();
    });
  const [early, later] = [semaphore.newTicket(), semaphore.newTicket()];
  const all = [
    acquire("new"),
    acquire("later", later),
    acquire("early", early),
    acquire("early again", early),
    acquire("last"),
  ];
  first();
  await Promise.all(all);
  assert.deepEqual(order, ["early", "early again", "later", "new", "last"]);
});

test("Semaphore: held permits are released for the waiters if none is released within the stall timeout", async () => {
  const clock = new ManualClock();
  const semaphore = new Semaphore(2, clock);
  const [releaseFirst, releaseSecond] = [await semaphore.acquire("a client"), await semaphore.acquire("a client")];
  const order: string[] = [];
  const others = ["third", "fourth", "fifth", "sixth"].map((name) =>
    semaphore.acquire("a client").then((release) => {
      order.push(name);
      return release;
    }),
  );
  clock.advance(4000);
  releaseFirst();
  clock.advance(4000);
  await settled();
  assert.deepEqual(order, ["third"], "a release restarts the stall timeout");
  clock.advance(1000);
  await settled();
  assert.deepEqual(order, ["third", "fourth", "fifth"]);
  releaseSecond();
  await settled();
  assert.equal(semaphore.hasWaiters, true, "the permit was already released by the timeout");
  (await others[1])?.();
  await others[3];
});

test("Semaphore: the owner with the lowest usage goes first, and equal owners alternate", async () => {
  const semaphore = new Semaphore(1, new ManualClock());
  const order: string[] = [];
  const first = await semaphore.acquire("a");
  const all = ["a", "a", "a", "b", "b", "c"].map((owner) =>
    semaphore.acquire(owner).then((release) => {
      order.push(owner);
      release();
    }),
  );
  first();
  await Promise.all(all);
  assert.deepEqual(order.slice(0, 3).sort(), ["a", "b", "c"]);
  assert.equal(order.length, 6);
});

test("Semaphore: a permit of size 0, as for an empty file, does not strand its owner's waiters", async () => {
  const semaphore = new Semaphore(1, new ManualClock());
  const releaseEmpty = await semaphore.acquire("a", 0);
  (await semaphore.acquire("a"))();
  const releaseOther = await semaphore.acquire("b");
  const waiting = semaphore.acquire("a");
  releaseEmpty();
  releaseOther();
  await settled();
  assert.equal(semaphore.hasWaiters, false);
  (await waiting)();
});

test("Semaphore: an aborted waiter leaves the queue, and does not block others", async () => {
  const semaphore = new Semaphore(10, new ManualClock());
  const release = await semaphore.acquire("a", 8);
  let abort = (): void => undefined;
  const onAbort = (listener: () => void) => {
    abort = listener;
    return () => undefined;
  };
  const large = semaphore.acquire("b", 9, { onAbort });
  const small = semaphore.acquire("c", 2);
  abort();
  await assert.rejects(large, { code: "upload-aborted" });
  (await small)();
  release();
  assert.equal(semaphore.hasWaiters, false);
});
