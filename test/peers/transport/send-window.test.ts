import assert from "node:assert/strict";
import { test } from "node:test";
import { SendWindow } from "../../../node/peers/transport/send-window.ts";
import { ManualClock } from "../../support/manual-clock.ts";

/** Sends without an end over a link of its own; how long the last pings took, and what arrived in a second. */
function over(bytesPerMs: number, roundTripMs: number, seconds = 20) {
  const clock = new ManualClock();
  const window = new SendWindow(clock, 60);
  let isFreeAtMs = 0;
  let arrivedBytes = 0;
  const delays: number[] = [];
  const send = () => {
    while (window.availableBytes > 0) {
      const sizeBytes = 16_384;
      window.onSent(sizeBytes);
      isFreeAtMs = Math.max(isFreeAtMs, clock.monotonicMs()) + sizeBytes / bytesPerMs;
      clock.after(isFreeAtMs - clock.monotonicMs() + roundTripMs / 2, () => (arrivedBytes += sizeBytes));
      if (window.isPingDue) ping();
    }
  };
  const ping = () => {
    window.onPing();
    const startMs = clock.monotonicMs();
    clock.after(Math.max(isFreeAtMs - startMs, 0) + roundTripMs, () => {
      delays.push(clock.monotonicMs() - startMs);
      window.onPong();
      if (window.isPingDue) ping();
      send();
    });
  };
  ping();
  send();
  for (let passedMs = 0; passedMs < seconds * 1000; passedMs += 1) clock.advance(1);
  return { worstMs: Math.max(...delays.slice(-20)), bytesPerMs: arrivedBytes / (seconds * 1000) };
}

for (const [rate, roundTripMs] of [
  [300, 20],
  [300, 200],
  [1000, 200],
  [3000, 50],
] as const)
  test(`Link window: ${rate} bytes a millisecond and ${roundTripMs} ms are used for the most part, and delay little`, () => {
    const { worstMs, bytesPerMs } = over(rate, roundTripMs);
    assert.ok(worstMs <= roundTripMs + 120, `${worstMs} ms`);
    assert.ok(bytesPerMs >= 0.6 * rate, `${bytesPerMs} bytes a millisecond`);
  });

test("Link window: after a link has become a hundred times slower, what leaves is soon as little as it carries", () => {
  const clock = new ManualClock();
  const window = new SendWindow(clock, 60);
  const round = (tookMs: number) => {
    window.onSent(window.availableBytes);
    window.onPing();
    clock.advance(tookMs);
    window.onPong();
  };
  for (let count = 0; count < 10; count += 1) round(1);
  window.onSent(1000);
  window.onPing();
  clock.advance(2000);
  window.onPong();
  assert.equal(window.availableBytes, 1 << 20, "a busy peer is no slow link");
  round(3500);
  assert.ok(window.availableBytes <= 35_000, `${window.availableBytes} bytes`);
});
