import express from "express";
import { DepositoError } from "../../base/errors.ts";
import { invariant } from "../../base/invariant.ts";
import type { ClientAccess } from "../client-access.ts";
import { conditionFields } from "../conditions.ts";
import type { ApiOptions } from "../context.ts";
import type { DoorPace } from "../door-pace.ts";
import type { Exchange, Reply } from "../exchange.ts";
import { sendEmpty } from "../reply.ts";
import { requestTarget } from "../target.ts";
import type { Authenticator } from "./authenticator.ts";
import type { ProblemHandler } from "./problem-handler.ts";
import { type Route, refusesConditions } from "./route.ts";
import { noQuery, readQuery } from "./validation.ts";

/** The dependencies of the mounted routes. */
export interface MountOptions {
  readonly clock: ApiOptions["clock"];
  readonly authenticator: Pick<Authenticator, "identify" | "identifyAhead">;
  readonly access: ClientAccess;
  readonly problems: ProblemHandler;
  readonly pace: DoorPace;
}

/** Mounts the routes; other requests are answered 405 with `Allow`, or 404. */
export function mountRoutes(routes: readonly Route[], options: MountOptions): express.Express {
  const { clock, problems, pace } = options;
  const app = express();
  app.enable("case sensitive routing").enable("strict routing");
  for (const [path, group] of Map.groupBy(routes, (route) => route.path)) {
    const mount = app.route(expressPath(path));
    const exchangeOf = (request: express.Request, response: Reply): Exchange => {
      response.locals.route = path;
      return { request, response, target: requestTarget(request.url), clock, pace };
    };
    for (const route of group)
      mount[route.method]((request: express.Request, response: Reply) =>
        handle(route, options, exchangeOf(request, response)),
      );
    const allow = allowedMethods(group);
    mount.all((request: express.Request, response: Reply) => refuseMethod(allow, exchangeOf(request, response)));
  }
  app.use((error: unknown, request: express.Request, response: Reply, _next: express.NextFunction) =>
    problems.answer(error, request, response),
  );
  return app;
}

async function handle(route: Route, { authenticator, access, clock }: MountOptions, exchange: Exchange): Promise<void> {
  const { request, response } = exchange;
  // A client's other changes bring bytes, or pass the read barrier, which takes longer.
  const isBrief = route.auth === "client" ? route.method === "delete" : route.method !== "get";
  if (isBrief) await leavingsAreHeard(clock);
  if (response.destroyed) return;
  if (route.path.startsWith("/v1/") && route.describe.request?.query === undefined) readQuery(exchange, noQuery);
  if (refusesConditions(route)) refuseConditions(request);
  if (route.auth === "none") return route.handle(exchange);
  const proveAgain = () => authenticator.identify(request, response, "client");
  if ("handleAhead" in route) {
    const { grant, confirm } = await authenticator.identifyAhead(request, response);
    access.letIn(grant, response, proveAgain);
    return route.handleAhead(exchange, { grant, confirm: () => confirm().then(() => access.barrierPassed()) });
  }
  const caller = await authenticator.identify(request, response, route.auth, "replacesSecret" in route);
  if (caller.type === "operator") response.locals.asker = { operator: true };
  await access.barrierPassed();
  // The client has left, perhaps long ago if this node was paused, and may have asked another node: a change would come
  // too late.
  if (response.destroyed) return;
  const grant = caller.type === "client" ? caller.grant : undefined;
  if (grant !== undefined) access.letIn(grant, response, proveAgain);
  if (route.auth !== "client") return route.handle(exchange, grant);
  invariant(grant !== undefined, () => `${route.path} was opened to ${caller.type}`);
  return route.handle(exchange, grant);
}

/** A condition that is passed over would protect nothing. @throws {DepositoError} `invalid-header` */
function refuseConditions({ headers }: express.Request): void {
  const field = conditionFields.find((name) => headers[name] !== undefined);
  if (field !== undefined)
    throw new DepositoError("invalid-header", `${field} cannot be decided for this request: leave it out`);
}

/**
 * After a pause the process sees the request first, and only in the next turn of the event loop that its client has
 * left, perhaps long ago. The change may have been made through another node since, and undone.
 */
async function leavingsAreHeard(clock: ApiOptions["clock"]): Promise<void> {
  for (let turns = 0; turns < 2; turns++) await new Promise<void>((resolve) => clock.soon(resolve));
}

function refuseMethod(allow: string, exchange: Exchange): void {
  if (exchange.request.method === "OPTIONS") return sendEmpty(exchange, 204, { Allow: allow });
  exchange.response.setHeader("Allow", allow);
  throw new DepositoError("method-not-allowed", `this route knows ${allow}`);
}

function allowedMethods(group: readonly Route[]): string {
  const methods = new Set(group.flatMap(({ method }) => (method === "get" ? ["GET", "HEAD"] : [method.toUpperCase()])));
  return [...methods, "OPTIONS"].join(", ");
}

/**
 * A `{name}` at the end becomes a prefix without a capturing group, so that Express neither decodes nor splits it; other
 * parameters become Express's own.
 */
function expressPath(path: string): string | RegExp {
  if (path.endsWith("/{name}")) return new RegExp(`^${path.slice(0, -"{name}".length)}`);
  return path.replaceAll(/\{(\w+)\}/g, ":$1");
}
