/**
 * Owns the machine's client ports, and passes each connection to the process of one disk. The socket itself is passed,
 * unread, so no byte of a request goes through this process, and TLS ends at the node.
 *
 * A process gets one offer at a time, and this process keeps the socket until the offer is taken. So a process that
 * hangs or exits holds up at most one connection, which then goes to another.
 */

import { createServer, type Server, type Socket } from "node:net";
import type { Clock } from "../../base/clock.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import type { Address } from "../../catalog/model/types.ts";
import { type ClientPort, listen, portNames } from "../../startup/listen.ts";

/** The process of a disk, as the dispatcher sees it. */
export interface Receiver {
  /** How well it can serve the port: connections go to those with the highest rank. 0 if it cannot. */
  rank(port: ClientPort): number;
  /** Resolves to whether it took the connection. If not, nothing has been read from the socket. */
  offer(port: ClientPort, socket: Socket): Promise<boolean>;
}

export interface DispatcherOptions {
  readonly receivers: () => readonly Receiver[];
  readonly clock: Pick<Clock, "after">;
  readonly logger: Logger;
}

interface Waiting {
  readonly socket: Socket;
  readonly cancelTimeout: () => void;
}

/** How long a connection waits for a node, as during a start. */
export const maxWaitMs = 10_000;
/** For each port; as many as the listen backlog holds. */
const maxWaiting = 4096;
const ports = ["api", "s3"] as const;

export class Dispatcher {
  readonly #options: DispatcherOptions;
  readonly #servers: Server[] = [];
  readonly #waiting: Readonly<Record<ClientPort, Set<Waiting>>> = { api: new Set(), s3: new Set() };
  readonly #offeredTo = new Set<Receiver>();
  /** The number of each receiver's latest offer, for taking turns. */
  readonly #lastOffer = new WeakMap<Receiver, number>();
  #offerCount = 0;

  constructor(options: DispatcherOptions) {
    this.#options = options;
  }

  /** @throws {DepositoError} `port-in-use`, `config-invalid` */
  async listen(port: ClientPort, address: Address): Promise<void> {
    const server = createServer({ pauseOnConnect: true }, (socket) => {
      socket.on("error", () => socket.destroy());
      this.#enqueue(port, socket);
    });
    this.#servers.push(server);
    await listen(server, address, portNames[port], this.#options.logger);
  }

  /** Offers waiting connections. Call it when a receiver's rank has changed. */
  dispatch(): void {
    // The API port comes first, so that a flood of S3 connections does not fail health checks.
    for (const port of ports)
      for (const waiting of this.#waiting[port]) {
        const receiver = this.#choose(port);
        if (receiver === undefined) break;
        this.#waiting[port].delete(waiting);
        waiting.cancelTimeout();
        void this.#offer(receiver, port, waiting.socket);
      }
  }

  /** Releases the ports. Connections that a node has taken stay open. */
  close(): void {
    for (const server of this.#servers.splice(0)) server.close();
    for (const port of ports) {
      for (const { socket, cancelTimeout } of this.#waiting[port]) {
        cancelTimeout();
        socket.destroy();
      }
      this.#waiting[port].clear();
    }
  }

  #enqueue(port: ClientPort, socket: Socket): void {
    const queue = this.#waiting[port];
    if (queue.size >= maxWaiting || this.#servers.length === 0) return void socket.destroy();
    const cancelTimeout = this.#options.clock.after(maxWaitMs, () => {
      queue.delete(waiting);
      socket.destroy();
    });
    const waiting = { socket, cancelTimeout };
    queue.add(waiting);
    this.dispatch();
  }

  #choose(port: ClientPort): Receiver | undefined {
    const receivers = this.#options.receivers();
    const best = Math.max(1, ...receivers.map((receiver) => receiver.rank(port)));
    const lastOffer = (receiver: Receiver) => this.#lastOffer.get(receiver) ?? 0;
    return receivers
      .filter((receiver) => receiver.rank(port) === best && !this.#offeredTo.has(receiver))
      .sort((a, b) => lastOffer(a) - lastOffer(b))[0];
  }

  async #offer(receiver: Receiver, port: ClientPort, socket: Socket): Promise<void> {
    this.#offeredTo.add(receiver);
    this.#lastOffer.set(receiver, ++this.#offerCount);
    const isTaken = await receiver.offer(port, socket);
    this.#offeredTo.delete(receiver);
    // Closes only this process's descriptor: the connection stays open in the node.
    if (isTaken) socket.destroy();
    else this.#enqueue(port, socket);
    this.dispatch();
  }
}
