/**
 * Manages the open server-sent event streams (`text/event-stream`, WHATWG HTML §9.2): per-client limits, keep-alives
 * and periodic credential checks.
 */

import type { ServerResponse } from "node:http";
import { type Clock, repeatEvery } from "../../base/clock.ts";
import { DepositoError } from "../../base/errors.ts";
import { FairSharePool } from "../../base/flow/fair-share-pool.ts";
import type { Exchange } from "../exchange.ts";
import { startResponse } from "../response.ts";

const keepAliveMs = 15_000;
/** The maximum number of bytes that a client may leave unread, beyond the socket buffers. */
const maxUnreadBytes = 64 * 1024;
/** How often the clients' credentials are checked again. */
const recheckIntervalMs = 1000;
/** The time after which clients reconnect. */
const retryMs = 1000;

/** One event; `data` is sent as one line of JSON. */
export interface ServerSentEvent {
  readonly event: string;
  readonly data: unknown;
}

/** A client that stops reading is disconnected. When it reconnects, its stream starts from the current state. */
export class EventStreams {
  readonly #open = new Set<ServerResponse>();
  readonly #slots: FairSharePool;

  /** @param max The maximum number of client streams. Operators' streams are not limited. */
  constructor(max: number) {
    this.#slots = new FairSharePool(max);
  }

  /**
   * Streams events until either side closes or `isAuthorized` returns false. `subscribe` returns a function that
   * unsubscribes. `client` is its `Grant.share`, and undefined for an operator.
   * @throws {DepositoError} `too-many-requests`
   */
  serve(
    { request, response, clock }: Exchange,
    { client, isAuthorized }: { readonly client: string | undefined; readonly isAuthorized: () => boolean },
    subscribe: (emit: (event: ServerSentEvent) => void) => () => void,
  ): void {
    // The connection closed during authentication, so no `close` event will follow.
    if (response.destroyed) return;
    if (client !== undefined) {
      if (!this.#slots.tryAcquire(client))
        throw new DepositoError("too-many-requests", "this client has too many event streams open on this node");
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
  // Proxies must forward each event immediately.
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
