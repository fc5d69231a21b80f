/**
 * Mounts the HTTP API's routes on an Express app. Before a route's handler runs, the request's query and conditional
 * headers are checked, and its sender is authenticated and admitted.
 */

import express from "express";
import { DepositoError } from "../../base/errors.ts";
import { invariant } from "../../base/invariant.ts";
import type { ClientAccess } from "../admission/client-access.ts";
import type { EventLoopThrottle } from "../admission/event-loop-throttle.ts";
import type { ApiResponse, Exchange } from "../exchange.ts";
import { conditionHeaders } from "../headers/conditions.ts";
import { ignoredEncryptionHeader } from "../headers/encryption-headers.ts";
import type { ApiOptions } from "../options.ts";
import { requestTarget } from "../request-target.ts";
import { sendEmpty } from "../response.ts";
import { hasBody, skipBody } from "../transfer/unused-body.ts";
import type { Authenticator } from "./authenticator.ts";
import { requireGuestRoute } from "./guests.ts";
import type { ProblemHandler } from "./problems/problem-handler.ts";
import { type HttpMethod, isChange, type Route, refusesConditions } from "./route.ts";
import { noQuery, readQuery } from "./validation.ts";

/** The dependencies of the mounted routes. */
export interface MountOptions extends Pick<ApiOptions, "clock" | "config"> {
  readonly authenticator: Pick<Authenticator, "authenticate" | "authenticateOptimistically">;
  readonly access: ClientAccess;
  readonly problems: ProblemHandler;
  readonly throttle: EventLoopThrottle;
}

/** A request that matches no route gets 404, or 405 with `Allow` if only its method is wrong. */
export function mountRoutes(routes: readonly Route[], options: MountOptions): express.Express {
  const { clock, problems, throttle } = options;
  const app = express();
  app.enable("case sensitive routing").enable("strict routing");
  for (const [path, pathRoutes] of Map.groupBy(routes, (route) => route.path)) {
    const mount = app.route(expressPath(path));
    const exchangeOf = (request: express.Request, response: ApiResponse): Exchange => {
      response.locals.route = path;
      return { request, response, target: requestTarget(request.url), clock, throttle };
    };
    for (const route of pathRoutes) {
      // Express has a function for each method that Node knows, but its types lack some of WebDAV's.
      mount[route.method as HttpMethod]((request: express.Request, response: ApiResponse) =>
        handle(route, options, exchangeOf(request, response)),
      );
    }
    const allow = allowedMethods(pathRoutes);
    mount.all((request: express.Request, response: ApiResponse) => refuseMethod(allow, exchangeOf(request, response)));
  }
  app.use((error: unknown, request: express.Request, response: ApiResponse, _next: express.NextFunction) =>
    problems.respond(error, request, response),
  );
  return app;
}

async function handle(
  route: Route,

  options: MountOptions,
  exchange: Exchange,
): Promise<void> {
  const { authenticator, access, clock, config } = options;
  const { request, response } = exchange;
  // A client's other writes need no such wait: they first read a body or pass the read barrier, which takes longer.
  const isFast = route.auth === "client" ? route.method === "delete" : route.method !== "get";
  if (isFast) await waitForCloseEvents(clock);
  if (response.destroyed) return;
  if (route.path.startsWith("/v1/") && route.doc.request?.query === undefined) readQuery(exchange, noQuery);
  if (refusesConditions(route)) refuseConditions(request);
  if (isChange(route)) refuseEncryptionHeaders(request);
  if (route.auth === "none") return route.handle(exchange);
  const reauthenticate = () => authenticator.authenticate(request, response, "client");
  const hasUnusedBody = isChange(route) && route.doc.request?.body === undefined && hasBody(request);
  if ("handleOptimistically" in route) {
    const { grant, confirm } = await authenticator.authenticateOptimistically(request, response);
    await access.admit(grant, response, reauthenticate);
    requireGuestRoute(grant, route, exchange);
    grant.access.declare(route.actions);
    if (hasUnusedBody) await skipBody(exchange, config.limits.uploadIdleMs);
    return route.handleOptimistically(exchange, {
      grant,
      confirm: () => confirm().then(() => access.throttleAfterBarrier()),
    });
  }
  const caller = await authenticator.authenticate(request, response, route.auth, "replacesSecret" in route);
  if (caller.type === "operator")
    response.locals.requester = { operator: true, ...(caller.grant && { key: caller.grant.publicId }) };
  await access.throttleAfterBarrier();
  // The client has disconnected, perhaps long ago if this node was paused, and may have retried on another node.
  // Applying the change now would be too late.
  if (response.destroyed) return;
  const grant = caller.type === "client" ? caller.grant : undefined;
  if (grant !== undefined) await access.admit(grant, response, reauthenticate);
  if (grant !== undefined) requireGuestRoute(grant, route, exchange);
  grant?.access.declare(route.actions);
  const root = caller.type === "operator" ? caller.grant : undefined;
  if (root !== undefined) access.admitRoot(root, response, reauthenticate);
  if (hasUnusedBody) await skipBody(exchange, config.limits.uploadIdleMs);
  if (route.auth !== "client") return route.handle(exchange, grant, root);
  invariant(grant !== undefined, () => `${route.path} requires a client, but admitted ${caller.type}`);
  return route.handle(exchange, grant);
}

/**
 * Refuses conditional headers, because ignoring them would leave the client unprotected.
 * @throws {DepositoError} `invalid-header`
 */
function refuseConditions({ headers }: express.Request): void {
  const field = conditionHeaders.find((name) => headers[name] !== undefined);
  if (field !== undefined)
    throw new DepositoError("invalid-header", `${field} is not supported for this request: remove it`);
}

/** @throws {DepositoError} `invalid-header` */
function refuseEncryptionHeaders({ headers }: express.Request): void {
  const field = ignoredEncryptionHeader(headers);
  if (field !== undefined)
    throw new DepositoError(
      "invalid-header",
      `${field} works only in S3 requests: remove it, and encrypt the folder with deposito rule set --encryption`,
    );
}

/**
 * Lets pending disconnects surface before a write starts. After a pause, the process sees a request one event loop tick
 * before it sees that the client disconnected, perhaps long ago. Since then, the change may have been made through
 * another node and undone again.
 */
async function waitForCloseEvents(clock: ApiOptions["clock"]): Promise<void> {
  for (let ticks = 0; ticks < 2; ticks++) await new Promise<void>((resolve) => clock.defer(resolve));
}

function refuseMethod(allow: string, exchange: Exchange): void {
  if (exchange.request.method === "OPTIONS") return sendEmpty(exchange, 204, { Allow: allow });
  exchange.response.setHeader("Allow", allow);
  throw new DepositoError("method-not-allowed", `this route supports only ${allow}`);
}

function allowedMethods(pathRoutes: readonly Route[]): string {
  const methods = new Set(
    pathRoutes.flatMap(({ method }) => (method === "get" ? ["GET", "HEAD"] : [method.toUpperCase()])),
  );
  return [...methods, "OPTIONS"].join(", ");
}

/**
 * Converts an OpenAPI path to an Express path. A trailing `{name}` becomes a prefix match without a capturing group, so
 * that Express neither decodes nor splits the file name. Other parameters become Express parameters.
 */
function expressPath(path: string): string | RegExp {
  if (path.endsWith("/{name}")) return new RegExp(`^${path.slice(0, -"{name}".length)}`);
  return path.replaceAll(/\{(\w+)\}/g, ":$1");
}
