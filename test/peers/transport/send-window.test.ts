import assert from "node:assert/strict";
import { test } from "node:test";
import { SendWindow } from "../../../node/peers/transport/send-window.ts";
import { ManualClock } from "../../support/manual-clock.ts";

/** Saturates a simulated link. Returns the worst latency of the last pings, and the throughput. */
function simulateLink(bytesPerMs: number, roundTripMs: number, seconds = 20) {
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
  test(`Send window: a link with ${rate} bytes/ms and a ${roundTripMs} ms round trip is mostly utilized, with little added latency`, () => {
    const { worstMs, bytesPerMs } = simulateLink(rate, roundTripMs);
    assert.ok(worstMs <= roundTripMs + 120, `${worstMs} ms`);
    assert.ok(bytesPerMs >= 0.6 * rate, `${bytesPerMs} bytes/ms`);
  });

test("Send window: the window shrinks quickly after the link becomes a hundred times slower", () => {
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
  assert.equal(window.availableBytes, 1 << 20, "a busy peer is not mistaken for a slow link");
  round(3500);
  assert.ok(window.availableBytes <= 35_000, `${window.availableBytes} bytes`);
});
