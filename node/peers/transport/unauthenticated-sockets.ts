/**
 * Limits the unauthenticated connections on the peer port, so that strangers cannot exhaust the node's file
 * descriptors.
 */

import type { Socket } from "node:net";
import { connectionKeyOf } from "./encryption.ts";

/** Enough for all connections that peers open at once, yet a small share of a process's file descriptors. */
export const maxUnauthenticated = 512;

/**
 * Tracks connections that have not authenticated yet. Real peers authenticate with their first bytes, so above the
 * limit this closes the oldest connection from the address with the most connections.
 */
export class UnauthenticatedSockets {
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
