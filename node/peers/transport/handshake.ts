import { randomBytes } from "node:crypto";
import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import { z } from "zod";
import { formatAddress } from "../../base/addresses.ts";
import type { Clock } from "../../base/clock.ts";
import { DepositoError } from "../../base/errors.ts";
import { idSchema } from "../../base/id-schema.ts";
import { type NodeId, parseClusterId, parseIncarnation, parseNodeId } from "../../base/ids.ts";
import type { Address } from "../../catalog/model/types.ts";
import type { PeerDirectory } from "../peer-directory.ts";
import { type ClusterSecrets, Encryption, isKeyMismatchError, isPlaintextPeerError } from "./encryption.ts";
import { type AddressBook, type Caller, PeerAuthenticator, proofBytes } from "./peer-authenticator.ts";
import { errorOfRefusal, isUnknownRefusal, type Refusal, refusalSchema, secretMismatchError } from "./refusal.ts";

/**
 * How every connection between nodes begins, whether it is encrypted or not. The dialer is checked before it is told
 * anything, then each side proves over the nonces of both, so a recorded handshake is worth nothing.
 *
 *   dialer                                                        acceptor
 *     │  version, purpose, who dials whom, where nodes are, nonce, proof  ────►  wrong secret, or no member: refused, and closed
 *     │  ◄────  version, who answers, where nodes are, nonce, proof over both messages
 *     │  proof over all of it                            ────►  wrong: closed. Right: frames (`frames.ts`)
 *
 * Each message is u32 length of the rest │ 32 bytes proof │ JSON, to which later versions may add fields. The acceptor answers
 * with the highest version that both speak. Version 2 puts frames together that come in parts, version 3 takes status
 * updates.
 */
export const wireVersion = 3;

/** Whether the other end of a connection in this `version` puts frames together that come in parts. */
export function supportsParts(version: number): boolean {
  return version >= 2;
}

/** Whether the other end of a connection in this `version` understands a status update. */
export function supportsStatusUpdates(version: number): boolean {
  return version >= 3;
}

/** A connection whose two ends have authenticated each other. */
export interface AuthenticatedSocket {
  readonly socket: Duplex;
  /** The highest version that both ends speak. */
  readonly version: number;
}

/** `hello` is open to every node that knows the secret, since before the founding there are no members. */
export type Purpose = z.output<typeof purposes>;
const purposes = z.enum(["hello", "calls", "stream"]);

export type HandshakeContext = ReturnType<typeof createHandshakeContext>;

/** What a node needs for its handshakes, each of which may take `handshakeMs` from dialing to the last proof. */
export function createHandshakeContext(
  options: ClusterSecrets & { readonly directory: PeerDirectory & Partial<AddressBook>; readonly clock: Clock },
  handshakeMs: number,
) {
  const { directory, clock } = options;
  return {
    directory,
    clock,
    handshakeMs,
    membership: new PeerAuthenticator(options),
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
 * Opens a connection.
 * @throws {DepositoError} `peer-unreachable`, the socket's error as its cause; `not-a-member` when one side refused the other.
 */
export async function dial(
  context: HandshakeContext,
  { to, address, purpose, signal }: DialTarget,
): Promise<AuthenticatedSocket> {
  const { directory, membership, encryption, clock } = context;
  const name = describePeer(to, address);
  const authenticationError = () =>
    new DepositoError("not-a-member", `what answered in place of ${name} did not prove to be it`);
  signal.throwIfAborted();
  const socket = encryption.connect(address);
  const abort = () => socket.destroy(signal.reason);
  signal.addEventListener("abort", abort);
  let cancelDeadline = () => {};
  // The operating system accepts connections even for a busy node, so silence here means that it cannot be reached. That a
  // name server is slow says nothing of the node.
  socket.once("connectionAttempt", () => {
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
      const greetingProof = membership.prove(["dial", greeting]);
      send(socket, greetingProof, greeting);
      const { proof, text, json } = await receive(socket);
      if (proof === noProof) throw protocolMismatchError(name);
      const refused = refusedSchema.safeParse(json).data?.refused;
      // A refusal is not authenticated, so only codes are taken that cannot do harm: not, for example, that a blob is gone.
      if (refused !== undefined && isUnknownRefusal(refused))
        throw unreachableError(name, `it answered ${refused.code}: ${refused.detail}`);
      if (refused !== undefined)
        throw harmlessRefusalCodes.has(refused.code) ? errorOfRefusal(name, refused) : authenticationError();
      const welcome = welcomeSchema.safeParse(json).data;
      if (welcome === undefined || !membership.verify(["accept", text, hex(greetingProof)], proof))
        throw authenticationError();
      if (to !== undefined && (welcome.nodeId !== to || !directory.isMember(to, welcome.incarnation)))
        throw authenticationError();
      send(socket, membership.prove(["dialed", hex(proof)]), "");
      if (to !== undefined) directory.learnAddresses?.(to, welcome.places);
      return { socket, version: Math.min(wireVersion, welcome.version) };
    });
  } catch (error) {
    if (to !== undefined && !signal.aborted) directory.reportUnreachable(to, address);
    if (error instanceof DepositoError) throw error;
    if (isPlaintextPeerError(error)) throw protocolMismatchError(name, error);
    if (isKeyMismatchError(error)) throw secretMismatchError(`${name} does not take this node's key`, error);
    throw unreachableError(name, error);
  } finally {
    cancelDeadline();
    signal.removeEventListener("abort", abort);
  }
}

/**
 * Accepts a caller that proves to know the secret, and that `admit` does not refuse. Without the proof it is not told why.
 * @throws the reason of a refusal; the connection is closed then.
 */
export async function accept(
  context: HandshakeContext,
  socket: Socket,
  admit: (caller: Caller, purpose: Purpose) => Refusal | undefined,
): Promise<{ readonly caller: Caller; readonly purpose: Purpose }> {
  const { directory, membership } = context;
  return await runHandshake(context, socket, async () => {
    const { proof, text, json } = await receive(socket);
    const greeting = membership.verify(["dial", text], proof) ? greetingSchema.safeParse(json).data : undefined;
    if (greeting === undefined)
      throw refuse(socket, { code: "unauthenticated", detail: "only members of the group are answered on this port" });
    const { purpose: requestedPurpose, version, places, ...caller } = greeting;
    const purpose = purposes.safeParse(requestedPurpose).data;
    if (purpose === undefined) {
      const detail = `this node is of a release without connections for ${JSON.stringify(requestedPurpose)}`;
      throw refuse(socket, { code: "invalid-request", detail });
    }
    const refusal = admit(caller, purpose);
    if (refusal !== undefined) throw refuse(socket, refusal);
    const { nodeId, incarnation } = directory.self;
    const agreedVersion = Math.min(wireVersion, version);
    const welcome = JSON.stringify({
      version: agreedVersion,
      nodeId,
      incarnation,
      places: directory.announcedAddresses?.(),
      nonce: newNonce(),
    });
    const welcomeProof = membership.prove(["accept", welcome, hex(proof)]);
    send(socket, welcomeProof, welcome);
    if (!membership.verify(["dialed", hex(welcomeProof)], (await receive(socket)).proof))
      throw new Error(`node ${caller.nodeId} did not prove itself`);
    if (directory.isMember(caller.nodeId, caller.incarnation)) directory.learnAddresses?.(caller.nodeId, places);
    return { caller, purpose };
  });
}

/** Tells the dialer why, and closes the connection. */
export function refuse(socket: Socket, refused: Refusal): Error {
  send(socket, noProof, JSON.stringify({ refused }));
  socket.end(() => socket.destroy());
  return new Error(`refused: ${refused.detail}`);
}

function protocolMismatchError(name: string, cause?: unknown): DepositoError {
  const causes =
    "is it still 0.1.0, from which all nodes are upgraded at once, or is this the port of another program?";
  return new DepositoError("not-a-member", `${name} does not speak this release's protocol (${causes})`, { cause });
}

/** The code of the socket error behind a failed dial, such as `ECONNREFUSED`. */
export function socketErrorCode(error: unknown): string | undefined {
  const cause = error instanceof DepositoError ? error.cause : error;
  return cause instanceof Error && "code" in cause && typeof cause.code === "string" ? cause.code : undefined;
}

/** A connection that failed, as the error that says so. */
export function unreachableError(name: string, cause: unknown): DepositoError {
  return new DepositoError("peer-unreachable", `${name}: ${reasonOf(cause)}`, { cause });
}

/** A host with several addresses fails with one error for all, which has no message of its own. */
function reasonOf(cause: unknown): string {
  if (cause instanceof AggregateError && cause.message === "") return cause.errors.map(reasonOf).join("; ");
  return cause instanceof Error ? cause.message : String(cause);
}

export function describePeer(node: NodeId | undefined, address: Address): string {
  return node === undefined ? formatAddress(address) : `node ${node}`;
}

/** What both ends do with their socket until the other one has proved itself. */
async function runHandshake<T>(
  { clock, handshakeMs }: HandshakeContext,
  socket: Socket,
  work: () => Promise<T>,
): Promise<T> {
  // It may fail at any time from here on; without a listener that would end the process.
  socket.on("error", () => undefined);
  socket.setNoDelay(true);
  socket.setKeepAlive(true, keepAliveMs);
  const cancelDeadline = clock.after(handshakeMs, () =>
    socket.destroy(new Error(socket.connecting ? connectTimeoutMessage : "the handshake takes too long")),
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

/** The next message; an impossible length gives one with `noProof`. @throws when the connection ends before it. */
async function receive(
  socket: Socket,
): Promise<{ readonly proof: Buffer; readonly text: string; readonly json: unknown }> {
  const length = (await readExactly(socket, 4)).readUInt32BE(0);
  if (length < proofBytes || length > maxMessageBytes) return { proof: noProof, text: "", json: undefined };
  const bytes = await readExactly(socket, length);
  const text = bytes.toString("utf8", proofBytes);
  return { proof: bytes.subarray(0, proofBytes), text, json: parseJson(text) };
}

/** The next `count` bytes of a socket that is read only here. */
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

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined; // judged by the schema that reads it
  }
}

const address = z.object({ host: z.string().min(1).max(255), port: z.int().min(1).max(65_535) });
/** Older nodes say none. */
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

/** The codes that a dialer takes from an acceptor that has not proved itself. */
const harmlessRefusalCodes = new Set(["unauthenticated", "not-a-member", "no-quorum", "no-catalog"]);
const noProof = Buffer.alloc(proofBytes);
const maxMessageBytes = 8 * 1024;
const connectTimeoutMs = 2_000;
const connectTimeoutMessage = "no connection comes about";
const keepAliveMs = 15_000;
