import assert from "node:assert/strict";
import { test } from "node:test";
import { ClientTraffic } from "../../node/maintenance/client-traffic.ts";
import { ManualClock } from "../support/manual-clock.ts";

const never = new AbortController().signal;
const pieceMs = 4;

test("Background throttle: allows little work right after the start and during client traffic, and much when the node is idle", async () => {
  const clock = new ManualClock();
  const clients = new ClientTraffic(clock);
  /** Counts the units of work that the throttle allows in one second. */
  const inASecond = async (onTick: () => void = () => undefined, throttle = clients.backgroundThrottle) => {
    const stopping = new AbortController();
    let pieces = 0;
    const working = (async () => {
      for (;;)
        await throttle.run(stopping.signal, async () => {
          pieces += 1;
          clock.advance(pieceMs);
        });
    })();
    const endMs = clock.monotonicMs() + 1000;
    while (clock.monotonicMs() < endMs) {
      clock.advance(1);
      onTick();
      for (let tick = 0; tick < 2; tick += 1) await new Promise((resolve) => setImmediate(resolve));
    }
    stopping.abort(new Error("enough"));
    await assert.rejects(working, /enough/);
    return pieces;
  };
  await clients.backgroundThrottle.run(never, async () => clock.advance(pieceMs));
  const starting = await inASecond();
  clock.advance(60_000);
  const quiet = await inASecond();
  const slow = await inASecond(undefined, clients.slowThrottle);
  assert.ok(slow <= 15, `${slow} units under the slow throttle, without client traffic`);
  const withClients = await clients.track(() => inASecond());
  assert.ok(
    starting <= 15 && withClients <= 15,
    `${starting} units right after the start, ${withClients} during client traffic`,
  );
  clock.advance(1000);
  const withRemoteClients = await inASecond(() => clients.noteRemoteActivity());
  assert.ok(withRemoteClients <= 15, `${withRemoteClients} units while this node serves clients of other coordinators`);
  assert.ok(quiet >= 150, `${quiet} units without client traffic`);
});
