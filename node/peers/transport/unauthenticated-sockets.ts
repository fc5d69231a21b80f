import type { Socket } from "node:net";
import { connectionKeyOf } from "./encryption.ts";

/** Enough for what peers begin at once, and few of the files that a process may have open. */
export const maxUnauthenticated = 512;

/**
 * Connections that have not proved yet that they know the secret. Peers do so with their first bytes, so where there are too
 * many, the oldest one is ended, of the address that most of them come from.
 */
export class UnauthenticatedSockets {
  /** By address, then by address and port. */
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

  /** The peer behind `socket`, or behind the encrypted connection over it, has proved itself. */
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
