/**
 * Limits the open connections of a port. At the limit, a new connection takes the place of the one that loses least:
 *
 *   1. an idle one
 *   2. one whose request has not arrived yet, or waits in a queue
 *   3. none, if all are being served: the new connection is closed
 *
 * Within 1 and 2, the address with the most connections loses its oldest. `RequestQueue` keeps long transfers from
 * occupying every connection. An address that has its `addressFraction` can replace only its own connections.
 */

import type { IncomingMessage, Server, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import type { Clock } from "../../base/clock.ts";
import type { ApiResponse } from "../exchange.ts";

/** A connection that has sent no request for this long after it was opened counts as idle. */
const firstRequestMs = 5000;
/**
 * The fraction of the connections that one address may have. It is large, because all clients may come through one
 * proxy. It is below 1, because a stranger can keep a connection busy without a request slot, by never reading a
 * response.
 */
const addressFraction = 9 / 10;

/** The connections of one address. */
interface Source {
  readonly address: string;
  count: number;
}

interface Connection {
  readonly socket: Socket;
  readonly source: Source;
  readonly endpoint: string;
  /** When it was opened, or its latest request arrived. */
  sinceMs: number;
  latest: ApiResponse | undefined;
}

/** What closing a connection costs its client, from least to most. */
const losses = { nothing: 0, turn: 1, work: 2 } as const;

export interface ConnectionLimitOptions {
  readonly limit: number;
  readonly clock: Pick<Clock, "monotonicMs">;
  /** Called for each closed connection that was not idle. */
  readonly onTurnedAway: (address: string) => void;
}

export class ConnectionLimit {
  readonly #options: ConnectionLimitOptions;
  readonly #open = new Set<Connection>();
  readonly #sources = new Map<string, Source>();
  readonly #byEndpoint = new Map<string, Connection>();
  /** Has both the raw socket and the TLS socket of a connection. */
  readonly #bySocket = new WeakMap<Socket, Connection>();

  constructor(options: ConnectionLimitOptions) {
    this.#options = options;
  }

  watch(server: Server): void {
    server.prependListener("connection", (socket: Socket) => this.#accept(socket));
    server.prependListener("secureConnection", (socket: Socket) => {
      const connection = this.#byEndpoint.get(remoteEndpointOf(socket));
      if (connection !== undefined) this.#bySocket.set(socket, connection);
    });
  }

  noteRequest({ socket }: IncomingMessage, response: ServerResponse): void {
    const connection = this.#bySocket.get(socket);
    if (connection === undefined) return;
    connection.latest = response as ApiResponse;
    connection.sinceMs = this.#options.clock.monotonicMs();
  }

  #accept(socket: Socket): void {
    const { limit, clock, onTurnedAway } = this.#options;
    const { remoteAddress: address = "" } = socket;
    const source = this.#sources.get(address) ?? { address, count: 0 };
    const hasItsShare = source.count >= limit * addressFraction;
    if ((hasItsShare || this.#open.size >= limit) && !this.#makeWay(hasItsShare ? source : undefined)) {
      onTurnedAway(address);
      return void socket.destroy();
    }
    const endpoint = remoteEndpointOf(socket);
    const connection = { socket, source, endpoint, sinceMs: clock.monotonicMs(), latest: undefined };
    source.count += 1;
    this.#sources.set(address, source);
    this.#open.add(connection);
    this.#byEndpoint.set(endpoint, connection);
    this.#bySocket.set(socket, connection);
    socket.once("close", () => this.#forget(connection));
  }

  #forget(connection: Connection): void {
    if (!this.#open.delete(connection)) return;
    const { source, endpoint } = connection;
    if (this.#byEndpoint.get(endpoint) === connection) this.#byEndpoint.delete(endpoint);
    source.count -= 1;
    if (source.count === 0) this.#sources.delete(source.address);
  }

  /** Closes one connection, of `source` if that is given. Returns false if all are being served. */
  #makeWay(source: Source | undefined): boolean {
    const nowMs = this.#options.clock.monotonicMs();
    let chosen: Connection | undefined;
    let leastLoss: number = losses.work;
    for (const connection of this.#open) {
      if (source !== undefined && connection.source !== source) continue;
      const loss = lossOf(connection, nowMs);
      if (loss < leastLoss || (loss === leastLoss && chosen !== undefined && goesFirst(connection, chosen))) {
        chosen = connection;
        leastLoss = loss;
      }
    }
    if (chosen === undefined) return false;
    if (leastLoss !== losses.nothing) this.#options.onTurnedAway(chosen.source.address);
    this.#forget(chosen);
    chosen.socket.destroy();
    return true;
  }
}

function lossOf({ latest, sinceMs }: Connection, nowMs: number): number {
  if (latest === undefined) return nowMs - sinceMs >= firstRequestMs ? losses.nothing : losses.turn;
  if (latest.writableFinished) return losses.nothing;
  // A pipelined response has no socket while an earlier request is served. Closing the connection would lose that
  // earlier work, even though the latest request only waits.
  return latest.locals.isWaiting === true && latest.socket !== null ? losses.turn : losses.work;
}

function goesFirst(one: Connection, other: Connection): boolean {
  return (one.source.count - other.source.count || other.sinceMs - one.sinceMs) > 0;
}

/** Matches a TLS socket to its raw socket: they are different objects with the same remote address and port. */
export function remoteEndpointOf({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress} ${remotePort}`;
}
