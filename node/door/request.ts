import type { ServerResponse } from "node:http";
import type { Request } from "express";
import { DepositoError } from "../base/errors.ts";
import type { SharedPlaces } from "../base/shared-places.ts";
import { addressOf } from "./attempt-limit.ts";
import type { AuditLog } from "./audit-log.ts";
import { RequestAudit } from "./audited.ts";
import type { ApiOptions, DoorShares } from "./context.ts";
import type { Exchange, Reply } from "./exchange.ts";
import type { HttpMetrics } from "./http-metrics.ts";
import type { DescribeRefusal } from "./parser-errors.ts";
import { requestTarget } from "./target.ts";

/** What a protocol does in its own way and says in its own words. */
export interface Protocol {
  /** Describes a request that could not be parsed. */
  readonly describeRefusal: DescribeRefusal;
  /** Whether an `Expect` other than `100-continue` is refused; otherwise it has no effect (RFC 9110 §10.1.1). */
  readonly refusesExpectations: boolean;
  /** Sets the header fields that tell browsers what pages of other origins may send and read. */
  describeToPages(request: Request, response: Reply): void;
  /** What only this protocol refuses by the header fields. */
  refusalOf(request: Request): Error | undefined;
  /** Supervisors use health checks to decide on a restart, so they need no place and never wait for other requests. */
  isHealthCheck(exchange: Exchange): boolean;
  /** Resolves if the request may enter although its address has its share of the places. @throws why it may not */
  exceedShare(exchange: Exchange): Promise<void>;
  /** Finds out who asks (`ClientAccess` then lets clients in), does what is asked, and answers. */
  serve(exchange: Exchange): void;
  /** Answers an error. */
  refuse(error: unknown, exchange: Exchange): void;
}

export interface RequestsOptions extends Pick<ApiOptions, "clock" | "logger"> {
  readonly protocol: Protocol;
  readonly shares: DoorShares;
  /** Left out while the node starts. */
  readonly requests?: HttpMetrics | undefined;
  readonly audit?: AuditLog | undefined;
}

/**
 * The way of every request, whatever protocol it speaks:
 *
 *   well-formed? ──► a place of its address ──► its turn ──► Protocol.serve ──► a place of its client ──► answered
 *        │                   │ none left                          │                      │
 *        └───────────────────┴───────► Protocol.refuse ◄──────────┴──────────────────────┘
 */
export class Requests {
  readonly #options: RequestsOptions;
  readonly #unwritten: (error: Error) => void;

  constructor(options: RequestsOptions) {
    this.#options = options;
    this.#unwritten = (error) => options.logger.debug({ err: error }, "a reply could not be written");
  }

  admit(request: Request, response: Reply): void {
    const { protocol, shares } = this.#options;
    const exchange = this.#begin(request, response);
    const refusal = refusalOfAny(request) ?? protocol.refusalOf(request);
    if (refusal !== undefined) return protocol.refuse(refusal, exchange);
    if (protocol.isHealthCheck(exchange)) return inTurn(response, () => protocol.serve(exchange));
    const enter = () => inTurn(response, () => shares.beginnings.run(() => protocol.serve(exchange)));
    if (takePlace(shares.addresses, addressOf(request), response)) return enter();
    protocol.exceedShare(exchange).then(enter, (error: unknown) => protocol.refuse(error, exchange));
  }

  refuseExpectation(request: Request, response: Reply): void {
    const { protocol } = this.#options;
    if (!protocol.refusesExpectations) return this.admit(request, response);
    const refusal = new DepositoError("expectation-failed", "only Expect: 100-continue can be met");
    protocol.refuse(refusal, this.#begin(request, response));
  }

  #begin(request: Request, response: Reply): Exchange {
    const { clock, requests, audit, protocol, shares } = this.#options;
    const exchange = { request, response, target: requestTarget(request.url), clock, pace: shares.transfers };
    const beganMs = clock.monotonicMs();
    // A write to a closed connection fails here; the writer sees that by the response's state.
    response.on("error", this.#unwritten);
    response.on("close", () => {
      const status = response.headersSent ? response.statusCode : 0;
      requests?.answered(response.locals.route, request.method, status, (clock.monotonicMs() - beganMs) / 1000);
    });
    if (audit !== undefined) {
      const lines = new RequestAudit(audit, exchange);
      response.locals.audit = lines;
      response.on("close", () => lines.end());
    }
    protocol.describeToPages(request, response);
    return exchange;
  }
}

/** Begins a request after the earlier ones on its connection, whose changes come first (RFC 9112 §9.3.2). */
function inTurn(response: ServerResponse, begin: () => void): void {
  // The event comes before `node:http` has finished handing over the socket.
  if (response.socket === null) response.once("socket", () => queueMicrotask(begin));
  else begin();
}

/** Takes a place until the response has closed. False: its owner has its share. */
export function takePlace(places: SharedPlaces, owner: string, response: Reply): boolean {
  if (!places.take(owner)) return false;
  response.once("close", () => places.leave(owner));
  return true;
}

/** What no protocol takes. */
function refusalOfAny({ method, headers, rawHeaders, httpVersion }: Request): DepositoError | undefined {
  if (httpVersion === "1.1" && headers.host === undefined)
    return new DepositoError("invalid-request", "HTTP/1.1 requests need a Host field");
  // `node:http` keeps the first of two; a proxy may have used the other (RFC 9112 §3.2).
  if (isRepeated(rawHeaders, "host"))
    return new DepositoError("invalid-request", "the Host field was sent more than once");
  const transfer = headers["transfer-encoding"];
  // The parser decodes chunks only; bytes in another coding would be stored as they are.
  if (transfer !== undefined && transfer.toLowerCase() !== "chunked")
    return new DepositoError("invalid-request", "Transfer-Encoding may be chunked and nothing else");
  // `curl -C -` sends the tail of a file so, which must not take the place of the whole (RFC 9110 §14.5).
  if (headers["content-range"] !== undefined && method !== "GET" && method !== "HEAD")
    return new DepositoError("invalid-header", "Content-Range: a file is sent as a whole, or as an upload in parts");
  // Once registered, it would answer for everything below its address, other clients' files too.
  if (headers["service-worker"] !== undefined)
    return new DepositoError("forbidden", "no file is served as a service worker: register one at another origin");
  return undefined;
}

/** `rawHeaders` are names and values in turn. */
export function isRepeated(rawHeaders: readonly string[], name: string): boolean {
  let seen = 0;
  for (let at = 0; at < rawHeaders.length; at += 2) {
    const candidate = rawHeaders[at];
    if (candidate?.length === name.length && candidate.toLowerCase() === name) seen++;
  }
  return seen > 1;
}
