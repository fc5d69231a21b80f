/**
 * Helpers that send HTTP responses for both the HTTP API and S3. They add the common headers, compress large documents,
 * disconnect stalled clients and drain unread request bodies.
 */

import type { IncomingMessage, OutgoingHttpHeader, OutgoingHttpHeaders, ServerResponse } from "node:http";
import { constants } from "node:zlib";
import compression from "compression";
import type { Clock } from "../base/clock.ts";
import { freeBuffer } from "../base/transient-buffers.ts";
import type { ApiResponse, Exchange } from "./exchange.ts";
import { guestHeaders } from "./guest-answers.ts";
import { withPrivateCaching } from "./headers/link-caching.ts";

export interface Payload {
  readonly status: number;
  readonly headers: OutgoingHttpHeaders;
  readonly body: string | Uint8Array | undefined;
}

/** Alternating header names and values. `node:http` processes such a list twice as fast as an object. */
export type HeaderList = readonly OutgoingHttpHeader[];

/**
 * Writes the status line and headers of any response, adding the common headers. They are added here because each
 * header set in advance costs `node:http` extra work.
 */
export function startResponse(response: ApiResponse, status: number, given: OutgoingHttpHeaders | HeaderList): void {
  const { requestId, vary, isGuest, isShareLink } = response.locals;
  let headers = given;
  if (isGuest || isShareLink) headers = withPrivateCaching(isList(given) ? given : Object.entries(given).flat());
  if (isGuest && isList(headers)) headers = guestHeaders(headers);
  if (isList(headers))
    response.writeHead(status, headers.concat(vary === undefined ? [] : ["Vary", vary], "X-Request-Id", requestId));
  else response.writeHead(status, { ...headers, ...(vary !== undefined && { Vary: vary }), "X-Request-Id": requestId });
}

/**
 * Adds a request header to `Vary`. Always use this function: `startResponse` overwrites a `Vary` that was set directly.
 */
export function varyBy({ locals }: ApiResponse, field: string): void {
  if (locals.vary === undefined) locals.vary = field;
  else if (!locals.vary.split(", ").includes(field)) locals.vary += `, ${field}`;
}

function isList(headers: OutgoingHttpHeaders | HeaderList): headers is HeaderList {
  return Array.isArray(headers);
}

export const jsonHeaders = { "Cache-Control": "no-store", "Content-Type": "application/json; charset=utf-8" } as const;

/** Sends JSON with `Cache-Control: no-store`, unless `headers` overrides it. */
export function sendJson(exchange: Exchange, status: number, value: unknown, headers: OutgoingHttpHeaders = {}): void {
  send(exchange, {
    status,
    headers: { ...jsonHeaders, ...headers },
    body: JSON.stringify(value),
  });
}

/** Even the fastest settings shrink a list of 1,000 records sevenfold, and they take half the CPU time. */
const compress = compression({
  threshold: 8 * 1024,
  level: constants.Z_BEST_SPEED,
  brotli: { params: { [constants.BROTLI_PARAM_QUALITY]: 1 } },
});

/** Like `send`, but compresses the body if the client accepts that. For pages and documents that can be large. */
export function sendCompressed(exchange: Exchange, payload: Payload): void {
  compress(exchange.request, exchange.response, () => send(exchange, payload));
}

/** Like `sendJson`, but compresses the body if the client accepts that. Never use it for secrets (BREACH attack). */
export function sendCompressedJson(exchange: Exchange, value: unknown, headers: OutgoingHttpHeaders = {}): void {
  compress(exchange.request, exchange.response, () => sendJson(exchange, 200, value, headers));
}

/** Sends a response without a body. */
export function sendEmpty(exchange: Exchange, status: number, headers: OutgoingHttpHeaders = {}): void {
  send(exchange, { status, headers, body: undefined });
}

/** How long an unread request body is drained after the response, so that the client can receive the response. */
const maxDrainMs = 2000;
/** A client that reads nothing of its response for this long is disconnected. */
export const responseIdleMs = 60_000;

type ResponseTarget = { readonly request: IncomingMessage; readonly response: ApiResponse; readonly clock: Clock };

/**
 * Sends a complete response. If the request body has not fully arrived, the response is written at once, the body is
 * drained for a while, and then the connection is closed. Closing a socket with unread bytes would reset the
 * connection, and the client could lose the response (RFC 9112 §9.6).
 */
export function send(target: ResponseTarget, payload: Payload): void {
  if (!hasPendingBody(target.request)) return endWith(target, payload);
  // A body in the same packet as the headers is parsed after this tick. In that case the connection can be kept alive.
  setImmediate(() => {
    if (hasPendingBody(target.request)) endAfterDrain(target, payload);
    else endWith(target, payload);
  });
}

function endWith({ response }: ResponseTarget, { status, headers, body }: Payload): void {
  startResponse(response, status, { ...defaultHeaders(response, status), ...headers, ...lengthOf(body) });
  response.end(body);
  // A compressed body finishes asynchronously.
  if (!response.writableEnded || response.writableLength > 0)
    response.prependOnceListener("finish", disconnectIdle(response, responseIdleMs));
}

/**
 * Disconnects a client that reads none of the written data for `idleMs`. Uses the socket's own timer, because only that
 * timer notices partial progress of a long write.
 *
 * Returns a function that cancels the timeout. Call that function before `node:http` handles `finish`, where it sets
 * the timeout for the next request.
 */
export function disconnectIdle({ socket }: ServerResponse, idleMs: number): () => void {
  socket?.setTimeout(idleMs);
  return () => void socket?.setTimeout(0);
}

function endAfterDrain(target: ResponseTarget, { status, headers, body }: Payload): void {
  const { response } = target;
  startResponse(response, status, {
    ...defaultHeaders(response, status),
    ...headers,
    ...lengthOf(body),
    Connection: "close",
  });
  if (body === undefined) response.flushHeaders();
  else response.write(body);
  drain(target, () => response.end());
}

/**
 * Finishes a response whose headers were already sent. Like `send`, it drains a request body that has not fully
 * arrived.
 */
export function endStartedResponse(target: ResponseTarget, last: Uint8Array): void {
  const { request, response } = target;
  if (!hasPendingBody(request)) return void response.end(last);
  response.write(last);
  drain(target, () => response.end(() => request.destroy()));
}

function drain({ request, clock }: ResponseTarget, onDrained: () => void): void {
  const end = (): void => {
    cancel();
    request.off("end", end).off("close", end);
    onDrained();
  };
  const cancel = clock.after(maxDrainMs, end);
  // In an overload, refused bodies arrive faster than the garbage collector frees them.
  const discard = (chunk: Uint8Array): void => {
    if (request.listenerCount("data") === 1) freeBuffer(chunk);
  };
  request.prependListener("data", discard).on("end", end).on("close", end).resume();
}

function lengthOf(body: Payload["body"]): OutgoingHttpHeaders {
  return body === undefined ? {} : { "Content-Length": Buffer.byteLength(body) };
}

function hasPendingBody(request: IncomingMessage): boolean {
  if (request.complete || request.destroyed) return false;
  return request.headers["transfer-encoding"] !== undefined || Number(request.headers["content-length"] ?? 0) > 0;
}

/**
 * A 304 gets no security headers, because a cache would overwrite those of its stored response with them (RFC 9111
 * §3.2).
 */
function defaultHeaders({ locals }: ApiResponse, status: number): OutgoingHttpHeaders {
  if (status === 304) return {};
  return locals.isForOtherOrigins
    ? { ...securityHeaders, "Cross-Origin-Resource-Policy": "cross-origin" }
    : securityHeaders;
}

/** Headers for responses meant for programs: a browser must neither execute nor frame their content. */
export const securityHeaders: OutgoingHttpHeaders = {
  "Content-Security-Policy": "default-src 'none'; frame-ancestors 'none'",
  "Cross-Origin-Resource-Policy": "same-origin",
  "Referrer-Policy": "no-referrer",
  "X-Content-Type-Options": "nosniff",
};
