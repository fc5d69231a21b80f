import assert from "node:assert/strict";
import { test } from "node:test";
import { Semaphore } from "../../../node/base/flow/semaphore.ts";
import { BodyPermit } from "../../../node/service/deposit/body-permit.ts";
import { ManualClock } from "../../support/manual-clock.ts";

const permitBytes = 512 * 1024;

/** Creates a semaphore with a single permit, and a factory for bodies of one client that compete for it. */
function singlePermit() {
  const clock = new ManualClock();
  const semaphore = new Semaphore(permitBytes, clock);
  const bodyThat = (hasUnreadBytes: () => boolean) =>
    new BodyPermit({ semaphore, clock, owner: "a client", hasUnreadBytes });
  /** Advances the clock and lets a few event loop ticks pass. */
  const pass = async () => {
    clock.advance(100);
    for (let tick = 0; tick < 10; tick++) await new Promise((resolve) => setImmediate(resolve));
  };
  return { places: semaphore, bodyThat, pass };
}

test("Body permit: a body keeps its permit while its client sends; an idle body releases it and later reacquires it first", async () => {
  const { bodyThat, pass } = singlePermit();
  let hasData = true;
  const order: string[] = [];
  const first = bodyThat(() => hasData);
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
  hasData = false;
  await pass();
  assert.deepEqual(order, ["second"]);
  const again = first.acquire().then(() => order.push("first"));
  (await later[0])?.release();
  await again;
  first.release();
  (await later[1])?.release();
  assert.deepEqual(order, ["second", "first", "third"]);
});

test("Body permit: a late idle check on a released body takes no permit", async () => {
  const { places, bodyThat, pass } = singlePermit();
  const body = bodyThat(() => true);
  await body.acquire();
  const other = places.acquire("another client", permitBytes);
  body.release();
  body.releaseIfIdle();
  await pass();
  (await other)();
  (await places.acquire("a third client", permitBytes))();
  assert.equal(places.hasWaiters, false);
});

test("Body permit: a body that has used up its ticket queues again, unless it only has to commit", async () => {
  const { bodyThat } = singlePermit();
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

test("Body permit: a client with less in flight gets a permit between two pieces of another client's body, which then resumes", async () => {
  const { places, bodyThat } = singlePermit();
  const large = bodyThat(() => true);
  await large.acquire();
  const later = bodyThat(() => true);
  const order: string[] = [];
  const others = [
    later.acquire().then(() => order.push("later")),
    places.acquire("another client", 1000).then((release) => {
      order.push("small");
      release();
    }),
  ];
  await large.acquire();
  assert.equal(order.join(), "small");
  large.release();
  await Promise.all(others);
  later.release();
  assert.equal(order.join(), "small,later");
});
