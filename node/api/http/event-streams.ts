import type { ServerResponse } from "node:http";
import { type Clock, repeatEvery } from "../../base/clock.ts";
import { DepositoError } from "../../base/errors.ts";
import { FairSharePool } from "../../base/flow/fair-share-pool.ts";
import type { ClientId } from "../../base/ids.ts";
import type { Exchange } from "../exchange.ts";
import { startResponse } from "../response.ts";

const keepAliveMs = 15_000;
/** The most bytes that a client may leave unread, besides those in the socket buffers. */
const maxUnreadBytes = 64 * 1024;
/** How often the clients' credentials are checked again. */
const recheckIntervalMs = 1000;
/** The time after which clients reconnect. */
const retryMs = 1000;

/** One event as it is sent; `data` becomes one line of JSON. */
export interface ServerSentEvent {
  readonly event: string;
  readonly data: unknown;
}

/**
 * The open event streams (text/event-stream, WHATWG HTML §9.2). A client that does not read is disconnected: when it
 * returns, it begins with the present state.
 */
export class EventStreams {
  readonly #open = new Set<ServerResponse>();
  readonly #slots: FairSharePool;

  /** @param max of clients; operators have as many as they want. */
  constructor(max: number) {
    this.#slots = new FairSharePool(max);
  }

  /**
   * Streams the events of `subscribe`, which returns how to stop it, until either side ends, or `isAuthorized` returns false.
   * `client` is undefined for an operator.
   * @throws {DepositoError} `too-many-requests`
   */
  serve(
    { request, response, clock }: Exchange,
    { client, isAuthorized }: { readonly client: ClientId | undefined; readonly isAuthorized: () => boolean },
    subscribe: (emit: (event: ServerSentEvent) => void) => () => void,
  ): void {
    // Closed while the credentials were checked: there will be no `close` event.
    if (response.destroyed) return;
    if (client !== undefined) {
      if (!this.#slots.tryAcquire(client))
        throw new DepositoError("too-many-requests", "this client's share of the event streams of this node is open");
      response.once("close", () => this.#slots.release(client));
    }
    startResponse(response, 200, headers);
    if (request.method === "HEAD") return void response.end();
    response.write(`retry: ${retryMs}\n\n`);
    this.#open.add(response);
    const unsubscribe = subscribe(({ event, data }) => {
      if (isAuthorized()) write(response, `event: ${event}\ndata: ${JSON.stringify(data)}\n\n`);
      else response.end();
    });
    const stopKeepAlive = keepAlive(response, clock);
    const stopRecheck = repeatEvery(clock, recheckIntervalMs, () => {
      if (!isAuthorized()) response.end();
    });
    response.once("close", () => {
      this.#open.delete(response);
      stopKeepAlive();
      stopRecheck();
      unsubscribe();
    });
  }

  /** Ends all open streams; later requests are served as usual. */
  closeAll(): void {
    for (const response of this.#open) response.end();
  }
}

const headers = {
  "Cache-Control": "no-store",
  "Content-Security-Policy": "default-src 'none'; frame-ancestors 'none'",
  "Content-Type": "text/event-stream; charset=utf-8",
  "Referrer-Policy": "no-referrer",
  // Proxies must pass each event on as it comes.
  "X-Accel-Buffering": "no",
  "X-Content-Type-Options": "nosniff",
};

function keepAlive(response: ServerResponse, clock: Clock): () => void {
  return repeatEvery(clock, keepAliveMs, () => write(response, ": keep-alive\n\n"));
}

function write(response: ServerResponse, text: string): void {
  if (response.writableEnded || response.destroyed) return;
  response.write(text);
  if (response.writableLength > maxUnreadBytes) response.destroy();
}
