import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { RemoteTraffic } from "../../node/remote/traffic.ts";
import { ManualClock } from "../support/manual-clock.ts";
import { bytesOf } from "./support/bytes.ts";
import { MemoryRemote } from "./support/memory-remote.ts";

const { signal } = new AbortController();
const megabyte = Buffer.alloc(1_000_000);

function limitedTo(maxBytesPerSecond: number) {
  const [clock, remote] = [new ManualClock(), new MemoryRemote()];
  const traffic = new RemoteTraffic(clock);
  traffic.limitTo(maxBytesPerSecond);
  /** Advances the clock until `work` is done, and returns by how much. */
  const msOf = async (work: Promise<unknown>) => {
    const startMs = clock.monotonicMs();
    while (await Promise.race([work.then(() => false), setImmediate(true)])) clock.advance(50);
    return clock.monotonicMs() - startMs;
  };
  const store = traffic.meter(remote);
  return { clock, remote, traffic, store, msOf, put: (stop = signal) => store.put("a", megabyte, stop) };
}

test("Rate limit: concurrent uploads share the rate, and idle time earns no credit", async () => {
  const { clock, traffic, msOf, put } = limitedTo(1_000_000);
  clock.advance(60_000);
  assert.equal(await msOf(Promise.all([put(), put(), put(), put()])), 3000);
  assert.deepEqual([traffic.requests, traffic.bytes], [4, { sent: 4_000_000, received: 0 }]);
});

test("Rate limit: a download is paced piece by piece, and does not wait for uploads", async () => {
  const { store, traffic, msOf, put } = limitedTo(100_000);
  await put();
  // The last piece of 12,500 bytes is paid for by the next download. The clock moves in steps of 50 ms.
  assert.equal(await msOf(bytesOf(store.get("a", undefined, signal))), 9900);
  assert.equal(traffic.bytes.received, 1_000_000);
});

test("Rate limit: an aborted wait sends nothing and costs nothing", async () => {
  const { remote, msOf, put } = limitedTo(1_000_000);
  const stop = new AbortController();
  await put();
  const waiting = put(stop.signal);

  stop.abort(new Error("stop"));

  await assert.rejects(waiting, /stop/);
  assert.equal(remote.calls.length, 1);
  assert.equal(await msOf(put()), 1000);
});

test("Rate limit: a new limit also applies to transfers that are waiting", async () => {
  const { traffic, msOf, put } = limitedTo(1000);
  await put();
  const waiting = Promise.all([put(), put(), put()]);

  traffic.limitTo(1_000_000);
  assert.equal(await msOf(waiting), 2000);

  traffic.limitTo(0);
  assert.equal(await msOf(Promise.all([put(), put()])), 0);
});

test("Traffic: a full remote stays full until a write succeeds, and any success shows that it is up", async () => {
  const { remote, store, traffic, put } = limitedTo(0);
  const failureAfter = async (call: Promise<unknown>) => {
    await call.catch(() => undefined);
    return traffic.failure;
  };
  const list = () => store.list("", undefined, signal);

  remote.faults.set("full", 1);
  assert.equal(await failureAfter(put()), "remote-full");
  assert.equal(await failureAfter(list()), "remote-full");
  remote.faults.clear();
  assert.equal(await failureAfter(put()), undefined);
  remote.faults.set("down", 1);
  assert.equal(await failureAfter(put()), "remote-unreachable");
  remote.faults.clear();
  assert.equal(await failureAfter(list()), undefined);
  assert.equal(await failureAfter(bytesOf(store.get("absent", undefined, signal))), undefined);
  assert.equal(traffic.lastError?.code, "remote-unreachable");
});
