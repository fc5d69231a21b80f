import { createServer, type Server, type Socket } from "node:net";
import { DepositoError } from "../base/errors.ts";
import { encodeHello, type Hello } from "./calls/hello.ts";
import { serveLink } from "./calls/links.ts";
import { serveRead } from "./calls/reads.ts";
import { serveCopy, serveDiscard, serveProve, servePull, serveStore } from "./calls/replicas.ts";
import { serveSink } from "./calls/sink.ts";
import { serveSnapshot } from "./calls/snapshot.ts";
import { serveAppendToUpload, serveCreateUpload, serveLookAtUpload, serveRemoveUpload } from "./calls/uploads.ts";
import { firstEncryptedByte, type GroupSecrets } from "./encryption.ts";
import { accept, handshakeOf, type Purpose, refuse, take } from "./handshake.ts";
import { type Line, SocketLine } from "./line.ts";
import type { Caller, Membership } from "./membership.ts";
import type { AcceptingPeerStreams } from "./peer-streams.ts";
import { type Refusal, refusalOf } from "./refusal.ts";
import { type PeerServices, type Serve, type ServingOptions, serveCalls } from "./serving.ts";
import { UnauthenticatedSockets } from "./unauthenticated-sockets.ts";

export interface PeerPortOptions extends GroupSecrets, ServingOptions {
  /** Read for each call. */
  readonly hello: () => Hello;
  /** Undefined until this node's stores are open. */
  readonly services: () => (PeerServices & { readonly streams: Pick<AcceptingPeerStreams, "accept"> }) | undefined;
  /** The refusal until then. */
  readonly notServing: () => DepositoError;
}

/** The calls of members. */
const memberCalls: Readonly<Record<string, Serve>> = {
  store: serveStore,
  discard: serveDiscard,
  read: serveRead,
  sink: serveSink,
  prove: serveProve,
  pull: servePull,
  copy: serveCopy,
  link: serveLink,
  snapshot: serveSnapshot,
  "create-upload": serveCreateUpload,
  "look-at-upload": serveLookAtUpload,
  "append-to-upload": serveAppendToUpload,
  "remove-upload": serveRemoveUpload,
};

/** The refusal for this caller; undefined if it is accepted. */
export function refusalFor(
  { services, notServing }: Pick<PeerPortOptions, "services" | "notServing">,
  membership: Membership,
  caller: Caller,
  purpose: Purpose,
): Refusal | undefined {
  const isHello = purpose === "hello";
  const detail = isHello ? membership.whyOtherGroup(caller) : membership.whyNotMember(caller);
  if (detail !== undefined) return { code: "not-a-member", detail };
  return isHello || services() !== undefined ? undefined : refusalOf(notServing());
}

/** Serves the calls of an accepted node. */
export function serveCaller(options: PeerPortOptions, line: Line, caller: Caller, purpose: Purpose): void {
  const services = options.services();
  serveCalls(options, line, caller, async (name, asked) => {
    if (name === "hello") return { args: encodeHello(options.hello()) };
    const call = Object.hasOwn(memberCalls, name) ? memberCalls[name] : undefined;
    if (call === undefined || services === undefined || purpose === "hello")
      throw new DepositoError("invalid-request", `there is no call "${name}" here`);
    return await call({ ...asked, services });
  });
}

/**
 * Creates the port for peers, which does not listen yet. `close` ends every connection.
 *
 *   socket ─► encrypted? its first byte tells ─► handshake ─► calls of a peer, or its stream
 */
export function createPeerPort(options: PeerPortOptions): {
  readonly server: Server;
  readonly close: () => Promise<void>;
} {
  const { clock, logger } = options;
  const handshake = handshakeOf(options, handshakeMs);
  const { membership, encryption } = handshake;
  const sockets = new Set<Socket>();
  const unauthenticated = new UnauthenticatedSockets();

  const greet = async (socket: Socket) => {
    const admit = (caller: Caller, purpose: Purpose) => {
      unauthenticated.remove(socket);
      return refusalFor(options, membership, caller, purpose);
    };
    const { caller, purpose } = await accept(handshake, socket, admit);
    if (purpose === "stream") options.services()?.streams.accept(socket, caller);
    else serveCaller(options, new SocketLine(socket), caller, purpose);
  };
  const ended = (error: unknown) => logger.debug({ err: error }, "connection of a peer not accepted");
  const encrypted = encryption.accepting((socket) => void greet(socket).catch(ended), clock, handshakeMs);

  const begin = async (socket: Socket) => {
    const cancelDeadline = clock.after(handshakeMs, () => socket.destroy());
    const first = await take(socket, 1).finally(cancelDeadline);
    socket.unshift(first);
    if (first[0] === firstEncryptedByte) encrypted(socket);
    else if (first[0] !== 0) socket.end(httpAnswer, () => socket.destroy());
    else if (encryption.mode !== "required") await greet(socket);
    else refuse(socket, { code: "not-a-member", detail: onlyEncrypted });
  };
  const server = createServer({ noDelay: true, highWaterMark: 256 * 1024 }, (socket) => {
    sockets.add(socket);
    socket.on("close", () => sockets.delete(socket));
    socket.on("error", () => undefined);
    unauthenticated.add(socket);
    begin(socket).catch(ended);
  });
  const close = async () => {
    const closed = new Promise<void>((resolve) => void server.close(() => resolve()));
    for (const socket of sockets) socket.destroy();
    await closed;
  };
  return { server, close };
}

const onlyEncrypted = "only encrypted connections are taken on this port: set peerEncryption of the caller to on";
const detail = "only nodes are answered on this port; clients use the API port";
const problem = `{"type":"/problems/unauthenticated","title":"unauthenticated","status":401,"detail":"${detail}"}`;
/** For a client that mistakes this port for the API's. Its first byte shows that it is no node. */
const httpAnswer = `HTTP/1.1 401 Unauthorized\r\nContent-Type: application/problem+json\r\nConnection: close\r
Content-Length: ${Buffer.byteLength(problem)}\r\n\r\n${problem}`;
const handshakeMs = 10_000;
