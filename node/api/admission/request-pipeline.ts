/**
 * The first stage of every HTTP API and S3 request. It validates the headers, sets up metrics and auditing, applies the
 * per-address limit and the throttle, and then hands the request to its `Protocol`.
 */

import type { ServerResponse } from "node:http";
import type { Request } from "express";
import { DepositoError } from "../../base/errors.ts";
import type { ApiResponse, Exchange } from "../exchange.ts";
import type { AuditLog } from "../observability/audit-log.ts";
import type { RefusalLog } from "../observability/refusal-log.ts";
import { RequestAudit } from "../observability/request-audit.ts";
import {
  type RequestDescriber,
  RequestRecorder,
  type RequestRecorderOptions,
} from "../observability/request-recorder.ts";
import type { AdmissionControl, ApiOptions } from "../options.ts";
import { requestTarget } from "../request-target.ts";
import type { FormatRawError, RefuseUnparsed } from "../server/parser-errors.ts";
import { clientAddressOf } from "./attempt-limit.ts";

/** The protocol-specific steps of the pipeline. The HTTP API and S3 each implement them. */
export interface Protocol extends RequestDescriber {
  /** Formats the error response for a request that could not be parsed. */
  readonly formatRawError: FormatRawError;
  /** Whether an `Expect` other than `100-continue` is refused; otherwise it has no effect (RFC 9110 §10.1.1). */
  readonly refusesExpectations: boolean;
  setCorsHeaders(request: Request, response: ApiResponse): void;
  /** Runs the protocol's own header checks. Returns the error if the request must be refused. */
  checkHeaders(request: Request): Error | undefined;
  /**
   * Health checks take no slot and never wait for other requests, because supervisors use them to decide on restarts.
   */
  isHealthCheck(exchange: Exchange): boolean;
  /**
   * Called before a request waits for an arrival slot. Returns undefined to let it wait. Otherwise the promise resolves
   * to admit the request without a slot, or rejects to refuse it.
   */
  skipQueue?(exchange: Exchange): Promise<unknown> | undefined;
  /** Authenticates the request, admits a client through `ClientAccess`, runs the operation and responds. */
  serve(exchange: Exchange): void;
  /** Sends an error response. */
  refuse(error: unknown, exchange: Exchange): void;
}

export interface RequestPipelineOptions extends RequestRecorderOptions, Pick<ApiOptions, "logger"> {
  readonly protocol: Protocol;
  readonly admission: AdmissionControl;
  readonly audit?: AuditLog | undefined;
}

/**
 * The path of every request, in either protocol:
 *
 *   header checks ──► arrival slot ──► throttle ──► Protocol.serve ──► client slot ──► response
 *        │                 │ cannot wait                  │                 │
 *        └─────────────────┴─────► Protocol.refuse ◄──────┴─────────────────┘
 */
export class RequestPipeline {
  readonly #options: RequestPipelineOptions;
  readonly #recorder: RequestRecorder;
  readonly #onWriteError: (error: Error) => void;

  constructor(options: RequestPipelineOptions, refusals: RefusalLog) {
    this.#recorder = new RequestRecorder(options, refusals);
    this.#options = options;
    this.#onWriteError = (error) => options.logger.debug({ err: error }, "a response could not be written");
  }

  admit(request: Request, response: ApiResponse): void {
    const { protocol, admission } = this.#options;
    const exchange = this.#createExchange(request, response);
    const refusal = checkCommonHeaders(request) ?? protocol.checkHeaders(request);
    if (refusal !== undefined) return protocol.refuse(refusal, exchange);
    if (protocol.isHealthCheck(exchange)) return afterEarlierRequests(response, () => protocol.serve(exchange));
    const dispatch = () =>
      afterEarlierRequests(response, () => admission.requestStarts.run(() => protocol.serve(exchange)));
    const address = clientAddressOf(request);
    if (admission.arrivals.tryAcquire(address, response)) return dispatch();
    const turn = protocol.skipQueue?.(exchange) ?? admission.arrivals.acquire(address, response);
    turn.then(dispatch, (error: unknown) => protocol.refuse(error, exchange));
  }

  refuseExpectation(request: Request, response: ApiResponse): void {
    const { protocol } = this.#options;
    if (!protocol.refusesExpectations) return this.admit(request, response);
    const refusal = new DepositoError("expectation-failed", "only Expect: 100-continue is supported");
    protocol.refuse(refusal, this.#createExchange(request, response));
  }

  readonly refuseUnparsed: RefuseUnparsed = (errorCode, reason, requestId, { bytesRead, remoteAddress = "" }) => {
    const refusal = this.#options.protocol.formatRawError(errorCode, reason, requestId);
    // A browser opens connections in advance. One that times out unused is no failed request.
    if (bytesRead > 0)
      this.#recorder.endUnparsed({ requestId, address: remoteAddress, status: refusal.status, errorCode, reason });
    return refusal;
  };

  #createExchange(request: Request, response: ApiResponse): Exchange {
    const { clock, audit, protocol, admission } = this.#options;
    const exchange = { request, response, target: requestTarget(request.url), clock, throttle: admission.transfers };
    // A closed socket no longer knows its address.
    const address = clientAddressOf(request);
    const { socket } = request;
    const startMs = clock.monotonicMs();
    // A write to a closed connection emits an error here. The writer detects the failure from the response's state.
    response.on("error", this.#onWriteError);
    response.on("close", () => this.#recorder.end(exchange, socket, address, startMs));
    if (audit !== undefined) {
      const requestAudit = new RequestAudit(audit, exchange);
      response.locals.audit = requestAudit;
      response.on("close", () => requestAudit.end());
    }
    protocol.setCorsHeaders(request, response);
    return exchange;
  }
}

/**
 * Starts a pipelined request only after the earlier requests on its connection, so changes apply in order (RFC 9112
 * §9.3.2).
 */
function afterEarlierRequests(response: ServerResponse, start: () => void): void {
  // The event fires before `node:http` has finished handing over the socket.
  if (response.socket === null) response.once("socket", () => queueMicrotask(start));
  else start();
}

/** The header checks that apply to both protocols. */
function checkCommonHeaders({ method, headers, rawHeaders, httpVersion }: Request): DepositoError | undefined {
  if (httpVersion === "1.1" && headers.host === undefined)
    return new DepositoError("invalid-request", "HTTP/1.1 requests need a Host field");
  // `node:http` keeps the first of two; a proxy may have used the other (RFC 9112 §3.2).
  if (hasDuplicateHeader(rawHeaders, "host"))
    return new DepositoError("invalid-request", "the Host field was sent more than once");
  const transfer = headers["transfer-encoding"];
  // The parser decodes chunks only; bytes in another coding would be stored as they are.
  if (transfer !== undefined && transfer.toLowerCase() !== "chunked")
    return new DepositoError("invalid-request", "Transfer-Encoding must be chunked");
  // `curl -C -` sends only the tail of a file this way, and the tail must not replace the whole file (RFC 9110 §14.5).
  if (headers["content-range"] !== undefined && method !== "GET" && method !== "HEAD")
    return new DepositoError(
      "invalid-header",
      "Content-Range: partial writes are not supported; send the whole file, or upload it in parts",
    );
  // A registered service worker would intercept every request below its URL, including those for other clients' files.
  if (headers["service-worker"] !== undefined)
    return new DepositoError(
      "forbidden",
      "files cannot be used as service workers: serve the worker from another origin",
    );
  return undefined;
}

/** `rawHeaders` holds alternating names and values. */
export function hasDuplicateHeader(rawHeaders: readonly string[], name: string): boolean {
  let seen = 0;
  for (let index = 0; index < rawHeaders.length; index += 2) {
    const candidate = rawHeaders[index];
    if (candidate?.length === name.length && candidate.toLowerCase() === name) seen++;
  }
  return seen > 1;
}
