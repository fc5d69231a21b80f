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
import { Group, type NodeChanges, nodeId, ok, secret, startNode, type TestNode } from "./nodes.ts";

/** Done when the test that asks for it has ended, or the file where none runs. */
export function atEnd(cleanup: () => unknown): void {
  after(async () => {
    await cleanup();
  });
}

/** A node of the group, which takes it in if it does not know it yet. */
export async function start(group: Group, name: string, changes?: NodeChanges): Promise<TestNode> {
  const id = group.members.has(nodeId(name)) ? nodeId(name) : group.add(name);
  const node = await startNode(group, id, changes);
  atEnd(() => node.close());
  return node;
}

/** A door and a holder of the same group. */
export async function pair(changes?: NodeChanges): Promise<{ group: Group; door: TestNode; holder: TestNode }> {
  const group = new Group();
  group.add("n1");
  const holder = await start(group, "n2", changes);
  return { group, door: await start(group, "n1"), holder };
}

/** A clock for both ends of a call that takes longer than one of them waits for a silent node. */
export class OutlastingClock extends ManualClock {
  /** How long that one waits. */
  readonly progressMs: number;
  #heard: () => void = () => undefined;

  constructor(progressMs = 4_000) {
    super();
    this.progressMs = progressMs;
  }

  override after(delayMs: number, task: () => void): () => void {
    if (delayMs === this.progressMs) this.#heard(); // it begins to wait anew
    return super.after(delayMs, task);
  }

  /** Each second passes once the sign of the one before was heard. */
  async outlast(): Promise<void> {
    for (let passedMs = 0; passedMs <= this.progressMs; passedMs += 1_000) {
      const heard = new Promise<void>((resolve) => (this.#heard = resolve));
      this.advance(1_000);
      await heard;
    }
  }
}

/** What a node of a test proves itself with. */
export function handshakeOf(
  directory: PeerDirectory,
  secrets: ClusterSecrets = { secret },
  clock: Clock = systemClock,
): HandshakeContext {
  return nodeHandshake({ ...secrets, directory, clock }, 3_000);
}

/** Puts at a member's address who proves to be it, and answers each frame as the test says. */
export async function answerInPlaceOf(
  group: Group,
  id: NodeId,
  answer: (frame: Frame, line: SocketConnection) => void,
  opened: (socket: Socket) => void = () => undefined,
): Promise<void> {
  const own = handshakeOf(group.directory(id));
  const { port } = await rawServer((socket) => {
    accept(own, socket, () => undefined).then(
      () => {
        const line = new SocketConnection(socket);
        line.listen({ frame: (frame) => answer(frame, line), closed: () => undefined });
        opened(socket);
      },
      () => undefined,
    );
  });
  ok(group.members.get(id)).address = { host: "127.0.0.1", port };
}

/** Answers every call with the same. */
export function always(args: unknown, ...bytes: readonly Uint8Array[]): (frame: Frame, line: SocketConnection) => void {
  return ({ type, number }, line) => {
    if (type === frameTypes.call) line.send(encodeMessage("answer", number, args, bytes), "urgent");
  };
}

/** A server that a test plays itself; its connections end with the tests. */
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
/** A signal that is never given. */
export const never = new AbortController().signal;

export async function readAll(chunks: AsyncIterable<Uint8Array>): Promise<Buffer> {
  const all: Uint8Array[] = [];
  for await (const chunk of chunks) all.push(chunk);
  return Buffer.concat(all);
}
