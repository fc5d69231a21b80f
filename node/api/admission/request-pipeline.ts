import type { ServerResponse } from "node:http";
import type { Request } from "express";
import { DepositoError } from "../../base/errors.ts";
import type { FairSharePool } from "../../base/flow/fair-share-pool.ts";
import type { ApiResponse, Exchange } from "../exchange.ts";
import type { AuditLog } from "../observability/audit-log.ts";
import type { HttpMetrics } from "../observability/http-metrics.ts";
import { RequestAudit } from "../observability/request-audit.ts";
import type { AdmissionControl, ApiOptions } from "../options.ts";
import { requestTarget } from "../request-target.ts";
import type { FormatRawError } from "../server/parser-errors.ts";
import { clientAddressOf } from "./attempt-limit.ts";

/** What a protocol does in its own way and says in its own words. */
export interface Protocol {
  /** Describes a request that could not be parsed. */
  readonly formatRawError: FormatRawError;
  /** Whether an `Expect` other than `100-continue` is refused; otherwise it has no effect (RFC 9110 §10.1.1). */
  readonly refusesExpectations: boolean;
  /** Sets the header fields that tell browsers what pages of other origins may send and read. */
  setCorsHeaders(request: Request, response: ApiResponse): void;
  /** What only this protocol refuses by the header fields. */
  checkHeaders(request: Request): Error | undefined;
  /** Supervisors use health checks to decide on a restart, so they need no place and never wait for other requests. */
  isHealthCheck(exchange: Exchange): boolean;
  /** Resolves if the request may enter although its address has its share of the places. @throws why it may not */
  admitOverLimit(exchange: Exchange): Promise<void>;
  /** Finds out who asks (`ClientAccess` then lets clients in), does what is asked, and answers. */
  serve(exchange: Exchange): void;
  /** Answers an error. */
  refuse(error: unknown, exchange: Exchange): void;
}

export interface RequestPipelineOptions extends Pick<ApiOptions, "clock" | "logger"> {
  readonly protocol: Protocol;
  readonly admission: AdmissionControl;
  /** Left out while the node starts. */
  readonly httpMetrics?: HttpMetrics | undefined;
  readonly audit?: AuditLog | undefined;
}

/**
 * The way of every request, whatever protocol it speaks:
 *
 *   well-formed? ──► a place of its address ──► its turn ──► Protocol.serve ──► a place of its client ──► answered
 *        │                   │ none left                          │                      │
 *        └───────────────────┴───────► Protocol.refuse ◄──────────┴──────────────────────┘
 */
export class RequestPipeline {
  readonly #options: RequestPipelineOptions;
  readonly #onWriteError: (error: Error) => void;

  constructor(options: RequestPipelineOptions) {
    this.#options = options;
    this.#onWriteError = (error) => options.logger.debug({ err: error }, "a reply could not be written");
  }

  admit(request: Request, response: ApiResponse): void {
    const { protocol, admission } = this.#options;
    const exchange = this.#createExchange(request, response);
    const refusal = checkCommonHeaders(request) ?? protocol.checkHeaders(request);
    if (refusal !== undefined) return protocol.refuse(refusal, exchange);
    if (protocol.isHealthCheck(exchange)) return afterEarlierRequests(response, () => protocol.serve(exchange));
    const dispatch = () =>
      afterEarlierRequests(response, () => admission.requestStarts.run(() => protocol.serve(exchange)));
    if (acquireSlot(admission.addresses, clientAddressOf(request), response)) return dispatch();
    protocol.admitOverLimit(exchange).then(dispatch, (error: unknown) => protocol.refuse(error, exchange));
  }

  refuseExpectation(request: Request, response: ApiResponse): void {
    const { protocol } = this.#options;
    if (!protocol.refusesExpectations) return this.admit(request, response);
    const refusal = new DepositoError("expectation-failed", "only Expect: 100-continue can be met");
    protocol.refuse(refusal, this.#createExchange(request, response));
  }

  #createExchange(request: Request, response: ApiResponse): Exchange {
    const { clock, httpMetrics, audit, protocol, admission } = this.#options;
    const exchange = { request, response, target: requestTarget(request.url), clock, throttle: admission.transfers };
    const startMs = clock.monotonicMs();
    // A write to a closed connection fails here; the writer sees that by the response's state.
    response.on("error", this.#onWriteError);
    response.on("close", () => {
      const status = response.headersSent ? response.statusCode : 0;
      httpMetrics?.recordResponse(
        response.locals.route,
        request.method,
        status,
        (clock.monotonicMs() - startMs) / 1000,
      );
    });
    if (audit !== undefined) {
      const requestAudit = new RequestAudit(audit, exchange);
      response.locals.audit = requestAudit;
      response.on("close", () => requestAudit.end());
    }
    protocol.setCorsHeaders(request, response);
    return exchange;
  }
}

/** Begins a request after the earlier ones on its connection, whose changes come first (RFC 9112 §9.3.2). */
function afterEarlierRequests(response: ServerResponse, start: () => void): void {
  // The event comes before `node:http` has finished handing over the socket.
  if (response.socket === null) response.once("socket", () => queueMicrotask(start));
  else start();
}

/** Takes a place until the response has closed. False: its owner has its share. */
export function acquireSlot(slots: FairSharePool, owner: string, response: ApiResponse): boolean {
  if (!slots.tryAcquire(owner)) return false;
  response.once("close", () => slots.release(owner));
  return true;
}

/** What no protocol takes. */
function checkCommonHeaders({ method, headers, rawHeaders, httpVersion }: Request): DepositoError | undefined {
  if (httpVersion === "1.1" && headers.host === undefined)
    return new DepositoError("invalid-request", "HTTP/1.1 requests need a Host field");
  // `node:http` keeps the first of two; a proxy may have used the other (RFC 9112 §3.2).
  if (hasDuplicateHeader(rawHeaders, "host"))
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
export function hasDuplicateHeader(rawHeaders: readonly string[], name: string): boolean {
  let seen = 0;
  for (let index = 0; index < rawHeaders.length; index += 2) {
    const candidate = rawHeaders[index];
    if (candidate?.length === name.length && candidate.toLowerCase() === name) seen++;
  }
  return seen > 1;
}
