import assert from "node:assert/strict";
import { test } from "node:test";
import { Semaphore } from "../../../node/base/flow/semaphore.ts";
import { BodyPermit } from "../../../node/service/deposit/body-permit.ts";
import { ManualClock } from "../../support/manual-clock.ts";

const placeBytes = 512 * 1024;

/** One place, and bodies of one client that want it. */
function onePlace() {
  const clock = new ManualClock();
  const semaphore = new Semaphore(placeBytes, clock);
  const bodyThat = (hasUnreadBytes: () => boolean) =>
    new BodyPermit({ semaphore, clock, owner: "a client", hasUnreadBytes });
  /** Moves the clock on, and lets some turns of the event loop go by. */
  const pass = async () => {
    clock.advance(100);
    for (let turn = 0; turn < 10; turn++) await new Promise((resolve) => setImmediate(resolve));
  };
  return { places: semaphore, bodyThat, pass };
}

test("Body place: a body keeps its place while its client sends, and a slow one gives it to others and comes back first", async () => {
  const { bodyThat, pass } = onePlace();
  let isThere = true;
  const order: string[] = [];
  const first = bodyThat(() => isThere);
  await first.acquire();
  const later = ["second", "third"].map(async (name) => {
    const body = bodyThat(() => true);
    await body.acquire();
    order.push(name);
    return body;
  });
  first.releaseIfIdle();
  await pass();
  assert.equal(order.join(), "");
  isThere = false;
  await pass();
  assert.deepEqual(order, ["second"]);
  const again = first.acquire().then(() => order.push("first"));
  (await later[0])?.release();
  await again;
  first.release();
  (await later[1])?.release();
  assert.deepEqual(order, ["second", "first", "third"]);
});

test("Body place: what was still on its way when a body was given up takes no place any more", async () => {
  const { places, bodyThat, pass } = onePlace();
  const body = bodyThat(() => true);
  await body.acquire();
  const other = places.acquire("another client", placeBytes);
  body.release();
  body.releaseIfIdle();
  await pass();
  (await other)();
  (await places.acquire("a third client", placeBytes))();
  assert.equal(places.hasWaiters, false);
});

test("Body place: a body that has had its turn goes behind the others, and one that is only to be synced does not", async () => {
  const { bodyThat } = onePlace();
  const order: string[] = [];
  const long = bodyThat(() => true);
  await long.acquire();
  const other = bodyThat(() => true);
  const others = other.acquire().then(() => order.push("another"));
  for (let piece = 1; piece < 32; piece++) await long.acquire();
  await long.acquireForCommit();
  assert.equal(order.join(), "");
  const next = long.acquire().then(() => order.push("long"));
  await others;
  other.release();
  await next;
  long.release();
  assert.deepEqual(order, ["another", "long"]);
});

test("Body place: a client that has less inside gets a place between two pieces of another's body, which then goes on", async () => {
  const { places, bodyThat } = onePlace();
  const large = bodyThat(() => true);
  await large.acquire();
  const later = bodyThat(() => true);
  const order: string[] = [];
  const others = [
    later.acquire().then(() => order.push("later")),
    places.acquire("another client", 1000).then((leave) => {
      order.push("small");
      leave();
    }),
  ];
  await large.acquire();
  assert.equal(order.join(), "small");
  large.release();
  await Promise.all(others);
  later.release();
  assert.equal(order.join(), "small,later");
});
