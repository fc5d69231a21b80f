import type { IncomingMessage, OutgoingHttpHeader, OutgoingHttpHeaders, ServerResponse } from "node:http";
import { constants } from "node:zlib";
import compression from "compression";
import type { Clock } from "../base/clock.ts";
import type { ApiResponse, Exchange } from "./exchange.ts";

/** The content of a reply. */
export interface Payload {
  readonly status: number;
  readonly headers: OutgoingHttpHeaders;
  readonly body: string | Uint8Array | undefined;
}

/** Names and values in turn: as a list they cost `node:http` half of what they do as an object. */
export type HeaderList = readonly OutgoingHttpHeader[];

/** Writes the head of every reply, with what all have. Fields that are set before would each cost `node:http` several steps. */
export function startResponse(response: ApiResponse, status: number, headers: OutgoingHttpHeaders | HeaderList): void {
  const { requestId, vary } = response.locals;
  if (isList(headers))
    response.writeHead(status, [...headers, ...(vary === undefined ? [] : ["Vary", vary]), "X-Request-Id", requestId]);
  else response.writeHead(status, { ...headers, ...(vary !== undefined && { Vary: vary }), "X-Request-Id": requestId });
}

/** Tells caches that the reply depends on this field of the request. The only way to `Vary`: `startResponse` replaces one that was set. */
export function varyBy({ locals }: ApiResponse, field: string): void {
  if (locals.vary === undefined) locals.vary = field;
  else if (!locals.vary.split(", ").includes(field)) locals.vary += `, ${field}`;
}

function isList(headers: OutgoingHttpHeaders | HeaderList): headers is HeaderList {
  return Array.isArray(headers);
}

export const jsonHeaders = { "Cache-Control": "no-store", "Content-Type": "application/json; charset=utf-8" } as const;

/** Answers with JSON, with `no-store` unless `headers` have another value. */
export function sendJson(exchange: Exchange, status: number, value: unknown, headers: OutgoingHttpHeaders = {}): void {
  send(exchange, {
    status,
    headers: { ...jsonHeaders, ...headers },
    body: JSON.stringify(value),
  });
}

/** The fastest settings also make a list of 1,000 records seven times smaller, in half the processor time. */
const compress = compression({
  threshold: 8 * 1024,
  level: constants.Z_BEST_SPEED,
  brotli: { params: { [constants.BROTLI_PARAM_QUALITY]: 1 } },
});

/** Like `send`, for pages and documents that can grow long: compressed for clients that accept it. */
export function sendCompressed(exchange: Exchange, payload: Payload): void {
  compress(exchange.request, exchange.response, () => send(exchange, payload));
}

/** Like `sendJson`, for documents that can grow long: compressed for clients that accept it. Never for secrets (BREACH). */
export function sendCompressedJson(exchange: Exchange, value: unknown, headers: OutgoingHttpHeaders = {}): void {
  compress(exchange.request, exchange.response, () => sendJson(exchange, 200, value, headers));
}

/** Answers without a body. */
export function sendEmpty(exchange: Exchange, status: number, headers: OutgoingHttpHeaders = {}): void {
  send(exchange, { status, headers, body: undefined });
}

/** How long an unread request body is still read after the answer, so that the client can receive that. */
const maxDrainMs = 2000;
/** A client that reads nothing of its reply for so long is disconnected. */
const responseIdleMs = 60_000;

/** Where a reply goes. */
type ResponseTarget = { readonly request: IncomingMessage; readonly response: ApiResponse; readonly clock: Clock };

/**
 * Sends a complete reply. When the request's body has not arrived in full, the connection ends afterwards: the reply is
 * written at once, and the body is read and dropped for a while before the socket closes, because closing on unread
 * bytes resets the connection and the client may lose the answer (RFC 9112 §9.6).
 */
export function send(target: ResponseTarget, payload: Payload): void {
  if (!hasPendingBody(target.request)) return endWith(target, payload);
  // A body in the same packet as its header fields is parsed after this turn, and then the connection can be kept.
  setImmediate(() => {
    if (hasPendingBody(target.request)) endAfterDrain(target, payload);
    else endWith(target, payload);
  });
}

function endWith({ response }: ResponseTarget, { status, headers, body }: Payload): void {
  startResponse(response, status, { ...defaultHeaders(status), ...headers, ...lengthOf(body) });
  response.end(body);
  // A compressed body ends later.
  if (!response.writableEnded || response.writableLength > 0)
    response.prependOnceListener("finish", disconnectIdle(response, responseIdleMs));
}

/**
 * Disconnects a client that takes nothing of what was written for `idleMs`; the result ends that. It must be called before
 * `node:http` handles `finish`, which sets the time limit for the next request. Only the socket's own timer sees that a
 * part of a long write has left.
 */
export function disconnectIdle({ socket }: ServerResponse, idleMs: number): () => void {
  socket?.setTimeout(idleMs);
  return () => void socket?.setTimeout(0);
}

function endAfterDrain(target: ResponseTarget, { status, headers, body }: Payload): void {
  const { response } = target;
  startResponse(response, status, { ...defaultHeaders(status), ...headers, ...lengthOf(body), Connection: "close" });
  if (body === undefined) response.flushHeaders();
  else response.write(body);
  drain(target, () => response.end());
}

/** Ends a reply that has begun, with its last bytes; the same goes for a body that has not arrived in full. */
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
  request.on("end", end).on("close", end).resume();
}

function lengthOf(body: Payload["body"]): OutgoingHttpHeaders {
  return body === undefined ? {} : { "Content-Length": Buffer.byteLength(body) };
}

function hasPendingBody(request: IncomingMessage): boolean {
  if (request.complete || request.destroyed) return false;
  return request.headers["transfer-encoding"] !== undefined || Number(request.headers["content-length"] ?? 0) > 0;
}

/** A 304 has no such fields, because a cache would replace those of the stored answer by them (RFC 9111 §3.2). */
function defaultHeaders(status: number): OutgoingHttpHeaders {
  return status === 304 ? {} : securityHeaders;
}

/** For replies to programs: nothing in them may run or be framed. */
export const securityHeaders: OutgoingHttpHeaders = {
  "Content-Security-Policy": "default-src 'none'; frame-ancestors 'none'",
  "Cross-Origin-Resource-Policy": "same-origin",
  "Referrer-Policy": "no-referrer",
  "X-Content-Type-Options": "nosniff",
};
