import assert from "node:assert/strict";
import { Duplex } from "node:stream";
import { test } from "node:test";
import { logIndex, term } from "../../../node/base/ids.ts";
import { laneOf } from "../../../node/peers/streams/stream-frames.ts";
import { FrameQueue } from "../../../node/peers/transport/frame-queue.ts";
import { encodeFrame, FrameDecoder, frameTypes } from "../../../node/peers/transport/frames.ts";
import { SendWindow } from "../../../node/peers/transport/send-window.ts";
import type { RaftMessage } from "../../../node/raft/types.ts";
import { ManualClock } from "../../support/manual-clock.ts";

/** A socket whose writes complete only when the test calls `drain`. */
class SlowSocket extends Duplex {
  readonly taken: Buffer[] = [];
  /** The size of each write, oldest first. */
  readonly writes: number[] = [];
  #done: (() => void) | undefined;

  override _read(): void {}
  override _writev(chunks: { chunk: Buffer }[], done: () => void): void {
    const bytes = Buffer.concat(chunks.map(({ chunk }) => chunk));
    this.taken.push(bytes);
    this.writes.push(bytes.length);
    this.#done = done;
  }

  /** Completes the pending write, as if the kernel had accepted it. */
  async drain(): Promise<void> {
    const done = this.#done;
    this.#done = undefined;
    done?.();
    await nextTick();
  }

  get bytes(): Buffer {
    return Buffer.concat(this.taken);
  }
}

function nextTick(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

const frame = (sizeBytes: number, content: number) => [Buffer.alloc(sizeBytes, content)];

test("Frame queue: frames queued in one tick are sent in one write", async () => {
  const socket = new SlowSocket();
  const queue = new FrameQueue(socket, { maxQueuedBytes: 1 << 20 });
  for (const content of [1, 2, 3]) assert.ok(queue.offer(frame(10, content), "bulk"));
  assert.equal(queue.queuedBytes, 30);
  await nextTick();
  assert.deepEqual(socket.writes, [30]);
});

test("Frame queue: an urgent frame overtakes queued bulk frames, but not other urgent frames", async () => {
  const socket = new SlowSocket();
  const queue = new FrameQueue(socket, { maxQueuedBytes: 64 << 20 });
  for (let at = 0; at < 20; at += 1) queue.offer(frame(100_000, 1), "bulk");
  await nextTick();
  assert.equal(socket.writes[0], 262_144, "256 KiB are written");
  queue.offer(frame(10, 2), "urgent");
  queue.offer(frame(10, 3), "urgent");
  await nextTick();
  assert.equal(socket.writes.length, 1, "not while the socket is busy");
  await socket.drain();
  const next = socket.taken[1];
  const restBytes = 300_000 - 262_144;
  assert.deepEqual([next?.[0], next?.[restBytes], next?.[restBytes + 10], next?.[restBytes + 20]], [1, 2, 3, 1]);
  while (queue.queuedBytes > 0) await socket.drain();
  assert.equal(socket.bytes.length, 2_000_020, "every byte is sent exactly once");
});

test("Frame queue: bulk frames wait for a later write if urgent frames fill this one", async () => {
  const socket = new SlowSocket();
  const queue = new FrameQueue(socket, { maxQueuedBytes: 64 << 20 });
  queue.offer(frame(10, 1), "bulk");
  for (let at = 0; at < 6; at += 1) queue.offer(frame(100_000, 2), "urgent");
  await nextTick();
  while (queue.queuedBytes > 0) await socket.drain();
  assert.deepEqual([socket.bytes.length, socket.bytes.indexOf(1)], [600_010, 600_000]);
});

test("Frame queue: a frame is refused if too much is queued ahead of it, and bulk frames do not count against urgent ones", async () => {
  const socket = new SlowSocket();
  const queue = new FrameQueue(socket, { maxQueuedBytes: 1_000 });
  assert.ok(queue.offer(frame(5_000, 1), "bulk"), "an empty queue accepts a frame above the limit");
  assert.equal(queue.offer(frame(1, 1), "bulk"), false);
  assert.ok(queue.offer(frame(999, 2), "urgent"));
  assert.equal(queue.offer(frame(2, 2), "urgent"), false);
  queue.add(frame(2, 2), "urgent");
  assert.equal(queue.queuedBytes, 6_001);
});

test("Frame queue: nothing is written to a destroyed socket, including frames already queued", async () => {
  const socket = new SlowSocket();
  const queue = new FrameQueue(socket, { maxQueuedBytes: 1_000 });
  queue.offer(frame(10, 1), "bulk");
  socket.destroy();
  assert.equal(queue.offer(frame(10, 1), "urgent"), false);
  await nextTick();
  assert.deepEqual(socket.writes, []);
});

test("Frame queue: appends and proposals are bulk; heartbeats, votes, acknowledgements and reads are urgent", () => {
  const at = { index: logIndex(1), term: term(1) };
  const lane = (message: RaftMessage) => laneOf({ type: "raft", message });
  const append = {
    type: "append-request",
    term: term(1),
    previous: at,
    entries: [],
    commitIndex: logIndex(0),
  } as const;
  assert.equal(lane(append), "bulk");
  assert.equal(
    lane({ type: "heartbeat-request", term: term(1), commitIndex: logIndex(0), commitTerm: term(0), round: 1 }),
    "urgent",
  );
  assert.equal(lane({ type: "vote-request", term: term(2), last: at, transfer: false }), "urgent");
  assert.equal(lane({ type: "heartbeat-response", term: term(1), round: 1 }), "urgent");
  assert.equal(laneOf({ type: "proposals", proposals: [] }), "bulk");
  assert.equal(laneOf({ type: "pong" }), "urgent");
});

test("Frame queue: a large frame is sent in parts, interleaved with urgent frames, and reassembled", async () => {
  const socket = new SlowSocket();
  const queue = new FrameQueue(socket, { maxQueuedBytes: 64 << 20, splitsBulk: true });
  const large = encodeFrame("raft", 0, Buffer.alloc(600_000, 1), Buffer.alloc(7, 2));
  queue.offer(large, "bulk");
  await nextTick();
  queue.offer(encodeFrame("status", 0), "urgent");
  while (queue.queuedBytes > 0) await socket.drain();
  const { frames } = new FrameDecoder().push(socket.bytes);
  assert.deepEqual(
    frames.map(({ type }) => type),
    [frameTypes.status, frameTypes.raft],
  );
  assert.deepEqual(frames[1]?.payload, Buffer.concat(large.slice(1)));
});

test("Frame queue: the send window limits bulk frames, but not urgent ones", async () => {
  const socket = new SlowSocket();
  const clock = new ManualClock();
  const window = new SendWindow(clock, 60);
  const queue = new FrameQueue(socket, { maxQueuedBytes: 64 << 20, window, splitsBulk: true });
  queue.offer(encodeFrame("raft", 0, Buffer.alloc(1 << 20)), "bulk");
  const drained = async () => {
    for (let tick = 0; tick < 20; tick += 1) await socket.drain();
    return socket.bytes.length;
  };
  const first = await drained();
  assert.ok(first > 16_000 && first < 40_000, `${first} bytes`);
  queue.offer(encodeFrame("status", 0), "urgent");
  assert.equal(await drained(), first + 9);
  // The link is fast, so the window opens fully after a few pongs.
  const pings = () =>
    new FrameDecoder().push(socket.bytes).frames.filter(({ type }) => type === frameTypes.ping).length;
  let pongs = 0;
  for (; queue.queuedBytes > 0 && pongs < 20; pongs += 1) {
    assert.ok(pings() > pongs, "a ping is outstanding");
    clock.advance(1);
    queue.onPong();
    await drained();
  }
  assert.ok(pongs < 8, `${pongs} pongs`);
});

test("Frame queue: written() resolves once all queued frames are written or the socket is destroyed", async () => {
  const socket = new SlowSocket();
  const queue = new FrameQueue(socket);
  let written = 0;
  const wait = () => void queue.written().then(() => (written += 1));
  wait();
  await nextTick();
  assert.equal(written, 1, "nothing was added");
  queue.add(frame(300_000, 1), "bulk");
  queue.add(frame(300_000, 1), "bulk");
  wait();
  await nextTick();
  await socket.drain();
  assert.equal(written, 1, "some bytes are still queued");
  await socket.drain();
  await socket.drain();
  assert.equal(written, 2);
  queue.add(frame(10, 1), "bulk");
  wait();
  socket.destroy();
  await nextTick();
  assert.equal(written, 3);
});
