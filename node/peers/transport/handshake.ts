/**
 * The handshake that starts every connection between nodes, encrypted or not. Both sides prove that they know the
 * cluster secret, and agree on a protocol version.
 *
 *   dialer                                                          acceptor
 *     │  version, purpose, both ids, addresses, nonce, proof  ────►  wrong secret or not a member: refused and closed
 *     │  ◄────  version, acceptor's id, addresses, nonce, proof over both messages
 *     │  proof over all of the above                          ────►  wrong: closed. Right: frames (`frames.ts`)
 *
 * The acceptor verifies the dialer before it reveals anything. Each side's proof then covers both nonces, so a recorded
 * handshake cannot be replayed.
 *
 * Each message is u32 length of the rest │ 32 bytes proof │ JSON. Later versions may add fields to the JSON.
 */

import { randomBytes } from "node:crypto";
import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import { z } from "zod";
import { formatAddress } from "../../base/addresses.ts";
import type { Clock } from "../../base/clock.ts";
import { DepositoError } from "../../base/errors.ts";
import { idSchema } from "../../base/id-schema.ts";
import { type NodeId, parseClusterId, parseIncarnation, parseNodeId } from "../../base/ids.ts";
import { parseJson } from "../../base/json.ts";
import { addressTimeoutMs } from "../../base/outbound/address-timeout.ts";
import type { Address } from "../../catalog/model/types.ts";
import type { PeerDirectory } from "../peer-directory.ts";
import { type ClusterSecrets, Encryption, isKeyMismatchError, isPlaintextPeerError } from "./encryption.ts";
import { type AddressBook, type Caller, PeerAuthenticator, proofBytes } from "./peer-authenticator.ts";
import { errorOfRefusal, isUnknownRefusal, type Refusal, refusalSchema, secretMismatchError } from "./refusal.ts";

/**
 * The protocol version since release 0.4. The acceptor responds with the highest version that both sides support, so a
 * later release can add one.
 */
export const wireVersion = 3;

/** A connection whose two ends have authenticated each other. */
export interface AuthenticatedSocket {
  readonly socket: Duplex;
}

/**
 * What a connection is for. `hello` is open to any node that knows the secret, because a cluster has no members before
 * it is founded.
 */
export type Purpose = z.output<typeof purposes>;
const purposes = z.enum(["hello", "calls", "stream"]);

export type HandshakeContext = ReturnType<typeof createHandshakeContext>;

/**
 * Builds the state that a node's handshakes share. `handshakeMs` limits each handshake, from dialing to the last proof.
 */
export function createHandshakeContext(
  options: ClusterSecrets & { readonly directory: PeerDirectory & Partial<AddressBook>; readonly clock: Clock },
  handshakeMs: number,
) {
  const { directory, clock } = options;
  return {
    directory,
    clock,
    handshakeMs,
    authenticator: new PeerAuthenticator(options),
    encryption: new Encryption(options),
  };
}

export interface DialTarget {
  /** Undefined while only the address is known. */
  readonly to: NodeId | undefined;
  readonly address: Address;
  readonly purpose: Purpose;
  readonly signal: AbortSignal;
}

/**
 * Opens a connection and runs the dialer's side of the handshake.
 * @throws {DepositoError} `peer-unreachable`, with the socket's error as its cause; `not-a-member` if either side
 * refused the other.
 */
export async function dial(
  context: HandshakeContext,
  { to, address, purpose, signal }: DialTarget,
): Promise<AuthenticatedSocket> {
  const { directory, authenticator, encryption, clock } = context;
  const name = describePeer(to, address);
  const authenticationError = () => new DepositoError("not-a-member", `could not verify the identity of ${name}`);
  signal.throwIfAborted();
  const socket = encryption.connect(address);
  const abort = () => socket.destroy(signal.reason);
  signal.addEventListener("abort", abort);
  let cancelDeadline = () => {};
  // The kernel accepts connections even for a busy node, so a connect timeout means that the node is unreachable. The
  // timer starts after the DNS lookup, because slow DNS says nothing about the node. Each of the host's addresses
  // gets the whole time.
  socket.on("connectionAttempt", () => {
    cancelDeadline();
    cancelDeadline = clock.after(connectTimeoutMs, () => socket.destroy(new Error(connectTimeoutMessage)));
  });
  socket.once("connect", () => cancelDeadline());
  try {
    return await runHandshake(context, socket, async () => {
      const { nodeId, incarnation, clusterId } = directory.self;
      const identity = { nodeId, incarnation, clusterId, to };
      const greeting = JSON.stringify({
        version: wireVersion,
        purpose,
        ...identity,
        places: directory.announcedAddresses?.(),
        nonce: newNonce(),
      });
      const greetingProof = authenticator.prove(["dial", greeting]);
      send(socket, greetingProof, greeting);
      const { proof, text, json } = await receive(socket);
      if (proof === noProof) throw protocolMismatchError(name);
      const refused = refusedSchema.safeParse(json).data?.refused;
      // A refusal is not authenticated, so accept only harmless codes and never, for example, `blob-not-found`.
      if (refused !== undefined && isUnknownRefusal(refused))
        throw unreachableError(name, `refused the connection with ${refused.code}: ${refused.detail}`);
      if (refused !== undefined)
        throw harmlessRefusalCodes.has(refused.code) ? errorOfRefusal(name, refused) : authenticationError();
      const welcome = welcomeSchema.safeParse(json).data;
      if (welcome === undefined || !authenticator.verify(["accept", text, hex(greetingProof)], proof))
        throw authenticationError();
      if (to !== undefined && (welcome.nodeId !== to || !directory.isMember(to, welcome.incarnation)))
        throw authenticationError();
      if (welcome.version < wireVersion) throw protocolMismatchError(name);
      send(socket, authenticator.prove(["dialed", hex(proof)]), "");
      if (to !== undefined) directory.learnAddresses?.(to, welcome.places);
      return { socket };
    });
  } catch (error) {
    if (to !== undefined && !signal.aborted) directory.reportUnreachable(to, address);
    if (error instanceof DepositoError) throw error;
    if (isPlaintextPeerError(error)) throw protocolMismatchError(name, error);
    if (isKeyMismatchError(error)) throw secretMismatchError(`${name} rejected this node's key`, error);
    throw unreachableError(name, error);
  } finally {
    cancelDeadline();
    signal.removeEventListener("abort", abort);
  }
}

/**
 * Runs the acceptor's side of the handshake. The caller must prove that it knows the secret, and `admit` must not
 * refuse it. A caller without a valid proof gets only a generic refusal.
 * @throws the reason for a refusal, after closing the connection.
 */
export async function accept(
  context: HandshakeContext,
  socket: Socket,
  admit: (caller: Caller, purpose: Purpose) => Refusal | undefined,
): Promise<{ readonly caller: Caller; readonly purpose: Purpose }> {
  const { directory, authenticator } = context;
  return await runHandshake(context, socket, async () => {
    const { proof, text, json } = await receive(socket);
    const greeting = authenticator.verify(["dial", text], proof) ? greetingSchema.safeParse(json).data : undefined;
    if (greeting === undefined)
      throw refuse(socket, { code: "unauthenticated", detail: "this port is for cluster members only" });
    const { purpose: requestedPurpose, version, places, ...caller } = greeting;
    const purpose = purposes.safeParse(requestedPurpose).data;
    if (purpose === undefined) {
      const detail = `this node's release does not support connections for ${JSON.stringify(requestedPurpose)}`;
      throw refuse(socket, { code: "invalid-request", detail });
    }
    if (version < wireVersion)
      throw refuse(socket, { code: "invalid-request", detail: "your release is too old for this node: upgrade it" });
    const refusal = admit(caller, purpose);
    if (refusal !== undefined) throw refuse(socket, refusal);
    const { nodeId, incarnation } = directory.self;
    const welcome = JSON.stringify({
      version: wireVersion,
      nodeId,
      incarnation,
      places: directory.announcedAddresses?.(),
      nonce: newNonce(),
    });
    const welcomeProof = authenticator.prove(["accept", welcome, hex(proof)]);
    send(socket, welcomeProof, welcome);
    if (!authenticator.verify(["dialed", hex(welcomeProof)], (await receive(socket)).proof))
      throw new Error(`node ${caller.nodeId} failed to authenticate`);
    if (directory.isMember(caller.nodeId, caller.incarnation)) directory.learnAddresses?.(caller.nodeId, places);
    return { caller, purpose };
  });
}

/** Sends the refusal to the dialer and closes the connection. Returns an error for the caller to throw. */
export function refuse(socket: Socket, refused: Refusal): Error {
  send(socket, noProof, JSON.stringify({ refused }));
  socket.end(() => socket.destroy());
  return new Error(`refused: ${refused.detail}`);
}

function protocolMismatchError(name: string, cause?: unknown): DepositoError {
  const causes = "does it run a release before 0.4, or does another program use this port?";
  return new DepositoError("not-a-member", `${name} does not speak this release's protocol (${causes})`, { cause });
}

/** The code of the socket error behind a failed dial, such as `ECONNREFUSED`. */
export function socketErrorCode(error: unknown): string | undefined {
  const cause = error instanceof DepositoError ? error.cause : error;
  return cause instanceof Error && "code" in cause && typeof cause.code === "string" ? cause.code : undefined;
}

/** Wraps a connection failure in a `peer-unreachable` error. */
export function unreachableError(name: string, cause: unknown): DepositoError {
  return new DepositoError("peer-unreachable", `${name}: ${reasonOf(cause)}`, { cause });
}

/** Dialing a host with several addresses fails with an `AggregateError`, whose own message is empty. */
function reasonOf(cause: unknown): string {
  if (cause instanceof AggregateError && cause.message === "") return cause.errors.map(reasonOf).join("; ");
  return cause instanceof Error ? cause.message : String(cause);
}

export function describePeer(node: NodeId | undefined, address: Address): string {
  return node === undefined ? formatAddress(address) : `node ${node}`;
}

/** Runs either side's handshake: sets the socket options, enforces the deadline, and destroys the socket on failure. */
async function runHandshake<T>(
  { clock, handshakeMs }: HandshakeContext,
  socket: Socket,
  work: () => Promise<T>,
): Promise<T> {
  // The socket may fail at any time from here on, and an `error` event without a listener would crash the process.
  socket.on("error", () => undefined);
  socket.setNoDelay(true);
  socket.setKeepAlive(true, keepAliveMs);
  const cancelDeadline = clock.after(handshakeMs, () =>
    socket.destroy(new Error(socket.connecting ? connectTimeoutMessage : "the handshake timed out")),
  );
  try {
    return await work();
  } catch (error) {
    if (!socket.writableEnded) socket.destroy();
    throw error;
  } finally {
    cancelDeadline();
  }
}

function send(socket: Socket, proof: Uint8Array, text: string): void {
  const body = Buffer.from(text);
  const length = Buffer.alloc(4);
  length.writeUInt32BE(proofBytes + body.length);
  socket.write(Buffer.concat([length, proof, body]));
}

/**
 * Reads the next message. An invalid length yields a message with `noProof`.
 * @throws if the connection closes first.
 */
async function receive(
  socket: Socket,
): Promise<{ readonly proof: Buffer; readonly text: string; readonly json: unknown }> {
  const length = (await readExactly(socket, 4)).readUInt32BE(0);
  if (length < proofBytes || length > maxMessageBytes) return { proof: noProof, text: "", json: undefined };
  const bytes = await readExactly(socket, length);
  const text = bytes.toString("utf8", proofBytes);
  return { proof: bytes.subarray(0, proofBytes), text, json: parseJson(text) };
}

/** Reads exactly `count` bytes. Nothing else may read from the socket at the same time. */
export function readExactly(socket: Socket, count: number): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const tryRead = () => {
      const bytes = socket.read(count) as Buffer | null;
      if (bytes === null) return;
      if (bytes.length < count) return fail();
      stop();
      resolve(bytes);
    };
    const fail = (error?: unknown) => {
      stop();
      reject(error instanceof Error ? error : new Error("closed during the handshake"));
    };
    const closed = () => fail();
    const stop = () => socket.off("readable", tryRead).off("error", fail).off("close", closed);
    socket.on("readable", tryRead).on("error", fail).on("close", closed);
    if (socket.destroyed) fail(socket.errored);
    else tryRead();
  });
}

const newNonce = () => randomBytes(16).toString("base64url");
const hex = (bytes: Buffer) => bytes.toString("hex");

const address = z.object({ host: z.string().min(1).max(255), port: z.int().min(1).max(65_535) });
/**
 * The node addresses that the sender announces (see `AddressBook`); `places` is their wire name.
 */
const places = z
  .array(z.object({ id: idSchema(parseNodeId), address }))
  .max(1_000)
  .readonly()
  .catch([]);
const node = {
  version: z.int().min(1),
  nodeId: idSchema(parseNodeId),
  incarnation: idSchema(parseIncarnation),
  places,
};
const welcomeSchema = z.object(node);
const refusedSchema = z.object({ refused: refusalSchema });
const greetingSchema = z.object({
  ...node,
  purpose: z.string().max(64),
  clusterId: idSchema(parseClusterId).optional(),
  to: idSchema(parseNodeId).optional(),
});

/** The refusal codes that a dialer trusts from an unauthenticated acceptor. */
const harmlessRefusalCodes = new Set(["unauthenticated", "not-a-member", "no-quorum", "no-catalog"]);
const noProof = Buffer.alloc(proofBytes);
const maxMessageBytes = 8 * 1024;
/** Above `addressTimeoutMs`, after which Node tries the host's next address. */
const connectTimeoutMs = addressTimeoutMs + 100;
const connectTimeoutMessage = "the connection attempt timed out";
const keepAliveMs = 15_000;
