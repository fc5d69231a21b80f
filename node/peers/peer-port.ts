/**
 * The TCP server that other nodes connect to. It authenticates each connection, then either dispatches its calls to the
 * handlers in `calls/` or hands it to the peer streams.
 */

import { createServer, type Server, type Socket } from "node:net";
import { DepositoError } from "../base/errors.ts";
import { type AddCaller, askToJoinCall, serveAskToJoin } from "./calls/ask-to-join.ts";
import { serveCounters } from "./calls/counters.ts";
import { serveDigestOfParts, serveNotePart } from "./calls/follow-upload.ts";
import { encodeHello, type Hello } from "./calls/hello.ts";
import { serveJobs } from "./calls/jobs.ts";
import { serveLink } from "./calls/link-parts.ts";
import { servePrune } from "./calls/prune.ts";
import { serveRead } from "./calls/read-blobs.ts";
import { serveSink } from "./calls/remote-sink.ts";
import { serveCopy, serveDiscard, servePull, serveStore, serveVerify } from "./calls/replicas.ts";
import { serveRequests } from "./calls/requests.ts";
import { serveSnapshot } from "./calls/snapshot.ts";
import { serveAppendToUpload, serveCreateUpload, serveGetUpload, serveRemoveUpload } from "./calls/uploads.ts";
import type { Guest } from "./invitations/guest-messages.ts";
import { type Redeem, serveRedemption } from "./invitations/redemption.ts";
import { type InvitationKeys, presharedKeyOf } from "./invitations/token.ts";
import { type CallHandler, type CallServerOptions, type PeerServices, serveCalls } from "./rpc/serve-calls.ts";
import type { AcceptingPeerStreams } from "./streams/peer-streams.ts";
import { type PeerConnection, SocketConnection } from "./transport/connection.ts";
import { type ClusterSecrets, connectionKeyOf, firstEncryptedByte } from "./transport/encryption.ts";
import { accept, createHandshakeContext, type Purpose, readExactly, refuse } from "./transport/handshake.ts";
import type { Caller, PeerAuthenticator } from "./transport/peer-authenticator.ts";
import { type Refusal, refusalOf } from "./transport/refusal.ts";

interface PeerPortServices extends PeerServices {
  readonly streams: Pick<AcceptingPeerStreams, "accept">;
  /** What this node does for those who want to join the cluster. */
  readonly joining?: JoinServices;
}

export interface JoinServices {
  readonly addCaller: AddCaller;
  readonly redeem: Redeem;
}

export interface PeerPortOptions extends ClusterSecrets, CallServerOptions {
  /** Returns this node's current self-description, for each `hello` call. */
  readonly hello: () => Hello;
  /** Undefined until this node's stores are open. */
  readonly services: () => PeerPortServices | undefined;
  /** Without it, no invitation is accepted. */
  readonly invitationKeys?: InvitationKeys;
  /** Recognizes a blank machine's inquiry, and the notice of a cluster that expects a member at this address. */
  readonly findGuest?: ((identity: string) => Guest | undefined) | undefined;
  /** The error with which callers are refused while `services` returns undefined. */
  readonly unavailableError: () => DepositoError;
}

/** The calls that members may make, by their wire names. */
const callHandlers: Readonly<Record<string, CallHandler>> = {
  store: serveStore,
  discard: serveDiscard,
  read: serveRead,
  sink: serveSink,
  prove: serveVerify,
  pull: servePull,
  copy: serveCopy,
  link: serveLink,
  "note-part": serveNotePart,
  "digest-of-parts": serveDigestOfParts,
  snapshot: serveSnapshot,
  counters: serveCounters,
  jobs: serveJobs,
  requests: serveRequests,
  prune: servePrune,
  "create-upload": serveCreateUpload,
  "look-at-upload": serveGetUpload,
  "append-to-upload": serveAppendToUpload,
  "remove-upload": serveRemoveUpload,
};

/** Returns why the caller is refused, or undefined if it is accepted. */
export function refusalFor(
  { services, unavailableError }: Pick<PeerPortOptions, "services" | "unavailableError">,
  authenticator: PeerAuthenticator,
  caller: Caller,
  purpose: Purpose,
): Refusal | undefined {
  const isHello = purpose === "hello";
  const detail = isHello ? authenticator.checkCluster(caller) : authenticator.checkMember(caller);
  if (detail !== undefined) return { code: "not-a-member", detail };
  return isHello || services() !== undefined ? undefined : refusalOf(unavailableError());
}

/** Serves the calls of an accepted node. */
export function serveCaller(
  options: PeerPortOptions,
  connection: PeerConnection,
  caller: Caller,
  purpose: Purpose,
): void {
  const services = options.services();
  serveCalls(options, connection, caller, async (name, request) => {
    if (name === "hello") return { args: encodeHello(options.hello()) };
    if (name === askToJoinCall) {
      const joining = options.services()?.joining;
      if (joining === undefined) throw options.unavailableError();
      return await serveAskToJoin(request, joining.addCaller);
    }
    const handler = Object.hasOwn(callHandlers, name) ? callHandlers[name] : undefined;
    if (handler === undefined || services === undefined || purpose === "hello")
      throw new DepositoError("invalid-request", `the call "${name}" is not supported on this connection`);
    return await handler({ ...request, services });
  });
}

function findInvited(options: PeerPortOptions, identity: string): Guest | undefined {
  const invitation = options.invitationKeys?.find(identity);
  if (invitation === undefined) return undefined;
  const redeem: Redeem = async (...args) => {
    const joining = options.services()?.joining;
    if (joining === undefined) throw options.unavailableError();
    return await joining.redeem(...args);
  };
  const serve = (socket: Socket) => serveRedemption(socket, invitation, { clock: options.clock, redeem });
  return { psk: presharedKeyOf(invitation).psk, serve };
}

/**
 * Creates the peer server; the caller starts listening. `close` closes every connection.
 *
 *   socket ─► TLS or plain, by the first byte ─► handshake ─► the peer's calls, or its stream
 *             TLS with a guest's key ───────────► one request to redeem an invitation, inquiry or notice
 */
export function createPeerPort(options: PeerPortOptions): {
  readonly server: Server;
  readonly close: () => Promise<void>;
} {
  const { clock, logger } = options;
  const handshake = createHandshakeContext(options, handshakeMs);
  const { authenticator, encryption } = handshake;
  const sockets = new Set<Socket>();
  const unauthenticated = new UnauthenticatedSockets();

  const authenticate = async (socket: Socket) => {
    const admit = (caller: Caller, purpose: Purpose) => {
      unauthenticated.remove(socket);
      return refusalFor(options, authenticator, caller, purpose);
    };
    const { caller, purpose } = await accept(handshake, socket, admit);
    if (purpose === "stream") options.services()?.streams.accept(socket, caller);
    else serveCaller(options, new SocketConnection(socket), caller, purpose);
  };
  const logRejected = (error: unknown) => logger.debug({ err: error }, "connection of a peer not accepted");
  const acceptEncrypted = encryption.createAcceptor<Guest>(
    (socket, guest) => {
      if (guest === undefined) authenticate(socket).catch(logRejected);
      else guest.serve(socket).catch(options.fatal);
    },
    clock,
    handshakeMs,
    (identity) => findInvited(options, identity) ?? options.findGuest?.(identity),
  );

  const handleSocket = async (socket: Socket) => {
    const cancelDeadline = clock.after(handshakeMs, () => socket.destroy());
    const first = await readExactly(socket, 1).finally(cancelDeadline);
    socket.unshift(first);
    if (first[0] === firstEncryptedByte) acceptEncrypted(socket);
    else if (first[0] !== 0) socket.end(httpResponse, () => socket.destroy());
    else if (encryption.mode !== "required") await authenticate(socket);
    else refuse(socket, { code: "not-a-member", detail: encryptionRequiredMessage });
  };
  const server = createServer({ noDelay: true, highWaterMark: 256 * 1024 }, (socket) => {
    sockets.add(socket);
    socket.on("close", () => sockets.delete(socket));
    socket.on("error", () => undefined);
    unauthenticated.add(socket);
    handleSocket(socket).catch(logRejected);
  });
  const close = async () => {
    const closed = new Promise<void>((resolve) => void server.close(() => resolve()));
    for (const socket of sockets) socket.destroy();
    await closed;
  };
  return { server, close };
}

const encryptionRequiredMessage = "this port accepts only encrypted connections: set the caller's peerEncryption to on";
const detail = "this port is for cluster nodes only; clients use the API port";
const problem = `{"type":"/problems/unauthenticated","title":"unauthenticated","status":401,"detail":"${detail}"}`;
/**
 * The response to an HTTP client that mistakes this port for the API port. Such a client is recognised by its first
 * byte.
 */
const httpResponse = `HTTP/1.1 401 Unauthorized\r\nContent-Type: application/problem+json\r\nConnection: close\r
Content-Length: ${Buffer.byteLength(problem)}\r\n\r\n${problem}`;
const handshakeMs = 10_000;

// Limits the unauthenticated connections on the peer port, so that strangers cannot exhaust the node's file
// descriptors.

/** Enough for all connections that peers open at once, yet a small share of a process's file descriptors. */
export const maxUnauthenticated = 512;

/**
 * Tracks connections that have not authenticated yet. Real peers authenticate with their first bytes, so above the
 * limit this closes the oldest connection from the address with the most connections.
 */
class UnauthenticatedSockets {
  /** Keyed by remote address, then by `connectionKeyOf`. */
  readonly #byAddress = new Map<string, Map<string, Socket>>();
  #count = 0;

  add(socket: Socket): void {
    const { remoteAddress: address } = socket;
    if (address === undefined) return; // closed already
    const connectionKey = connectionKeyOf(socket);
    const sockets = this.#byAddress.get(address) ?? new Map<string, Socket>();
    this.#byAddress.set(address, sockets.set(connectionKey, socket));
    this.#count += 1;
    socket.once("close", () => this.#forget(address, connectionKey, socket));
    if (this.#count > maxUnauthenticated) this.#evictOldest();
  }

  /** Stops tracking an authenticated connection. `socket` may be the added socket or the TLS socket that wraps it. */
  remove(socket: Socket): void {
    if (socket.remoteAddress !== undefined) this.#forget(socket.remoteAddress, connectionKeyOf(socket));
  }

  #evictOldest(): void {
    const [busiest] = [...this.#byAddress.values()].sort((one, other) => other.size - one.size);
    const [oldest] = busiest?.values() ?? [];
    oldest?.destroy();
  }

  #forget(address: string, connectionKey: string, expected?: Socket): void {
    const sockets = this.#byAddress.get(address);
    const socket = sockets?.get(connectionKey);
    if (sockets === undefined || socket === undefined || (expected !== undefined && socket !== expected)) return;
    sockets.delete(connectionKey);
    if (sockets.size === 0) this.#byAddress.delete(address);
    this.#count -= 1;
  }
}
