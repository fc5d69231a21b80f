import type { Server } from "node:http";
import type { Express } from "express";
import { DepositoError } from "../../base/errors.ts";
import { ClientAccess } from "../client-access.ts";
import { type ApiOptions, newDoorShares } from "../context.ts";
import { HttpMetrics } from "../http-metrics.ts";
import { createDoorServer } from "../server.ts";
import { Authenticator } from "./authenticator.ts";
import { EventStreams } from "./event-streams.ts";
import { httpProtocol } from "./http-protocol.ts";
import { mountRoutes } from "./mount.ts";
import type { PageOptions } from "./page-files.ts";
import { ProblemHandler } from "./problem-handler.ts";
import type { Route } from "./route.ts";
import { apiRoutes } from "./routes.ts";

export interface Api {
  readonly app: Express;
  readonly routes: readonly Route[];
  readonly server: Server;
  /** Ends the event streams, which otherwise keep the server from closing. */
  readonly endStreams: () => void;
}

/**
 * The door for clients and operators.
 *
 *   socket ─► node:http parser ─► Requests ─► Express router ─► authenticate ─► route ─► Depot
 *               │ clientError       │ 403, 417, 429│ 404, 405        │ 401, 403     │ DepositoError
 *               ▼                   ▼              ▼                 ▼              ▼
 *            raw problem          ProblemHandler.answer: the one table of problems.ts
 *
 * The server does not listen yet. Close it with `server.close()`.
 */
export function createApi(options: ApiOptions & PageOptions): Api {
  const metrics = options.requests ?? new HttpMetrics(options.metrics);
  const problems = new ProblemHandler(options);
  const shares = options.shares ?? newDoorShares(options);
  const streams = new EventStreams(options.limits.eventStreams);
  const authenticator = new Authenticator(options);
  const routes = apiRoutes(options, metrics, { streams, long: shares.long, authenticator });
  const app = mountRoutes(routes, {
    clock: options.clock,
    authenticator,
    access: new ClientAccess({ ...options, shares }),
    problems,
    pace: shares.transfers,
  });
  const noRoute = () => new DepositoError("no-such-route", "there is no such route");
  const protocol = httpProtocol({ ...options, app, authenticator, problems, noRoute });
  const server = createDoorServer({ ...options, app, protocol, shares, requests: metrics });
  return { app, routes, server, endStreams: () => streams.end() };
}
