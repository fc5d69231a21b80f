import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, connect, Socket } from "node:net";
import { test } from "node:test";
import { hasCode } from "../../../node/base/errors.ts";
import { type NodeId, newIncarnation, parseClusterId } from "../../../node/base/ids.ts";
import { addressTimeoutMs } from "../../../node/base/outbound/address-timeout.ts";
import type { PeerDirectory } from "../../../node/peers/peer-directory.ts";
import { encodeStreamFrame } from "../../../node/peers/streams/stream-frames.ts";
import { Encryption } from "../../../node/peers/transport/encryption.ts";
import { encodeFrame } from "../../../node/peers/transport/frames.ts";
import {
  accept,
  dial as dialNode,
  socketErrorCode,
  unreachableError,
} from "../../../node/peers/transport/handshake.ts";
import { PeerAuthenticator, proofBytes } from "../../../node/peers/transport/peer-authenticator.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { nodeId, ok, PeerCluster, secret } from "../support/nodes.ts";
import { atEnd, failsWith, handshakeOf, neverAborted, rawServer, start } from "../support/pair.ts";
import { dial, heartbeat, streamsOf } from "../support/streams.ts";

const otherCluster = ok(parseClusterId("99999999-2222-3333-4444-555555555555"));

/** A cluster of n1 and n2, in which only n2 is running. */
async function two() {
  const cluster = new PeerCluster();
  const n1 = cluster.add("n1");
  return { cluster, n1, node: await start(cluster, "n2"), directory: cluster.directory(n1) };
}

/** n1, and a fake n2 whose connections the test handles itself. */
async function withFakeAcceptor(onConnection: (socket: Socket) => void) {
  const cluster = new PeerCluster();
  const [n1, n2] = [cluster.add("n1"), cluster.add("n2")];
  const { port } = await rawServer(onConnection);
  const address = { host: "127.0.0.1", port };
  const clock = new ManualClock();
  const closing = new AbortController();
  const local = handshakeOf(cluster.directory(n1), { secret }, clock);
  const dialed = { to: n2, address, purpose: "stream", signal: closing.signal } as const;
  return { cluster, n2, clock, closing, dial: () => dialNode(local, dialed) };
}

/** Encodes a handshake message. */
function message(proof: Uint8Array, text: string): Buffer {
  const length = Buffer.alloc(4);
  length.writeUInt32BE(proofBytes + text.length);
  return Buffer.concat([length, proof, Buffer.from(text)]);
}

test("Handshake: a wrong secret, another cluster, a previous incarnation and a wrong target node are refused", async () => {
  const { cluster, n1, node, directory } = await two();
  await assert.rejects(
    dial(cluster, node, directory, { secret: "another secret altogether" }),
    /is the cluster secret the same/,
  );
  const others: readonly (readonly [PeerDirectory, RegExp])[] = [
    [cluster.directory(n1, { clusterId: otherCluster }), /another cluster/],
    [cluster.directory(n1, { clusterId: undefined }), /another cluster/],
    [cluster.directory(n1, { incarnation: newIncarnation() }), /not a member/],
    [cluster.directory(n1, { nodeId: nodeId("n9") }), /not a member/],
  ];
  for (const [other, why] of others)
    await assert.rejects(
      dial(cluster, node, other),
      (error) => failsWith("not-a-member")(error) && why.test(String(error)),
    );
  const local = handshakeOf(directory);
  const { address } = ok(cluster.members.get(node.id));
  const third = { to: nodeId("n3"), address, purpose: "calls", signal: neverAborted } as const;
  await assert.rejects(dialNode(local, third), /this is node n2, not n3/);
  assert.deepEqual([node.events.all, node.fatal], [[], []]);
});

test("Handshake: the secret can be rotated node by node, and the old secret stops working after the last step", () => {
  const cluster = new PeerCluster();
  const next = "the secret from now on";
  const at = (id: NodeId, secrets: { secret: string; otherSecret?: string }) =>
    new PeerAuthenticator({ ...secrets, directory: cluster.directory(id) });
  const [n1, n2] = [cluster.add("n1"), cluster.add("n2")];
  // The steps: old only; old, also accepting new; new, also accepting old; new only.
  const steps = [{ secret }, { secret, otherSecret: next }, { secret: next, otherSecret: secret }, { secret: next }];
  for (const [stepIndex, secrets] of steps.entries())
    for (const [otherStepIndex, others] of steps.entries()) {
      const isKnown = at(n2, others).verify(["facts"], at(n1, secrets).prove(["facts"]));
      const distance = Math.abs(stepIndex - otherStepIndex);
      if (distance <= 1) assert.ok(isKnown, `step ${stepIndex} to ${otherStepIndex}`);
      if (distance === 3) assert.ok(!isKnown);
    }
});

test("Handshake: a proof is valid only for the exact fields and field boundaries that it covers", () => {
  const cluster = new PeerCluster();
  const authenticator = new PeerAuthenticator({ secret, directory: cluster.directory(cluster.add("n1")) });
  const proof = authenticator.prove(["dial", "ab", "c"]);
  assert.equal(authenticator.verify(["dial", "ab", "c"], proof), true);
  for (const fields of [
    ["dial", "a", "bc"],
    ["dial", "abc"],
    ["accept", "ab", "c"],
  ])
    assert.equal(authenticator.verify(fields, proof), false);
  assert.equal(authenticator.verify(["dial", "ab", "c"], proof.subarray(1)), false);
});

test("Handshake: neither a replayed handshake nor a guessed proof is accepted", async () => {
  const { cluster, n1, node, directory } = await two();
  const { port } = node.server.address() as AddressInfo;
  const recorded: Buffer[] = [];
  const proxy = await rawServer((near) => {
    const far = connect(port, "127.0.0.1");
    atEnd(() => far.destroy());
    far.on("error", () => {});
    near.on("data", (chunk: Buffer) => {
      recorded.push(chunk);
      far.write(chunk);
    });
    far.on("data", (chunk: Buffer) => near.write(chunk));
  });
  const address = { host: "127.0.0.1", port: proxy.port };
  const { socket: opened } = await dialNode(handshakeOf(directory), {
    to: node.id,
    address,
    purpose: "stream",
    signal: neverAborted,
  });
  opened.write(Buffer.concat(encodeStreamFrame(heartbeat(1))));
  await node.events.until("frame");
  opened.destroy();
  const [greeting] = recorded;
  for (const sent of [
    Buffer.concat(recorded),
    Buffer.concat([ok(greeting), message(Buffer.alloc(proofBytes, 1), "")]),
  ]) {
    const socket = connect(port, "127.0.0.1");
    atEnd(() => socket.destroy());
    socket.on("error", () => {}).resume();
    socket.write(sent);
    await once(socket, "close");
  }
  assert.equal(node.events.count("frame"), 1);
  assert.ok(cluster.members.has(n1));
});

test("Handshake: a malformed greeting is refused", async () => {
  const { node, directory } = await two();
  const { port } = node.server.address() as AddressInfo;
  const authenticator = new PeerAuthenticator({ secret, directory });
  const proved = (text: string) => message(authenticator.prove(["dial", text]), text);
  for (const sent of [
    message(Buffer.alloc(proofBytes), "{}"),
    proved("{}"),
    proved("nonsense"),
    proved(JSON.stringify({ version: 1, purpose: "stream", nodeId: "-n1", incarnation: newIncarnation() })),
    Buffer.from("0000000100", "hex"),
    Buffer.from("00ffffff00", "hex"),
  ]) {
    const socket = connect(port, "127.0.0.1");
    const chunks: Buffer[] = [];
    socket.on("error", () => {}).on("data", (chunk: Buffer) => chunks.push(chunk));
    socket.write(sent);
    await once(socket, "close");
    assert.match(Buffer.concat(chunks).toString(), /this port is for cluster members only/);
  }
});

test("Handshake: an unknown connection purpose is refused by name, and an unknown refusal code is reported", async () => {
  const { cluster, node, directory } = await two();
  await assert.rejects(dial(cluster, node, directory, { purpose: "mirror" as never }), (error) => {
    return (
      failsWith("peer-unreachable")(error) &&
      /invalid-request: .* does not support connections for "mirror"/.test(String(error))
    );
  });
  const refusal = JSON.stringify({ refused: { code: "over-quota", detail: "come back tomorrow" } });
  const { dial: dialFake } = await withFakeAcceptor((socket) =>
    socket.write(message(Buffer.alloc(proofBytes), refusal)),
  );
  await assert.rejects(dialFake(), (error) => {
    return failsWith("peer-unreachable")(error) && /over-quota: come back tomorrow/.test(String(error));
  });
});

test("Handshake: a dialer rejects a response that lacks a valid proof or comes from an older incarnation", async () => {
  const responses = [
    message(Buffer.alloc(proofBytes, 1), JSON.stringify({ version: 1, nodeId: "n2", incarnation: newIncarnation() })),
    Buffer.from("HTTP/1.1 200 OK\r\n\r\n"),
    // If this unauthenticated refusal were trusted, a file would be declared lost.
    message(Buffer.alloc(proofBytes), JSON.stringify({ refused: { code: "blob-not-found", detail: "gone" } })),
  ];
  for (const response of responses) {
    const { dial: dialFake } = await withFakeAcceptor((socket) => socket.write(response));
    await assert.rejects(dialFake(), failsWith("not-a-member"));
  }
  const cluster = new PeerCluster();
  const [n1, n2] = [cluster.add("n1"), cluster.add("n2")];
  const older = handshakeOf(cluster.directory(n2, { incarnation: newIncarnation() }));
  const { port } = await rawServer((socket) => void accept(older, socket, () => undefined).catch(() => undefined));
  ok(cluster.members.get(n2)).address = { host: "127.0.0.1", port };
  const { streams, events } = streamsOf(cluster, n1);
  const dialed = { to: n2, address: { host: "127.0.0.1", port }, purpose: "stream", signal: neverAborted } as const;
  await assert.rejects(dialNode(handshakeOf(cluster.directory(n1)), dialed), failsWith("not-a-member"));
  assert.deepEqual([streams.isConnected(n2), events.all], [false, []]);
});

test("Handshake: a port without a listener is unreachable, with the socket's error code", async () => {
  const cluster = new PeerCluster();
  const [n1, n2] = [cluster.add("n1"), cluster.add("n2")];
  const { server, port } = await rawServer(() => {});
  server.close();
  const dialed = { to: n2, address: { host: "127.0.0.1", port }, purpose: "calls", signal: neverAborted } as const;
  await assert.rejects(
    dialNode(handshakeOf(cluster.directory(n1)), dialed),
    (error) => hasCode(error, "peer-unreachable") && socketErrorCode(error) === "ECONNREFUSED",
  );
  assert.equal(socketErrorCode(new Error("of no socket")), undefined);
  assert.equal(socketErrorCode("no error at all"), undefined);
});

test("Handshake: if every address of a host fails, the error lists each reason", () => {
  const each = ["connect ECONNREFUSED ::1:4101", "connect ECONNREFUSED 127.0.0.1:4101"];
  const all = new AggregateError(each.map((text) => new Error(text)));
  assert.equal(unreachableError("node n2", all).message, `node n2: ${each.join("; ")}`);
});

for (const peerEncryption of ["on", "off"] as const)
  test(`Handshake: a port that speaks HTTP is not mistaken for a node with a different secret (encryption ${peerEncryption})`, async () => {
    const cluster = new PeerCluster();
    const [n1, n2] = [cluster.add("n1"), cluster.add("n2")];
    const { port } = await rawServer((socket) =>
      socket.once("data", () => socket.end("HTTP/1.1 400 Bad Request\r\nConnection: close\r\n\r\n")),
    );
    const local = handshakeOf(cluster.directory(n1), { secret, peerEncryption });
    const dialed = { to: n2, address: { host: "127.0.0.1", port }, purpose: "stream", signal: neverAborted } as const;
    await assert.rejects(dialNode(local, dialed), /node n2 does not speak this release's protocol/);
  });

test("Handshake: the dial fails if the acceptor never responds or closes immediately", async () => {
  const reached = Promise.withResolvers<void>();
  const silent = await withFakeAcceptor((socket) => socket.once("data", () => reached.resolve()));
  const timedOut = assert.rejects(silent.dial(), failsWith("peer-unreachable"));
  await reached.promise;
  silent.clock.advance(3_000);
  await timedOut;
  const busy = await withFakeAcceptor((socket) => socket.end());
  await assert.rejects(busy.dial(), failsWith("peer-unreachable"));
});

test("Handshake: the attempt at each address times out long before the handshake with a busy node would", async () => {
  const cluster = new PeerCluster();
  const [n1, n2] = [cluster.add("n1"), cluster.add("n2")];
  const clock = new ManualClock();
  const socket = Object.assign(new Socket(), { connecting: true });
  const encryption = new (class extends Encryption {
    override connect(): Socket {
      return socket;
    }
  })({ secret });
  const local = { ...handshakeOf(cluster.directory(n1), { secret }, clock), handshakeMs: 10_000, encryption };
  const address = { host: "127.0.0.1", port: 9 };
  const dialed = dialNode(local, { to: n2, address, purpose: "calls", signal: neverAborted });
  for (const family of [6, 4]) {
    socket.emit("connectionAttempt", address.host, address.port, family);
    clock.advance(addressTimeoutMs);
    assert.equal(socket.destroyed, false);
  }
  clock.advance(2_000 - addressTimeoutMs);
  await assert.rejects(dialed, failsWith("peer-unreachable"));
});

test("Handshake: a node that stops closes connections that are still in the handshake", async () => {
  const hungUp = Promise.withResolvers<void>();
  const { dial: dialFake, closing } = await withFakeAcceptor((socket) => {
    socket.once("close", () => hungUp.resolve());
    socket.once("data", () => closing.abort(new Error("closed")));
  });
  await assert.rejects(dialFake(), failsWith("peer-unreachable"));
  await hungUp.promise;
});

test("Handshake: it succeeds byte by byte, with frames following immediately", async () => {
  const { node, directory } = await two();
  const { port } = node.server.address() as AddressInfo;
  const byteByByte = await rawServer((near) => {
    const far = connect({ port, host: "127.0.0.1", noDelay: true });
    atEnd(() => far.destroy());
    far.on("error", () => {});
    near.on("data", (chunk: Buffer) => {
      for (const byte of chunk) far.write(Buffer.of(byte));
    });
    far.on("data", (chunk: Buffer) => {
      for (const byte of chunk) near.write(Buffer.of(byte));
    });
  });
  const address = { host: "127.0.0.1", port: byteByByte.port };
  const { socket } = await dialNode(handshakeOf(directory), {
    to: node.id,
    address,
    purpose: "stream",
    signal: neverAborted,
  });
  atEnd(() => socket.destroy());
  socket.write(Buffer.concat([...encodeFrame("ping", 0), ...encodeStreamFrame(heartbeat(1))]));
  await node.events.until("frame");
  assert.deepEqual(node.events.all, [{ type: "frame", from: "n1", frame: heartbeat(1) }]);
});
