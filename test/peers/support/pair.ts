/** Helpers for the peer tests: a pair of connected nodes, fake peers, and cleanup. */

import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, createServer as createSocketServer, type Server, type Socket } from "node:net";
import { after } from "node:test";
import { type Clock, systemClock } from "../../../node/base/clock.ts";
import { type ErrorCode, hasCode } from "../../../node/base/errors.ts";
import type { NodeId } from "../../../node/base/ids.ts";
import type { PeerDirectory } from "../../../node/peers/peer-directory.ts";
import { encodeMessage } from "../../../node/peers/rpc/exchange.ts";
import { SocketConnection } from "../../../node/peers/transport/connection.ts";
import type { ClusterSecrets } from "../../../node/peers/transport/encryption.ts";
import { type Frame, frameTypes } from "../../../node/peers/transport/frames.ts";
import {
  accept,
  type HandshakeContext,
  createHandshakeContext as nodeHandshake,
} from "../../../node/peers/transport/handshake.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { type NodeOverrides, nodeId, ok, PeerCluster, secret, startNode, type TestNode } from "./nodes.ts";

/** Runs `cleanup` after the current test, or after the file if no test is running. */
export function atEnd(cleanup: () => unknown): void {
  after(async () => {
    await cleanup();
  });
}

/** Starts a node, adding it to the cluster if it is not a member yet. */
export async function start(cluster: PeerCluster, name: string, overrides?: NodeOverrides): Promise<TestNode> {
  const id = cluster.members.has(nodeId(name)) ? nodeId(name) : cluster.add(name);
  const node = await startNode(cluster, id, overrides);
  atEnd(() => node.close());
  return node;
}

/** Starts a coordinator and a holder in the same cluster. */
export async function pair(
  overrides?: NodeOverrides,
): Promise<{ cluster: PeerCluster; coordinator: TestNode; holder: TestNode }> {
  const cluster = new PeerCluster();
  cluster.add("n1");
  const holder = await start(cluster, "n2", overrides);
  return { cluster, coordinator: await start(cluster, "n1"), holder };
}

/** A clock for both ends of a call that outlasts the progress timeout and survives on keep-alives. */
export class KeepAliveClock extends ManualClock {
  /** The progress timeout of the waiting end. */
  readonly progressMs: number;
  #onKeepAlive: () => void = () => undefined;

  constructor(progressMs = 4_000) {
    super();
    this.progressMs = progressMs;
  }

  override after(delayMs: number, task: () => void): () => void {
    if (delayMs === this.progressMs) this.#onKeepAlive(); // the timeout was restarted
    return super.after(delayMs, task);
  }

  /** Advances one second at a time, waiting for each keep-alive to arrive. */
  async advancePastTimeout(): Promise<void> {
    for (let passedMs = 0; passedMs <= this.progressMs; passedMs += 1_000) {
      const keepAlive = new Promise<void>((resolve) => (this.#onKeepAlive = resolve));
      this.advance(1_000);
      await keepAlive;
    }
  }
}

/** The handshake context with which a test node authenticates. */
export function handshakeOf(
  directory: PeerDirectory,
  secrets: ClusterSecrets = { secret },
  clock: Clock = systemClock,
): HandshakeContext {
  return nodeHandshake({ ...secrets, directory, clock }, 3_000);
}

/** Starts a fake peer that authenticates as member `id` and passes each frame to `respond`. */
export async function startFakePeer(
  cluster: PeerCluster,
  id: NodeId,
  respond: (frame: Frame, connection: SocketConnection) => void,
  onOpen: (socket: Socket) => void = () => undefined,
): Promise<void> {
  const handshake = handshakeOf(cluster.directory(id));
  const { port } = await rawServer((socket) => {
    accept(handshake, socket, () => undefined).then(
      () => {
        const connection = new SocketConnection(socket);
        connection.listen({ frame: (frame) => respond(frame, connection), closed: () => undefined });
        onOpen(socket);
      },
      () => undefined,
    );
  });
  ok(cluster.members.get(id)).address = { host: "127.0.0.1", port };
}

/** A fake peer's handler that sends the same response to every call. */
export function alwaysRespond(
  args: unknown,
  ...bytes: readonly Uint8Array[]
): (frame: Frame, connection: SocketConnection) => void {
  return ({ type, number }, connection) => {
    if (type === frameTypes.call) connection.send(encodeMessage("answer", number, args, bytes), "urgent");
  };
}

/** A TCP server whose connections the test handles itself. They are closed when the test ends. */
export async function rawServer(onConnection: (socket: Socket) => void): Promise<{ server: Server; port: number }> {
  const sockets = new Set<Socket>();
  const server = createSocketServer((socket) => {
    sockets.add(socket);
    socket.on("error", () => {});
    onConnection(socket);
  });
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  atEnd(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  return { server, port: (server.address() as AddressInfo).port };
}

export function failsWith(code: ErrorCode): (error: unknown) => true {
  return (error) => {
    assert.ok(hasCode(error, code), `not ${code}: ${String(error)}`);
    return true;
  };
}

export const bytesOf = (text: string) => Buffer.from(text);
export const neverAborted = new AbortController().signal;

export async function readAll(chunks: AsyncIterable<Uint8Array>): Promise<Buffer> {
  const all: Uint8Array[] = [];
  for await (const chunk of chunks) all.push(Buffer.from(chunk));
  return Buffer.concat(all);
}
