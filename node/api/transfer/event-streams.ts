/** Manages the open event streams of one port: per-client limits, keep-alives and periodic credential checks. */

import type { ServerResponse } from "node:http";
import { repeatEvery } from "../../base/clock.ts";
import { DepositoError } from "../../base/errors.ts";
import { FairSharePool, type Share } from "../../base/flow/fair-share-pool.ts";
import { memoryBudgets } from "../../base/memory-budgets.ts";
import { abortAtExpiry } from "../admission/client-access.ts";
import type { Overload } from "../admission/overload.ts";
import { releaseSlots } from "../admission/request-queue.ts";
import type { Exchange } from "../exchange.ts";
import { startResponse } from "../response.ts";

/** What a client may leave unread beyond the socket buffers. One apply can yield thousands of events at once. */
const maxUnreadBytes = 8 << 20;
/** How often the clients' credentials are checked again. */
const recheckIntervalMs = 1000;

export interface StreamOptions {
  /** The caller's `Grant.share`. Undefined if its streams are not limited. */
  readonly share: Share | undefined;
  readonly isAuthorized: () => boolean;
  /** The first text of the body. */
  readonly opening: string;
  readonly keepAlive: { readonly text: string; readonly everyMs: number };
  /** Whether the stream ends by breaking the connection, for clients that would hide a proper end from their users. */
  readonly breaksAtEnd: boolean;
}

/** An open stream. */
export interface EventStream {
  readonly send: (text: string) => void;
  readonly end: () => void;
}

/** A client that stops reading is disconnected. A stream takes a slot of its own in place of its request's slots. */
export class EventStreams {
  readonly #open = new Set<EventStream>();
  readonly #slots: FairSharePool;
  readonly #overload: Overload | undefined;
  #isClosed = false;

  /** @param max The maximum number of streams that have a share. */
  constructor(max: number, overload?: Overload) {
    this.#overload = overload;
    this.#slots = new FairSharePool(max);
  }

  /**
   * Streams until either side closes or `isAuthorized` returns false. `subscribe` returns a function that unsubscribes.
   * @throws {DepositoError} `too-many-requests`
   */
  serve(
    { request, response, clock }: Exchange,
    { share, isAuthorized, opening, keepAlive, breaksAtEnd }: StreamOptions,
    subscribe: (stream: EventStream) => () => void,
  ): void {
    // The connection closed during authentication, so no `close` event will follow.
    if (response.destroyed) return;
    if (share !== undefined) {
      if (!this.#slots.tryAcquire(share)) {
        this.#overload?.noteTurnedAway();
        throw new DepositoError("too-many-requests", "this client has too many event streams on this node: close some");
      }
      response.once("close", () => this.#slots.release(share));
    }
    startResponse(response, 200, headers);
    if (request.method === "HEAD") return void response.end();
    releaseSlots(response);
    response.flushHeaders();
    response.write(opening);
    const end = () => (breaksAtEnd ? void response.destroy() : endWithoutWaiting(response));
    if (this.#isClosed) return end();
    abortAtExpiry({ response, clock });
    const send = (text: string) => (isAuthorized() ? this.#write(response, text) : end());
    const stream = { send, end };
    this.#open.add(stream);
    const stops = [
      subscribe(stream),
      repeatEvery(clock, keepAlive.everyMs, () => send(keepAlive.text)),
      repeatEvery(clock, recheckIntervalMs, () => (isAuthorized() ? undefined : end())),
    ];
    response.once("close", () => {
      this.#open.delete(stream);
      for (const stop of stops) stop();
    });
  }

  /** Ends all streams, also those that open later. */
  close(): void {
    this.#isClosed = true;
    for (const { end } of this.#open) end();
  }

  #write(response: ServerResponse, text: string): void {
    if (response.writableEnded || response.destroyed) return;
    const [each, together] = [maxUnreadBytes, memoryBudgets().backlogBytes];
    if (response.writableLength > Math.min(each, together / this.#open.size)) response.destroy();
    else response.write(text);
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

/** A client that does not read would otherwise keep its connection, and delay a graceful stop. */
function endWithoutWaiting(response: ServerResponse): void {
  if (response.writableLength > 0) response.destroy();
  else response.end();
}
