import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, connect } from "node:net";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import { promisify } from "node:util";
import { DepositoError, type ErrorCode } from "../../node/base/errors.ts";
import { newBlobId, newClientId, newUploadId } from "../../node/base/ids.ts";
import { maxUnauthenticated } from "../../node/peers/peer-port.ts";
import { decodeMessage, encodeMessage, type Message } from "../../node/peers/rpc/exchange.ts";
import { SocketConnection } from "../../node/peers/transport/connection.ts";
import { encodeFrame, type Frame, frameTypes } from "../../node/peers/transport/frames.ts";
import { ManualClock } from "../support/manual-clock.ts";
import { until } from "../support/until.ts";
import { MemoryHolder } from "./support/memory-holder.ts";
import { blobInfoOf, type NodeOverrides, nodeId, ok, PeerCluster, type TestNode } from "./support/nodes.ts";
import { atEnd, bytesOf, start } from "./support/pair.ts";
import { storeOne } from "./support/store-one.ts";
import { dial } from "./support/streams.ts";

/** Starts a node, and opens a connection on which the test can send arbitrary frames. */
async function connectToNode(changes?: NodeOverrides, purpose: "calls" | "hello" = "calls") {
  const cluster = new PeerCluster();
  const n1 = cluster.add("n1");
  const node = await start(cluster, "n2", changes);
  const socket = await dial(cluster, node, cluster.directory(n1), { purpose });
  const connection = new SocketConnection(socket);
  const waiting = new Map<number, (frame: Frame) => void>();
  connection.listen({ frame: (frame) => waiting.get(frame.number)?.(frame), closed: () => undefined });
  let last = 0;
  /** Sends a call with trailing bytes. Returns the response, or the error code of a refusal. */
  const call = async (name: unknown, args: unknown, ...behind: readonly Uint8Array[]): Promise<Message | string> => {
    const number = ++last;
    const response = new Promise<Frame>((resolve) =>
      waiting.set(number, (frame) => {
        if (frame.type === frameTypes.answer || frame.type === frameTypes.refusal) resolve(frame);
      }),
    );
    connection.send(encodeMessage("call", number, [name, args], behind), "urgent");
    const { type, payload } = await response;
    const message = ok(decodeMessage(payload));
    return type === frameTypes.answer ? message : (message.args as { readonly code: string }).code;
  };
  return { cluster, n1, node, socket, connection, call };
}

const blobInfo = blobInfoOf(Buffer.of(1));
const row = [blobInfo.blobId, 1, blobInfo.sha256];
const key = { clientId: newClientId(), uploadId: newUploadId(nodeId("n2")) };
const bad: readonly (readonly [name: string, args: unknown, code: ErrorCode, bytes?: Uint8Array])[] = [
  ["nothing", null, "invalid-request"],
  ["__proto__", null, "invalid-request"],
  ["toString", null, "invalid-request"],
  ["store", null, "invalid-body"],
  ["store", [{}], "invalid-body"],
  ["store", [row.slice(1)], "invalid-body", Buffer.of(1)],
  ["store", [[blobInfo.blobId, "1", blobInfo.sha256]], "invalid-body", Buffer.of(1)],
  ["store", [["x", 1, blobInfo.sha256]], "invalid-body", Buffer.of(1)],
  ["store", [[blobInfo.blobId, 1, "x"]], "invalid-body", Buffer.of(1)],
  ["store", [[blobInfo.blobId, -1, blobInfo.sha256]], "invalid-body"],
  ["store", [[blobInfo.blobId, 1.5, blobInfo.sha256]], "invalid-body", Buffer.of(1)],
  ["store", [row], "invalid-body"],
  ["store", [row], "invalid-body", Buffer.of(1, 2)],
  ["discard", "all", "invalid-body"],
  ["discard", ["no uuid"], "invalid-body"],
  ["read", null, "invalid-body"],
  ["read", ["no uuid", 0, 1, true], "invalid-body"],
  ["read", [newBlobId(), 5, 4, true], "invalid-body"],
  ["read", [newBlobId(), -1, 4, false], "invalid-body"],
  ["read", [newBlobId(), 0, 1e17, false], "invalid-body"],
  ["read", [newBlobId(), 0, 10 * 1024 * 1024, true], "invalid-body"],
  ["read", [newBlobId(), 0, 1, true], "blob-not-found"],
  ["sink", "no uuid", "invalid-body"],
  ["prove", {}, "invalid-body"],
  ["prove", Array.from({ length: 513 }, () => row), "invalid-body"],
  ["pull", [], "invalid-body"],
  ["pull", ["N 1", row], "invalid-body"],
  ["pull", ["n1", { ...blobInfo }], "invalid-body"],
  ["snapshot", [], "invalid-body"],
  ["snapshot", ["x", Buffer.of(1)], "invalid-body"],
  ["snapshot", ["00".repeat(16), "after"], "invalid-body"],
  ["snapshot", ["00".repeat(16), Buffer.of(1), ["all"]], "invalid-body"],
  ["create-upload", { facts: {} }, "invalid-body"],
  ["look-at-upload", { ...key, clientId: "x" }, "invalid-body"],
  ["append-to-upload", { ...key, offset: -1 }, "invalid-body"],
  ["append-to-upload", { ...key, offset: 1, checksum: { algorithm: "crc", digest: "" } }, "invalid-body"],
  ["remove-upload", null, "invalid-body"],
];

test("Peer port: a malformed call is refused with an error code, stores nothing, and leaves the connection open", async () => {
  const { node, call } = await connectToNode();
  for (const [name, args, code, bytes] of bad)
    assert.equal(
      await call(name, args, ...(bytes === undefined ? [] : [bytes])),
      code,
      `${name} ${JSON.stringify(args)}`,
    );
  assert.equal(node.holder.blobs.size, 0);
  assert.deepEqual(node.fatal, []);
  assert.notEqual(typeof (await call("store", [row], Buffer.of(1))), "string");
});

test("Peer port: extra trailing fields from a newer node are ignored", async () => {
  const { node, call } = await connectToNode();
  assert.deepEqual(ok(await call("store", [[...row, { tier: 2 }]], Buffer.of(1))), { args: [1], bytes: Buffer.of() });
  assert.notEqual(typeof (await call("read", [blobInfo.blobId, 0, 1, true, "soon"])), "string");
  assert.equal(node.holder.blobs.size, 1);
});

test("Peer port: a partly received call triggers keep-alives, so that a slow link does not look dead", async () => {
  const clock = new ManualClock();
  const { socket } = await connectToNode({ clock });
  const keepAliveData = once(socket, "data");
  const bytes = Buffer.concat(encodeMessage("call", 1, ["store", [row]], [Buffer.alloc(100_000)]));
  for (const at of [0, 10_000, 20_000, 30_000]) {
    await new Promise(setImmediate);
    clock.advance(1_000);
    socket.write(bytes.subarray(at, at + 10_000));
  }
  const [keepAlive] = (await keepAliveData) as [Buffer];
  assert.deepEqual([keepAlive[4], keepAlive.readUInt32BE(5)], [frameTypes.working, 0]);
});

test("Peer port: a caller that knows only the secret may call hello and nothing else", async () => {
  const { call } = await connectToNode({}, "hello");
  for (const [name] of bad) assert.equal(await call(name, null), "invalid-request", name);
  assert.notEqual(typeof (await call("hello", null)), "string");
});

test("Peer port: an HTTP client gets a 401 problem response", async () => {
  const { node } = await connectToNode();
  const { port } = node.server.address() as AddressInfo;
  for (const sent of ["GET / HTTP/1.1\r\nHost: x\r\n\r\n", "PUT /v1/files/a HTTP/1.1\r\n", "\r\n", "\xff"]) {
    const socket = connect(port, "127.0.0.1");
    socket.write(sent, "latin1");
    const [head = "", body = ""] = (await text(socket)).split("\r\n\r\n");
    assert.match(head, /^HTTP\/1.1 401 Unauthorized\r\n(.*\r\n)*Content-Type: application\/problem\+json/);
    assert.equal(JSON.parse(body).type, "/problems/unauthenticated");
  }
});

test("Peer port: an undecodable call or an oversized frame closes the connection", async () => {
  for (const sent of [
    encodeFrame("call", 1, Buffer.from("nonsense")),
    encodeMessage("call", 1, "store"),
    encodeMessage("call", 1, [1]),
    [Buffer.from("7fffffff0600000001", "hex")],
  ]) {
    const { node, socket } = await connectToNode();
    socket.write(Buffer.concat(sent));
    await once(socket, "close");
    assert.deepEqual([node.holder.batches, node.fatal], [[], []]);
  }
});

test("Peer port: a connection reset in the middle of a blob leaves nothing stored, and later connections work", async () => {
  const { cluster, n1, node } = await connectToNode();
  const sent = [
    [],
    [encodeFrame("piece", 1, Buffer.alloc(500))],
    [encodeFrame("piece", 1, Buffer.alloc(500)).slice(0, 1)],
  ];
  for (const frames of sent) {
    const socket = await dial(cluster, node, cluster.directory(n1), { purpose: "calls" });
    const ready = once(socket, "data"); // the blob is staged
    socket.write(Buffer.concat([...encodeMessage("call", 1, ["sink", newBlobId()]), ...frames.flat()]));
    await ready;
    socket.resetAndDestroy();
  }
  await until("every transfer is aborted", () => node.holder.aborted >= sent.length);
  assert.equal(node.holder.blobs.size, 0);
});

test("Peer port: a blob committed under a different id than it was opened with is refused", async () => {
  const { node, connection, call } = await connectToNode();
  const response = call("sink", newBlobId());
  connection.send(encodeFrame("piece", 1, Buffer.of(1)), "bulk");
  connection.send(encodeMessage("answer", 1, row), "bulk");
  assert.equal(await response, "invalid-body");
  assert.deepEqual([node.holder.blobs.size, node.holder.aborted], [0, 1]);
});

test("Peer port: a blob is closed again if the caller disconnected while it was being opened", async () => {
  const [requested, opened, closed] = [1, 2, 3].map(() => Promise.withResolvers<void>()) as [Step, Step, Step];
  const bytes: AsyncIterator<Uint8Array> = {
    next: async () => ({ done: true, value: undefined }),
    return: async () => {
      closed.resolve();
      return { done: true, value: undefined };
    },
  };
  const holder = Object.assign(new MemoryHolder(nodeId("n2")), {
    read: async () => {
      requested.resolve();
      await opened.promise;
      return { [Symbol.asyncIterator]: () => bytes };
    },
  });
  const { node, socket } = await connectToNode({ holder });
  socket.write(Buffer.concat(encodeMessage("call", 1, ["read", [newBlobId(), 0, 100_000, false]])));
  await requested.promise;
  assert.equal(await connectionsOf(node), 1);
  socket.destroy();
  await until("no connection is open", async () => (await connectionsOf(node)) === 0, { rethrows: true });
  opened.resolve();
  await closed.promise;
});

type Step = PromiseWithResolvers<void>;

function connectionsOf({ server }: TestNode): Promise<number> {
  return new Promise((resolve) => server.getConnections((_error, count) => resolve(count)));
}

test("Peer port: the connection of a removed member is closed", async () => {
  const { cluster, n1, node, socket } = await connectToNode();
  cluster.members.delete(n1);
  socket.write(Buffer.concat(encodeMessage("call", 1, ["store", [row]], [Buffer.of(1)])));
  await once(socket, "close");
  assert.deepEqual(node.holder.batches, []);
});

test("Peer port: a failed disk closes the connection, and is reported only to the local node", async () => {
  const { node, socket } = await connectToNode();
  const failure = new DepositoError("storage-failed", "EIO");
  node.holder.refuseWith = failure;
  socket.write(Buffer.concat(encodeMessage("call", 1, ["store", [row]], [bytesOf("x")])));
  await once(socket, "close");
  assert.deepEqual(node.fatal, [failure]);
});

for (const peerEncryption of ["off", "on"] as const)
  test(`Peer port: idle unauthenticated connections are limited, and do not lock out peers (encryption ${peerEncryption})`, async () => {
    const cluster = new PeerCluster();
    const coordinator = await start(cluster, "n1", { peerEncryption });
    const holder = await start(cluster, "n2", { peerEncryption });
    const { port } = holder.server.address() as AddressInfo;
    const silent = Array.from({ length: maxUnauthenticated + 100 }, () =>
      connect(port, "127.0.0.1").on("error", () => undefined),
    );
    atEnd(() => silent.forEach((socket) => socket.destroy()));
    await Promise.all(silent.map((socket) => once(socket, "connect")));
    // This connection is accepted after all the idle ones.
    await storeOne(coordinator.client(), holder.id, blobInfo, Buffer.of(1));
    const open = await promisify(holder.server.getConnections.bind(holder.server))();
    assert.ok(open < maxUnauthenticated + 10, `${open} connections, including those of peers`);
  });
