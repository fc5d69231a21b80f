import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { type AddressInfo, connect } from "node:net";
import { Duplex } from "node:stream";
import { test } from "node:test";
import { setImmediate as turn } from "node:timers/promises";
import { Packr } from "msgpackr";
import { pino } from "pino";
import { systemClock } from "../../../node/base/clock.ts";
import { logIndex, newIncarnation, term } from "../../../node/base/ids.ts";
import { createMetrics } from "../../../node/base/telemetry/metrics.ts";
import { MemberDirectory } from "../../../node/consensus/membership/member-directory.ts";
import type { PeerDirectory } from "../../../node/peers/peer-directory.ts";
import { SocketPeerStreams } from "../../../node/peers/streams/peer-streams.ts";
import { encodeStreamFrame } from "../../../node/peers/streams/stream-frames.ts";
import { encodeFrame, FrameDecoder, frameTypes } from "../../../node/peers/transport/frames.ts";
import { wireVersion } from "../../../node/peers/transport/handshake.ts";
import type { PeerFrame } from "../../../node/peers/types.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { nodeStatus } from "../../support/node-status.ts";
import { ok, PeerCluster, type TestNode } from "../support/nodes.ts";
import { atEnd, rawServer, start, startFakePeer } from "../support/pair.ts";
import { dial, heartbeat, streamOptionsOf, streamsOf } from "../support/streams.ts";

async function connectedPair(): Promise<{ cluster: PeerCluster; one: TestNode; two: TestNode }> {
  const cluster = new PeerCluster();
  const one = await start(cluster, "n1");
  const two = await start(cluster, "n2");
  // n1 started before it knew of n2, like a node that learns of a new member.
  await Promise.all([one.events.until("connected"), two.events.until("connected")]);
  return { cluster, one, two };
}

test("Streams: each node sends frames in order over the stream that it dialed", async () => {
  const { one, two } = await connectedPair();
  for (let round = 0; round < 1_000; round += 1) assert.equal(one.streams.send(two.id, heartbeat(round)), true);
  two.streams.send(one.id, heartbeat(7));
  await Promise.all([two.events.until("frame", 1_000), one.events.until("frame", 1)]);
  const frames = two.events.all.filter((event) => event.type === "frame");
  assert.deepEqual(
    frames.map(({ from, frame }) => ({ from, frame })),
    Array.from({ length: 1_000 }, (_, round) => ({ from: one.id, frame: heartbeat(round) })),
  );
});

test("Streams: append-requests with large entries arrive whole", async () => {
  const { one, two } = await connectedPair();
  const data = Buffer.alloc(700_000, 5);
  const entries = [1, 2, 3].map((at) => ({ index: logIndex(at), term: term(1), kind: "command" as const, data }));
  const previous = { index: logIndex(0), term: term(0) };
  const frame: PeerFrame = {
    type: "raft",
    message: { type: "append-request", term: term(1), previous, entries, commitIndex: logIndex(0) },
  };
  assert.equal(one.streams.send(two.id, frame), true);
  await two.events.until("frame");
  const received = two.events.all.find((event) => event.type === "frame");
  assert.deepEqual(structuredClone(received), structuredClone({ type: "frame", from: one.id, frame }));
});

test("Streams: a frame to a node without a stream is dropped and counted", async () => {
  const cluster = new PeerCluster();
  const [n1, n2] = [cluster.add("n1"), cluster.add("n2")];
  const metrics = createMetrics();
  const { streams } = streamsOf(cluster, n1, { metrics });
  assert.equal(streams.send(n2, heartbeat(1)), false);
  assert.match(await metrics.metrics(), /deposito_peer_frames_dropped_total\{peer="n2"\} 1/);
  assert.match(await metrics.metrics(), /deposito_peer_connected\{peer="n2"\} 0/);
});

test("Streams: a killed peer is reported as refused without waiting for a timeout, and reconnected when it returns", async () => {
  const cluster = new PeerCluster();
  const one = await start(cluster, "n1");
  const n2 = cluster.add("n2");
  const child = spawn(process.execPath, [new URL("../support/stream-child.ts", import.meta.url).pathname], {
    stdio: ["pipe", "pipe", "inherit"],
  });
  atEnd(() => child.kill("SIGKILL"));
  const members = [...cluster.members].map(([id, member]) => [id, member]);
  child.stdin.end(JSON.stringify({ self: n2, members }));
  ok(cluster.members.get(n2)).address = { host: "127.0.0.1", port: await portOf(child) };
  await one.events.until("connected");
  // Only a stream that stayed open for a while is redialed immediately.
  await settled(one);

  child.kill("SIGKILL");
  await one.events.until("refused");
  assert.deepEqual(
    one.events.all.map(({ type }) => type),
    ["connected", "disconnected", "refused"],
  );
  assert.equal(one.streams.isConnected(n2), false);

  await start(cluster, "n2");
  await one.events.until("connected", 2);
});

async function portOf(child: ChildProcess): Promise<number> {
  const [line] = (await once(ok(child.stdout ?? undefined), "data")) as [Buffer];
  return Number(line.toString());
}

/** Waits until the stream has been open long enough for a disconnect to be attributed to the peer. */
async function settled(node: TestNode): Promise<void> {
  await new Promise<void>((resolve) => systemClock.after(150, resolve));
  assert.equal(node.events.count("disconnected"), 0);
}

test("Streams: a peer that has never been connected is not reported as refused", async () => {
  const cluster = new PeerCluster();
  cluster.add("n1");
  cluster.add("n2");
  const { server, port } = await rawServer(() => {});
  server.close();
  ok(cluster.members.get("n2" as never)).address = { host: "127.0.0.1", port };
  const one = await start(cluster, "n1");
  // Long enough for the first three attempts.
  await new Promise<void>((resolve) => systemClock.after(120, resolve));
  assert.deepEqual(one.events.all, []);
});

test("Streams: a node that is refused permanently logs the reason once", async () => {
  const cluster = new PeerCluster();
  const id = cluster.add("n1");
  await start(cluster, "n2", { peerEncryption: "required" });
  const logged = Promise.withResolvers<string>();
  const lines: string[] = [];
  const write = (line: string) => {
    lines.push(line);
    logged.resolve(line);
  };
  streamsOf(cluster, id, { peerEncryption: "off", logger: pino({ level: "info" }, { write }) });
  assert.match(await logged.promise, /"peer":"n2".*this port accepts only encrypted connections.*stream refused/);
  await new Promise<void>((resolve) => systemClock.after(600, resolve)); // one more attempt
  assert.equal(lines.length, 1);
});

test("Streams: an unreachable peer is logged once with the reason, and again when it is back", async () => {
  const cluster = new PeerCluster();
  const [n1, n2] = [cluster.add("n1"), cluster.add("n2")];
  const { server, port } = await rawServer(() => {});
  server.close();
  ok(cluster.members.get(n2)).address = { host: "127.0.0.1", port };
  const clock = new ManualClock();
  const logged: string[] = [];
  let failures = 0;
  const failedForLong = Promise.withResolvers<void>();
  const write = (line: string) => {
    const { level, msg, address, err } = JSON.parse(line);
    if (level >= 30) logged.push(err === undefined ? msg : `${msg}: ${address?.port}, ${err.code}, ${err.message}`);
    if (err === undefined) return;
    if (++failures === 60) failedForLong.resolve();
    setImmediate(() => clock.advance(500));
  };
  const { events } = streamsOf(cluster, n1, { clock, logger: pino({ level: "debug" }, { write }) });
  await failedForLong.promise;
  assert.equal(logged.length, 1);
  const where = `peer cannot be reached: ${port}, peer-unreachable, node n2: connect ECONNREFUSED`;
  assert.ok(logged[0]?.startsWith(where), logged.join());
  await start(cluster, "n2");
  await events.until("connected");
  assert.deepEqual(logged.slice(1), ["peer reached again"]);
});

test("Streams: frames to a peer that stops reading are queued up to the limit, then dropped", async () => {
  const cluster = new PeerCluster();
  cluster.add("n1");
  const n2 = cluster.add("n2");
  await startFakePeer(
    cluster,
    n2,
    () => {},
    (socket) => setImmediate(() => socket.pause()),
  );
  const maxQueuedBytes = 256 * 1024;
  const one = await start(cluster, "n1", { maxQueuedBytes });
  await one.events.until("connected");
  const frame: PeerFrame = { type: "proposals", proposals: [Buffer.alloc(60_000)] };
  let sent = 0;
  // The kernel buffers a few MiB before the queue starts to fill.
  for (let round = 0; round < 500 && one.streams.send(n2, frame); round += 1) {
    sent += 1;
    await new Promise(setImmediate);
  }
  assert.ok(sent < 500, `${sent} frames taken`);
  assert.equal(one.streams.isConnected(n2), true);
});

test("Streams: an invalid frame length closes the connection, and a status for another node is not delivered", async () => {
  const cluster = new PeerCluster();
  const n1 = cluster.add("n1");
  const two = await start(cluster, "n2");
  const status: PeerFrame = { type: "status", status: nodeStatus(two.id) };
  const socket = await dial(cluster, two, cluster.directory(n1));
  socket.write(Buffer.concat([...encodeStreamFrame(status), Buffer.alloc(9, 0xff)]));
  await once(socket, "close");
  assert.deepEqual(two.events.all, []);
});

test("Streams: unknown frames from a newer release leave the stream open, and known frames are delivered", async () => {
  const cluster = new PeerCluster();
  const n1 = cluster.add("n1");
  const two = await start(cluster, "n2");
  const status = nodeStatus(n1);
  const newer = { ...status, consensus: { ...status.consensus, role: "witness" } };
  const socket = await dial(cluster, two, cluster.directory(n1));
  for (const frame of [
    [Buffer.from("0000000763000000000102", "hex")],
    encodeFrame("raft", 0, Buffer.of(99), Buffer.alloc(16)),
    encodeFrame("status", 0, new Packr({ useRecords: false }).pack(newer)),
    encodeStreamFrame(heartbeat(1)),
  ])
    socket.write(Buffer.concat(frame));
  await two.events.until("frame", 2);
  assert.deepEqual(
    two.events.all.map((event) => event.type === "frame" && event.frame),
    [{ type: "status", status }, heartbeat(1)],
  );
});

test("Streams: frames from a node are not delivered after a new incarnation has replaced it", async () => {
  const { cluster, one, two } = await connectedPair();
  one.streams.send(two.id, heartbeat(1));
  await two.events.until("frame");
  // Only n2 knows of the new incarnation. n1 acts like a process that was paused and then resumed.
  const earlier = ok(cluster.members.get(one.id));
  cluster.members.set(one.id, { ...earlier, incarnation: newIncarnation() });
  one.streams.send(two.id, heartbeat(2));
  await one.events.until("disconnected");
  assert.equal(two.events.count("frame"), 1);
});

test("Streams: a new stream from a peer replaces its previous stream", async () => {
  const cluster = new PeerCluster();
  const n1 = cluster.add("n1");
  const two = await start(cluster, "n2");
  const earlier = await dial(cluster, two, cluster.directory(n1));
  earlier.write(Buffer.concat(encodeStreamFrame({ type: "ping" })));
  await once(earlier, "data"); // the stream is established
  const earlierClosed = once(earlier, "close");
  const next = await dial(cluster, two, cluster.directory(n1));
  await earlierClosed;
  next.write(Buffer.concat(encodeStreamFrame(heartbeat(3))));
  await two.events.until("frame");
});

test("Streams: a peer that accepts and then stays silent is redialed", async () => {
  const cluster = new PeerCluster();
  const n1 = cluster.add("n1");
  const n2 = cluster.add("n2");
  const two = await start(cluster, "n2");
  // Forwards no responses after the handshake, like a frozen process or a cut cable.
  const { port } = await rawServer((socket) => {
    const onward = connect((two.server.address() as AddressInfo).port, "127.0.0.1");
    atEnd(() => onward.destroy());
    onward.on("error", () => {});
    socket.on("data", (chunk: Buffer) => onward.write(chunk));
    onward.once("data", (chunk: Buffer) => socket.write(chunk));
  });
  ok(cluster.members.get(n2)).address = { host: "127.0.0.1", port };
  const timing = { handshakeMs: 1_000, pingMs: 30, maxUnansweredPings: 3, maxBulkDelayMs: 125 };
  const { events } = streamsOf(cluster, n1, {}, timing);
  await events.until("connected", 2);
  assert.deepEqual(
    events.all.map(({ type }) => type),
    ["connected", "silent", "disconnected", "connected"],
  );
});

test("Streams: a partly received frame triggers keep-alives, so that a slow link does not look dead", async () => {
  const cluster = new PeerCluster();
  const n1 = cluster.add("n1");
  const clock = new ManualClock();
  const two = await start(cluster, "n2", { streamClock: clock });
  const socket = await dial(cluster, two, cluster.directory(n1));
  const [head, ...rest] = encodeStreamFrame({ type: "proposals", proposals: [Buffer.alloc(100_000)] });
  socket.write(ok(head));
  const response = once(socket, "data");
  for (let at = 0; at < 3; at += 1) {
    await new Promise(setImmediate);
    clock.advance(1_000);
    socket.write(ok(rest[0]).subarray(at * 10_000, at * 10_000 + 10_000));
  }
  const [keepAlive] = (await response) as [Buffer];
  assert.equal(keepAlive[4], frameTypes.working);
  assert.equal(two.events.count("frame"), 0);
});

test("Streams: a peer's stream is closed when it leaves the directory, and dialing is retried until it becomes possible", async () => {
  const cluster = new PeerCluster();
  const n1 = cluster.add("n1");
  const two = await start(cluster, "n2");
  const clock = new ManualClock();
  const metrics = createMetrics();
  const directory = cluster.directory(n1);
  let isFounded = false;
  const unfounded: PeerDirectory = {
    ...directory,
    get self() {
      return { ...directory.self, clusterId: isFounded ? directory.self.clusterId : undefined };
    },
  };
  const { streams, events } = streamsOf(cluster, n1, { directory: unfounded, clock, metrics });
  assert.match(await metrics.metrics(), /deposito_peer_queue_bytes\{peer="n2"\} 0/);
  isFounded = true;
  clock.advance(500);
  await events.until("connected");
  assert.match(await metrics.metrics(), /deposito_peer_connected\{peer="n2"\} 1/);

  const earlier = ok(cluster.members.get(two.id));
  cluster.members.delete(two.id);
  clock.advance(1_000);
  assert.equal(streams.isConnected(two.id), false);
  assert.doesNotMatch(await metrics.metrics(), /deposito_peer_connected\{/);
  assert.deepEqual(
    events.all.map(({ type }) => type),
    ["connected"],
    "a local close is not reported as a disconnect",
  );
  cluster.members.set(two.id, earlier);
  clock.advance(1_000);
  await events.until("connected", 2);
});

test("Streams: a node re-added on another machine is dialed there, despite its configured address", async () => {
  const cluster = new PeerCluster();
  const n1 = cluster.add("n1");
  const { id: n2 } = await start(cluster, "n2");
  const members = [cluster.record(n1), cluster.record(n2)];
  const { server: closed, port } = await rawServer(() => {});
  closed.close();
  const directory = new MemberDirectory({
    self: () => cluster.directory(n1).self,
    configured: [{ id: n2, peer: { host: "127.0.0.1", port } }],
    members: () => members,
  });
  const { events } = streamsOf(cluster, n1, { directory });
  await events.until("connected");
});

test("Streams: frames other than pongs from the acceptor count as signs of life, but are not delivered", async () => {
  const cluster = new PeerCluster();
  const n1 = cluster.add("n1");
  const n2 = cluster.add("n2");
  let pings = 0;
  const enough = Promise.withResolvers<void>();
  await startFakePeer(cluster, n2, (_, line) => {
    line.send(encodeStreamFrame(heartbeat(1)), "urgent");
    if (++pings === 6) enough.resolve();
  });
  const timing = { handshakeMs: 1_000, pingMs: 30, maxUnansweredPings: 3, maxBulkDelayMs: 125 };
  const { events } = streamsOf(cluster, n1, {}, timing);
  await enough.promise;
  assert.deepEqual(
    events.all.map(({ type }) => type),
    ["connected"],
  );
});

test("Streams: a handler that closes the streams gets no further frames", async (t) => {
  const cluster = new PeerCluster();
  const n1 = cluster.add("n1");
  const two = await start(cluster, "n2");
  const handler = t.mock.method(two.events, "frame", () => void two.streams.close());
  const socket = await dial(cluster, two, cluster.directory(n1));
  socket.write(Buffer.concat([1, 2, 3].flatMap((round) => encodeStreamFrame(heartbeat(round)))));
  await once(socket, "close");
  assert.equal(handler.mock.callCount(), 1);
  const late = await dial(cluster, two, cluster.directory(n1));
  if (!late.destroyed) await once(late, "close"); // closed streams accept no new connections
});

test("Streams: every status arrives unchanged, whether it is sent in full or as an update", async () => {
  const { one, two } = await connectedPair();
  const traffic = { atMs: 1.5, deposits: [1], retrievals: [] };
  const statuses = [
    {},
    { freeBytes: 2 },
    { wallMs: 5, door: traffic },
    { wallMs: 6, door: { ...traffic, atMs: 2.5 }, freeBytes: 3 },
    { wallMs: 7, door: { ...traffic, deposits: [2] } },
    { wallMs: 8, door: { ...traffic, deposits: [2] } },
  ].map((fields) => nodeStatus(one.id, fields));
  for (const status of statuses) one.streams.send(two.id, { type: "status", status });
  await two.events.until("frame", statuses.length);
  assert.deepEqual(
    two.events.all.flatMap((event) => (event.type === "frame" ? [event.frame] : [])),
    statuses.map((status) => ({ type: "status", status })),
  );
});

test("Streams: an unchanged status is sent as an update", async () => {
  const cluster = new PeerCluster();
  const [n1, n2] = [cluster.add("n1"), cluster.add("n2")];
  const { events, options } = streamOptionsOf(cluster, n1);
  const decoder = new FrameDecoder();
  const types: number[] = [];
  const socket = new Duplex({
    read: () => undefined,
    write(chunk: Buffer, _encoding, done) {
      for (const { type } of decoder.push(chunk).frames) if (type !== frameTypes.ping) types.push(type);
      done();
    },
  });
  const streams = new SocketPeerStreams(options, undefined, () => Promise.resolve({ socket, version: wireVersion }));
  atEnd(() => streams.close());
  await events.until("connected");
  for (const wallMs of [1, 2]) streams.send(n2, { type: "status", status: nodeStatus(n1, { wallMs }) });
  await turn();
  assert.deepEqual(types, [frameTypes.status, frameTypes["status-update"]]);
});

test("Streams: an update is ignored if it is malformed or does not follow a valid status", async () => {
  const cluster = new PeerCluster();
  const n1 = cluster.add("n1");
  const two = await start(cluster, "n2");
  const socket = await dial(cluster, two, cluster.directory(n1));
  const status = encodeStreamFrame({ type: "status", status: nodeStatus(n1) });
  const update = (freeBytes: number) =>
    encodeStreamFrame({ type: "status-update", update: { wallMs: 1, trafficAtMs: 1, freeBytes } });
  const malformed = [update(Number.NaN), update(-1), encodeFrame("status-update", 0, Buffer.alloc(23))];
  const unknownStatus = encodeFrame("status", 0, Buffer.of(1));
  const frames = [update(2), status, ...malformed, unknownStatus, update(3), encodeStreamFrame(heartbeat(1))];
  socket.write(Buffer.concat(frames.flat()));
  await two.events.until("frame", 2);
  assert.deepEqual(
    two.events.all.flatMap((event) => (event.type === "frame" ? [event.frame] : [])),
    [{ type: "status", status: nodeStatus(n1) }, heartbeat(1)],
  );
});
