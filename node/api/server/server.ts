/**
 * Creates the `node:http` or `node:https` server for a client-facing port, for either the HTTP API or S3. It sets
 * timeouts and connection limits, and passes each request to `RequestPipeline`.
 */

import type { IncomingMessage, Server, ServerResponse } from "node:http";
import { createServer as createSecureServer } from "node:https";
import type { Socket } from "node:net";
import type { Express, Request } from "express";
import type { RequestPipelineOptions } from "../admission/request-pipeline.ts";
import { RequestPipeline } from "../admission/request-pipeline.ts";
import type { ApiResponse, ResponseLocals } from "../exchange.ts";
import { RefusalLog } from "../observability/refusal-log.ts";
import { requestIdFor } from "../observability/request-id.ts";
import type { ApiConfig, ApiLimits, ApiOptions } from "../options.ts";
import { ConnectionLimit, remoteEndpointOf } from "./connection-limit.ts";
import * as http from "./node-http.ts";
import { endWithError, handleParserErrors, type RefuseUnparsed } from "./parser-errors.ts";

export interface ServerOptions extends RequestPipelineOptions, Pick<ApiOptions, "certificate"> {
  /** Supplies the prototypes of requests and responses. The HTTP API also uses it for routing. */
  readonly app: Express;
  readonly config: Pick<ApiConfig, "trustedProxies">;
  readonly limits: Pick<ApiLimits, "headersTimeoutMs" | "connections">;
  /** Sees each request first, and returns true if another server responds to it. */
  readonly divert?: ((request: IncomingMessage, response: ServerResponse) => boolean) | undefined;
}

/** Returns a server that is not listening yet. */
export function createApiServer(options: ServerOptions): Server {
  const { app, config, limits, admission, certificate, clock } = options;
  const { headersTimeoutMs, connections: limit } = limits;
  app.disable("x-powered-by").disable("etag").set("query parser", false);
  app.set("trust proxy", [...(config.trustedProxies ?? [])]);
  const settings = {
    ...messageClassesFor(app),
    maxHeaderSize: 16 * 1024,
    // The amount of each body that is buffered before it is read, plus one chunk of up to 64 KiB.
    highWaterMark: 16 * 1024,
    headersTimeout: headersTimeoutMs,
    connectionsCheckingInterval: Math.min(1000, headersTimeoutMs),
    // Uploads may take arbitrarily long; the body has its own idle timeout.
    requestTimeout: 0,
    keepAliveTimeout: 65_000,
    // Skips creating a stream for requests without a body, which is a large part of their cost.
    optimizeEmptyRequests: true,
    // `RequestPipeline` checks this instead, so that each protocol can use its own error format.
    requireHostHeader: false,
  };
  const server =
    certificate === undefined ? http.createServer(settings) : certificate.attach(createSecureServer(settings));
  const refusals = new RefusalLog(options);
  const pipeline = new RequestPipeline(options, refusals);
  if (certificate !== undefined) trackRawSockets(server, pipeline.refuseUnparsed);
  const onTurnedAway = (address: string): void => {
    admission.overload.noteTurnedAway();
    refusals.logLimit(`too many of the port's ${limit} connections are in use`, { address });
  };
  const connections = new ConnectionLimit({ limit, clock, onTurnedAway });
  connections.watch(server);
  handleParserErrors(server, pipeline.refuseUnparsed);
  const admit = (request: IncomingMessage, response: ServerResponse): void => {
    connections.noteRequest(request, response);
    if (options.divert?.(request, response) === true) return;
    closeIfAbandoned(response);
    pipeline.admit(request as Request, response as ApiResponse);
  };
  server.on("request", admit).on("checkContinue", admit);
  server.on("checkExpectation", (request, response) => {
    connections.noteRequest(request, response);
    closeIfAbandoned(response);
    pipeline.refuseExpectation(request as Request, response as ApiResponse);
  });
  for (const throttle of [admission.requestStarts, admission.transfers, admission.authenticated])
    throttle.watch(server);
  return server;
}

/**
 * Closes the connection of a pipelined request that was aborted while queued. Otherwise the client would wait forever.
 */
function closeIfAbandoned(response: ServerResponse): void {
  if (response.socket !== null) return;
  response.on("close", () => {
    if (!response.writableEnded && response.socket === null) response.once("socket", (socket) => socket.destroy());
  });
}

/**
 * Returns request and response classes that already have Express's prototypes. Otherwise Express would swap the
 * prototype of each object, which defeats V8's optimisations and is a large part of Express's cost.
 */
function messageClassesFor(app: Express) {
  class ExpressRequest extends http.IncomingMessage {}
  class ExpressResponse extends http.ServerResponse {
    readonly locals: ResponseLocals = { requestId: requestIdFor(this.req), route: "none", access: undefined };
  }
  // Makes CONNECT go through the pipeline and be refused like any other request. Otherwise `node:http` hands over the
  // raw socket and never reports the end of earlier requests that are still waiting for their responses on it.
  Object.defineProperty(ExpressRequest.prototype, "upgrade", { get: () => false, set: () => {} });
  Object.setPrototypeOf(ExpressRequest.prototype, app.request);
  Object.setPrototypeOf(ExpressResponse.prototype, app.response);
  Object.assign(app, { request: ExpressRequest.prototype, response: ExpressResponse.prototype });
  return { IncomingMessage: ExpressRequest, ServerResponse: ExpressResponse };
}

/**
 * Tracks the raw TCP sockets of an HTTPS server, which itself sees a connection only after the TLS handshake. This lets
 * the node tell plain HTTP clients to use HTTPS, and close stalled handshakes at shutdown.
 */
function trackRawSockets(server: Server, formatError: RefuseUnparsed): void {
  const sockets = new Map<string, Socket>();
  server.prependListener("connection", (socket: Socket) => {
    const endpoint = remoteEndpointOf(socket);
    sockets.set(endpoint, socket);
    socket.once("close", () => sockets.get(endpoint) === socket && sockets.delete(endpoint));
  });
  server.prependListener("tlsClientError", ({ code }: NodeJS.ErrnoException, tlsSocket: Socket) => {
    const socket = sockets.get(remoteEndpointOf(tlsSocket));
    if (code !== "ERR_SSL_HTTP_REQUEST" || socket === undefined) return;
    const detail = "this port accepts only HTTPS: use a URL that starts with https://";
    endWithError(socket, formatError, "invalid-request", detail);
  });
  const closeTlsConnections = server.closeAllConnections.bind(server);
  server.closeAllConnections = () => {
    closeTlsConnections();
    for (const socket of sockets.values()) socket.destroy();
  };
}
