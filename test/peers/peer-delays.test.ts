import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as turn } from "node:timers/promises";
import type { NodeId } from "../../node/base/ids.ts";
import { type CallKind, PeerDelays } from "../../node/peers/peer-delays.ts";
import { ManualClock } from "../support/manual-clock.ts";

const [n2, n3] = ["n2", "n3"] as [NodeId, NodeId];

function setUp(peers = [n2, n3]) {
  const clock = new ManualClock();
  const comparablePeers = (peer: NodeId) => peers.filter((other) => other !== peer);
  const delays = new PeerDelays({ clock, electionTimeoutMs: 500, comparablePeers, onSlow: () => undefined });
  /** Makes a call that takes `tookMs`, and returns whether it was late. */
  const call = async (peer: NodeId, tookMs: number, kind: CallKind = "store", sizeBytes = 0) => {
    const response = Promise.withResolvers<void>();
    let isLate = false;
    const timed = delays.time(peer, kind, response.promise, sizeBytes, () => (isLate = true));
    for (let step = 0; step < 10; step += 1) {
      clock.advance(tookMs / 10);
      await turn();
    }
    response.resolve();
    await timed;
    return isLate;
  };
  /** One call to each peer, and then a second without any. */
  const round = async (n2Ms: number, n3Ms: number, kind?: CallKind) => {
    await call(n2, n2Ms, kind);
    await call(n3, n3Ms, kind);
    clock.advance(1000);
  };
  return { clock, delays, call, round };
}

test("Delays: a peer that is late once is avoided for a moment, and is not slow", async () => {
  const { clock, delays, call } = setUp();
  await call(n2, 2);
  assert.equal(await call(n3, 40), false);
  assert.equal(await call(n3, 200), true);
  assert.deepEqual([delays.lateness(n2) > 0, delays.lateness(n3) > 0], [false, true]);
  clock.advance(2000);
  assert.equal(delays.lateness(n3) > 0, false);
  assert.deepEqual(delays.slowPeers(), []);
});

test("Delays: a peer is slow after three late calls, and returns after calls that are on time", async () => {
  const { delays, round } = setUp();
  for (let count = 0; count < 3; count += 1) await round(2, 200);
  assert.deepEqual(delays.slowPeers(), [{ node: n3, kind: "store" }]);
  await round(2, 2);
  assert.equal(delays.slowPeers().length, 1, "one good call is not enough");
  for (let count = 0; count < 3; count += 1) await round(2, 2);
  assert.deepEqual([delays.slowPeers(), delays.lateness(n3) > 0], [[], false]);
});

test("Delays: quick pings do not excuse a slow disk, but a long time without calls does", async () => {
  const { clock, delays, round } = setUp();
  for (let count = 0; count < 3; count += 1) await round(2, 200);
  for (let count = 0; count < 10; count += 1) await round(1, 1, "ping");
  assert.deepEqual([delays.slowPeers().length, delays.lateness(n3) > 0], [1, true]);
  clock.advance(180_000);
  assert.deepEqual([delays.slowPeers(), delays.lateness(n3) > 0], [[], false]);
});

test("Delays: load that slows all peers alike makes none slow, and soon none late", async () => {
  const { delays, call, round } = setUp();
  await round(2, 2);
  for (let count = 0; count < 3; count += 1) await round(900, 1100);
  assert.deepEqual([await call(n2, 1500), await call(n3, 1500)], [false, false]);
  assert.deepEqual([delays.slowPeers(), delays.lateness(n2) > 0, delays.lateness(n3) > 0], [[], false, false]);
});

test("Delays: a few late calls among many timely ones make no peer slow", async () => {
  const { delays, call, round } = setUp();
  for (let count = 0; count < 10; count += 1) {
    await round(2, 70);
    for (let timely = 0; timely < 5; timely += 1) await call(n3, 2);
  }
  assert.deepEqual(delays.slowPeers(), []);
});

test("Delays: peers that are late equally often are not slow", async () => {
  const { delays, call, round } = setUp();
  for (let count = 0; count < 20; count += 1) {
    await Promise.all([n2, n3].map((peer) => call(peer, 55)));
    await round(2, 2);
    assert.deepEqual(delays.slowPeers(), []);
  }
});

test("Delays: one long upload over a thin link makes the peer slow, and it is avoided afterwards", async () => {
  const { clock, delays, call } = setUp();
  await call(n2, 100, "upload", 10 << 20);
  const stopwatch = delays.start(n3, "upload");
  for (let mib = 0; mib < 256; mib += 1) {
    const accepted = Promise.withResolvers<void>();
    const timed = stopwatch.time(accepted.promise, 1 << 20);
    clock.advance(800);
    await turn();
    accepted.resolve();
    await timed;
  }
  stopwatch.stop();
  assert.deepEqual([delays.slowPeers(), delays.lateness(n3) > 0], [[{ node: n3, kind: "upload" }], true]);
});

test("Delays: late calls count although they fail in the end, as with a disk that hangs", async () => {
  const { clock, delays, call } = setUp();
  for (let count = 0; count < 3; count += 1) {
    await call(n2, 2);
    const response = Promise.withResolvers<void>();
    const timed = delays.time(n3, "store", response.promise);
    clock.advance(10_000);
    await turn();
    response.reject(new Error("timed out"));
    await assert.rejects(timed);
  }
  assert.equal(delays.slowPeers().length, 1);
});

test("Delays: a peer is not slow while no other peer has made such a call, and never late without other peers", async () => {
  const { clock, delays, call } = setUp();
  for (let count = 0; count < 5; count += 1) {
    assert.equal(await call(n3, 200), true);
    clock.advance(1000);
  }
  assert.deepEqual(delays.slowPeers(), []);
  assert.equal(await setUp([n3]).call(n3, 5000), false);
});

test("Delays: a large transfer may take as long as a gigabit link needs, four times over", async () => {
  const { call } = setUp();
  await call(n2, 1, "upload", 100 << 20);
  assert.equal(await call(n3, 3000, "upload", 100 << 20), false);
  assert.equal(await call(n3, 6000, "upload", 100 << 20), true);
});

test("Delays: a pause of this process does not count against a peer that has responded meanwhile", async () => {
  const { clock, delays } = setUp();
  const response = Promise.withResolvers<void>();
  const timed = delays.time(n3, "ping", response.promise);
  clock.advance(2000);
  response.resolve();
  await timed;
  await turn();
  assert.equal(delays.lateness(n3) > 0, false);
});
