/**
 * The entry point of the HTTP API for clients and operators. It wires the routes, authentication and error handling
 * into a server.
 */

import type { Server } from "node:http";
import type { Express } from "express";
import { DepositoError } from "../../base/errors.ts";
import { localSealedCursors } from "../../service/access/sealed-cursors.ts";
import { ClientAccess } from "../admission/client-access.ts";
import { localSessionTokens } from "../admission/session-tokens.ts";
import { HttpMetrics } from "../observability/http-metrics.ts";
import { type ApiOptions, createAdmissionControl } from "../options.ts";
import type { PageOptions } from "../pages/page-files.ts";
import { createApiServer } from "../server/server.ts";
import { EventStreams } from "../transfer/event-streams.ts";
import { apiRoutes } from "./api-routes.ts";
import { Authenticator } from "./authenticator.ts";
import { httpProtocol } from "./http-protocol.ts";
import { mountRoutes } from "./mount-routes.ts";
import { ProblemHandler } from "./problems/problem-handler.ts";
import type { Route } from "./route.ts";
import { webdavRoutes } from "./webdav/routes.ts";

export interface Api {
  readonly app: Express;
  readonly routes: readonly Route[];
  readonly server: Server;
  /** Closes the event streams, which would otherwise keep the server from closing. */
  readonly closeStreams: () => void;
}

/**
 * Creates the HTTP API.
 *
 *   socket ─► node:http parser ─► RequestPipeline ─► Express router ─► authenticate ─► route ─► Service
 *               │ clientError       │ 403, 417, 429    │ 404, 405        │ 401, 403     │ DepositoError
 *               ▼                   ▼                  ▼                 ▼              ▼
 *            raw problem          ProblemHandler.respond, using the table in problems/problems.ts
 *
 * The server is not listening yet. Close it with `server.close()`.
 */
export function createApi(options: ApiOptions & PageOptions): Api {
  const httpMetrics = options.httpMetrics ?? new HttpMetrics(options.metrics);
  const problems = new ProblemHandler(options);
  const admission = options.admission ?? createAdmissionControl(options);
  const streams = new EventStreams(options.limits.eventStreams, admission.overload);
  const sessions = options.sessions ?? localSessionTokens();
  const authenticator = new Authenticator({ ...options, sessions });
  const shared = { httpMetrics, sessions, cursors: options.cursors ?? localSealedCursors() };
  const routeOptions = { ...options, ...shared, largeRequests: admission.largeRequests };
  // Express tries each path in turn. WebDAV's two come first, so that its requests do not pass a hundred others.
  const routes = [...webdavRoutes(routeOptions), ...apiRoutes(routeOptions, streams, authenticator)];
  const access = new ClientAccess({ ...options, admission });
  const app = mountRoutes(routes, { ...options, authenticator, access, problems, throttle: admission.transfers });
  const noRoute = () => new DepositoError("no-such-route", "there is no such route");
  const protocol = httpProtocol({ ...options, app, authenticator, problems, noRoute, s3Ports: options });
  const server = createApiServer({
    ...options,
    app,
    protocol,
    admission,
    httpMetrics,
    divert: options.shareLinks?.serve,
  });
  return { app, routes, server, closeStreams: () => streams.close() };
}
