/**
 * Connections between a cluster and a machine that does not have its secret: TLS with another pre-shared key, and
 * messages of u32 length │ JSON. Later versions may add fields.
 */

import { once } from "node:events";
import type { Socket } from "node:net";
import { createServer, type Server } from "node:tls";
import { formatAddress } from "../../base/addresses.ts";
import type { Clock } from "../../base/clock.ts";
import { DepositoError } from "../../base/errors.ts";
import type { Address } from "../../catalog/model/types.ts";
import { connectWithKey, isKeyMismatchError, type PresharedKey, tlsProtocol } from "../transport/encryption.ts";
import { readExactly, unreachableError } from "../transport/handshake.ts";

/** A caller of the peer port that has another key than the cluster's. */
export interface Guest {
  readonly psk: Buffer;
  /** Takes over the socket once the caller has proved that it has the key. */
  readonly serve: (socket: Socket) => Promise<void>;
}

const maxMessageBytes = 1 << 20;
const connectMs = 5000;
const maxGuests = 512;

/** @throws {DepositoError} `not-a-member` if the other side does not have the key; `peer-unreachable` */
export async function connect(to: Address, key: PresharedKey, clock: Clock): Promise<Socket> {
  const socket = connectWithKey(to, key).on("error", () => undefined);
  const cancel = clock.after(connectMs, () => socket.destroy(new Error(`no answer within ${connectMs / 1000} s`)));
  try {
    await once(socket, "secureConnect");
    return socket;
  } catch (error) {
    socket.destroy();
    if (!isKeyMismatchError(error)) throw unreachableError(formatAddress(to), error);
    throw new DepositoError("not-a-member", `${formatAddress(to)}: something else answers there`, { cause: error });
  } finally {
    cancel();
  }
}

export interface GuestServer {
  readonly server: Server;
  readonly close: () => Promise<void>;
}

/** Holds the peer port of a machine that has no node yet. The caller starts listening. */
export function createGuestServer(findGuest: (identity: string) => Guest | undefined): GuestServer {
  const sockets = new Set<Socket>();
  const guests = new WeakMap<Socket, Guest | undefined>();
  const pskCallback = (socket: Socket, identity: string) =>
    guests.set(socket, findGuest(identity)).get(socket)?.psk ?? null;
  const server = createServer({ ...tlsProtocol, pskCallback, handshakeTimeout: connectMs }, (socket) => {
    void guests.get(socket)?.serve(socket);
  });
  server.maxConnections = maxGuests;
  server.on("tlsClientError", (_error, socket) => socket.destroy());
  server.on("connection", (socket: Socket) => sockets.add(socket.once("close", () => sockets.delete(socket))));
  const close = async () => {
    const closed = new Promise<void>((resolve) => void server.close(() => resolve()));
    for (const socket of sockets) socket.destroy();
    await closed;
  };
  return { server, close };
}

export function encode(message: object): Buffer {
  const body = Buffer.from(JSON.stringify(message));
  const length = Buffer.alloc(4);
  length.writeUInt32BE(body.length);
  return Buffer.concat([length, body]);
}

export async function receive(socket: Socket): Promise<unknown> {
  const length = (await readExactly(socket, 4)).readUInt32BE(0);
  if (length === 0 || length > maxMessageBytes) throw new Error(`a message of ${length} bytes`);
  return JSON.parse((await readExactly(socket, length)).toString());
}
