/**
 * Defines `Route`, the type of every endpoint in `routes/`: its method, path, authentication rule, OpenAPI description
 * and handler. `declare-route.ts` makes routes.
 */

import type { RouteConfig } from "@asteasolutions/zod-to-openapi";
import type { SealedCursors } from "../../service/access/sealed-cursors.ts";
import type { S3Action } from "../../service/policy/actions.ts";
import type { Grant } from "../../service/request/grant.ts";
import type { OptimisticGrant } from "../../service/types.ts";
import type { RequestQueue } from "../admission/request-queue.ts";
import type { SessionTokens } from "../admission/session-tokens.ts";
import type { Exchange } from "../exchange.ts";
import type { HttpMetrics } from "../observability/http-metrics.ts";
import type { ApiOptions } from "../options.ts";
import type { ProblemCode } from "./problems/problems.ts";

/** Who may use a route. `either` is a client or an operator. */
export type AuthRule = "none" | "client" | "operator" | "either";

/** The description of a route in the OpenAPI document. */
export interface RouteDoc {
  readonly summary: string;
  /** Without a query schema, a route below `/v1` refuses any query. */
  readonly request?: NonNullable<RouteConfig["request"]>;
  readonly responses: RouteConfig["responses"];
  /** Problems in addition to those implied by the route's path, authentication rule and JSON body. */
  readonly problems?: readonly ProblemCode[];
}

/** The methods that OpenAPI knows. */
export type HttpMethod = "get" | "head" | "put" | "patch" | "post" | "delete" | "options";
type WebdavMethod = "propfind" | "proppatch" | "mkcol" | "copy" | "move" | "lock" | "unlock";

export interface RouteBase {
  /** The OpenAPI `operationId`. Code generators and the anchors of `/docs` use it, so a released id must never change. */
  readonly id: string;
  readonly method: HttpMethod | WebdavMethod;
  /** The path in OpenAPI syntax. `{parameter}` matches one segment; a trailing `{name}` matches the rest, undecoded. */
  readonly path: string;
  /**
   * The S3 actions that a client's policy must allow; the service asks for them name by name. A client's route with none
   * reads or changes no file: it is open to every key, or needs the right to administer.
   */
  readonly actions: readonly S3Action[];
  readonly doc: RouteDoc;
  /** Set if the handler evaluates or refuses conditional headers itself; see `refusesConditions`. */
  readonly readsConditions?: true;
  /**
   * Set if the route replaces the client's secret. A retry may then use the previous secret with the same idempotency
   * key.
   */
  readonly replacesSecret?: true;
}

/** One method of one path. */
export type Route = RouteBase &
  (
    | {
        readonly auth: "client";
        readonly handle: (exchange: Exchange, grant: Grant) => Promise<void> | void;
      }
    /**
     * For a handler that starts before the read barrier. Its grant comes from this node's catalog, which may be stale,
     * so the credentials must be checked again before it responds. Either the handler awaits `confirm`, which passes
     * the barrier, or the Raft log checks them when it applies the handler's command.
     */
    | {
        readonly auth: "client";
        readonly handleOptimistically: (exchange: Exchange, ahead: OptimisticGrant) => Promise<void> | void;
      }
    /** `grant` is undefined for an operator. `root` is set for an operator with the root key, who also has files. */
    | {
        readonly auth: "either";
        readonly handle: (exchange: Exchange, grant: Grant | undefined, root?: Grant) => Promise<void> | void;
      }
    | { readonly auth: "none" | "operator"; readonly handle: (exchange: Exchange) => Promise<void> | void }
  );

/** A write that does not evaluate conditional headers refuses them, so that no guard is ignored. */
export function refusesConditions(route: Route): boolean {
  return isChange(route) && route.readsConditions !== true;
}

export function isChange({ method }: Route): boolean {
  return method !== "get" && method !== "head" && method !== "options" && method !== "propfind";
}

/** The API's options, with what all routes share. */
export interface RouteOptions extends ApiOptions {
  readonly httpMetrics: HttpMetrics;
  readonly largeRequests: RequestQueue;
  readonly sessions: SessionTokens;
  readonly cursors: SealedCursors;
}
