import { createServer, IncomingMessage, type Server, ServerResponse } from "node:http";
import { createServer as createSecureServer } from "node:https";
import type { Socket } from "node:net";
import type { Express, Request } from "express";
import { FairSharePool } from "../../base/flow/fair-share-pool.ts";
import { type Protocol, RequestPipeline } from "../admission/request-pipeline.ts";
import type { ApiResponse, ResponseLocals } from "../exchange.ts";
import type { AuditLog } from "../observability/audit-log.ts";
import type { HttpMetrics } from "../observability/http-metrics.ts";
import { requestIdFor } from "../observability/request-id.ts";
import type { AdmissionControl, ApiConfig, ApiLimits, ApiOptions, ServerCertificate } from "../options.ts";
import { handleParserErrors } from "./parser-errors.ts";
import { trackRawSockets } from "./tls-sockets.ts";

export interface ServerOptions extends Pick<ApiOptions, "clock" | "logger"> {
  /** What requests and answers get their methods from; the HTTP API finds its routes with it, too. */
  readonly app: Express;
  readonly protocol: Protocol;
  readonly admission: AdmissionControl;
  readonly config: Pick<ApiConfig, "trustedProxies">;
  readonly limits: Pick<ApiLimits, "headersTimeoutMs" | "connections">;
  /** Left out while the node starts. */
  readonly httpMetrics?: HttpMetrics | undefined;
  /** Left out: nothing is noted. */
  readonly audit?: AuditLog | undefined;
  /** Left out: the port speaks HTTP without TLS. */
  readonly certificate?: ServerCertificate | undefined;
}

/** The HTTP server of a port, for either protocol; it does not listen yet. */
export function createApiServer(options: ServerOptions): Server {
  const { app, config, limits, admission, certificate } = options;
  const { headersTimeoutMs, connections } = limits;
  app.disable("x-powered-by").disable("etag").set("query parser", false);
  app.set("trust proxy", [...(config.trustedProxies ?? [])]);
  const settings = {
    ...messageClassesFor(app),
    maxHeaderSize: 16 * 1024,
    // Buffers so much of each body before it is read, and one piece of up to 64 KiB more.
    highWaterMark: 16 * 1024,
    headersTimeout: headersTimeoutMs,
    connectionsCheckingInterval: Math.min(1000, headersTimeoutMs),
    // Uploads may last; the body has an idle timer of its own.
    requestTimeout: 0,
    keepAliveTimeout: 65_000,
    // Requests without a body need no stream, which is a good part of their cost.
    optimizeEmptyRequests: true,
    // Checked by `RequestPipeline` instead, so that each protocol answers in its own words.
    requireHostHeader: false,
  };
  const server = certificate === undefined ? createServer(settings) : certificate.attach(createSecureServer(settings));
  if (certificate !== undefined) trackRawSockets(server, options.protocol.formatRawError);
  limitConnections(server, new FairSharePool(connections));
  handleParserErrors(server, options.protocol.formatRawError);
  const pipeline = new RequestPipeline(options);
  const admit = (request: IncomingMessage, response: ServerResponse): void => {
    closeIfAbandoned(response);
    pipeline.admit(request as Request, response as ApiResponse);
  };
  server.on("request", admit).on("checkContinue", admit);
  server.on("checkExpectation", (request, response) => {
    closeIfAbandoned(response);
    pipeline.refuseExpectation(request as Request, response as ApiResponse);
  });
  for (const throttle of [admission.requestStarts, admission.transfers, admission.authenticated])
    throttle.watch(server);
  return server;
}

/** Ends a request that was given up while it waited behind another, or the client would wait for ever. */
function closeIfAbandoned(response: ServerResponse): void {
  response.on("close", () => {
    if (!response.writableEnded && response.socket === null) response.once("socket", (socket) => socket.destroy());
  });
}

/** Closes surplus connections at once, without an answer. */
function limitConnections(server: Server, slots: FairSharePool): void {
  server.prependListener("connection", (socket: Socket) => {
    const { remoteAddress = "" } = socket;
    if (!slots.tryAcquire(remoteAddress)) return void socket.destroy();
    socket.once("close", () => slots.release(remoteAddress));
  });
}

/**
 * Requests and responses that have Express's prototypes from the start. Otherwise Express changes the prototypes of
 * each, which undoes V8's optimisations, and is a good part of Express's cost.
 */
function messageClassesFor(app: Express) {
  class ExpressRequest extends IncomingMessage {}
  class ExpressResponse extends ServerResponse {
    readonly locals: ResponseLocals = { requestId: requestIdFor(this.req), route: "none", access: undefined };
  }
  // Has CONNECT refused in its turn like any other request. Otherwise `node:http` hands over the bare socket, on which
  // earlier requests may still wait for their answers, and never reports their end.
  Object.defineProperty(ExpressRequest.prototype, "upgrade", { get: () => false, set: () => {} });
  Object.setPrototypeOf(ExpressRequest.prototype, app.request);
  Object.setPrototypeOf(ExpressResponse.prototype, app.response);
  Object.assign(app, { request: ExpressRequest.prototype, response: ExpressResponse.prototype });
  return { IncomingMessage: ExpressRequest, ServerResponse: ExpressResponse };
}
