import assert from "node:assert/strict";
import { test } from "node:test";
import { Semaphore } from "../../../node/base/flow/semaphore.ts";
import { ManualClock } from "../../support/manual-clock.ts";

async function settled(): Promise<void> {
  for (let turns = 0; turns < 5; turns++) await Promise.resolve();
}

test("Semaphore: callers wait for capacity in FIFO order", async () => {
  const room = new Semaphore(10, new ManualClock());
  const inside = new Map<string, () => void>();
  const come = async (name: string, bytes: number): Promise<void> => {
    void room.acquire("a client", bytes).then((leave) => inside.set(name, leave));
    await settled();
  };
  const leave = async (name: string): Promise<void> => {
    inside.get(name)?.();
    inside.delete(name);
    await settled();
  };
  await come("a", 6);
  await come("b", 4);
  await come("large", 20);
  await come("small", 1);
  assert.deepEqual([[...inside.keys()], room.hasWaiters], [["a", "b"], true]);
  await leave("a");
  assert.deepEqual([...inside.keys()], ["b"]);
  await leave("b");
  assert.deepEqual([...inside.keys()], ["large"]);
  await leave("large");
  assert.deepEqual([[...inside.keys()], room.hasWaiters], [["small"], false]);
});

test("Semaphore: one owner's waiters are served in ticket order, however often a ticket is used", async () => {
  const room = new Semaphore(1, new ManualClock());
  const order: string[] = [];
  const first = await room.acquire("a client");
  const come = (name: string, ticket?: number) =>
    room.acquire("a client", 1, ticket === undefined ? {} : { ticket }).then((leave) => {
      order.push(name);
      leave();
    });
  const [early, later] = [room.newTicket(), room.newTicket()];
  const all = [come("new"), come("later", later), come("early", early), come("early again", early), come("last")];
  first();
  await Promise.all(all);
  assert.deepEqual(order, ["early", "early again", "later", "new", "last"]);
});

test("Semaphore: held permits are released for the waiters if none is released within the stall timeout", async () => {
  const clock = new ManualClock();
  const room = new Semaphore(2, clock);
  const [leaveFirst, leaveSecond] = [await room.acquire("a client"), await room.acquire("a client")];
  const order: string[] = [];
  const others = ["third", "fourth", "fifth", "sixth"].map((name) =>
    room.acquire("a client").then((leave) => {
      order.push(name);
      return leave;
    }),
  );
  clock.advance(4000);
  leaveFirst();
  clock.advance(4000);
  await settled();
  assert.deepEqual(order, ["third"], "a release restarts the stall timeout");
  clock.advance(1000);
  await settled();
  assert.deepEqual(order, ["third", "fourth", "fifth"]);
  leaveSecond();
  await settled();
  assert.equal(room.hasWaiters, true, "the permit was already released by the timeout");
  (await others[1])?.();
  await others[3];
});

test("Semaphore: the owner with the lowest usage goes first, and equal owners alternate", async () => {
  const room = new Semaphore(1, new ManualClock());
  const order: string[] = [];
  const first = await room.acquire("a");
  const all = ["a", "a", "a", "b", "b", "c"].map((owner) =>
    room.acquire(owner).then((leave) => {
      order.push(owner);
      leave();
    }),
  );
  first();
  await Promise.all(all);
  assert.deepEqual(order.slice(0, 3).sort(), ["a", "b", "c"]);
  assert.equal(order.length, 6);
});

test("Semaphore: a permit of size 0, as for an empty file, does not strand its owner's waiters", async () => {
  const room = new Semaphore(1, new ManualClock());
  const leaveEmpty = await room.acquire("a", 0);
  (await room.acquire("a"))();
  const leaveOther = await room.acquire("b");
  const waiting = room.acquire("a");
  leaveEmpty();
  leaveOther();
  await settled();
  assert.equal(room.hasWaiters, false);
  (await waiting)();
});

test("Semaphore: an aborted waiter leaves the queue, and does not block others", async () => {
  const room = new Semaphore(10, new ManualClock());
  const leave = await room.acquire("a", 8);
  let leaves = (): void => undefined;
  const onAbort = (told: () => void) => {
    leaves = told;
    return () => undefined;
  };
  const large = room.acquire("b", 9, { onAbort });
  const small = room.acquire("c", 2);
  leaves();
  await assert.rejects(large, { code: "upload-aborted" });
  (await small)();
  leave();
  assert.equal(room.hasWaiters, false);
});
