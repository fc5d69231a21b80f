import type { RouteConfig } from "@asteasolutions/zod-to-openapi";
import type { Grant } from "../../service/request/grant.ts";
import type { OptimisticGrant } from "../../service/types.ts";
import type { Exchange } from "../exchange.ts";
import type { ProblemCode } from "./problems/problems.ts";

/** Who may use a route. `either` is a client or an operator. */
export type AuthRule = "none" | "client" | "operator" | "either";

/** The description of a route in the OpenAPI document. */
export interface RouteDoc {
  readonly summary: string;
  /** Without a query schema, a route below `/v1` refuses any query. */
  readonly request?: NonNullable<RouteConfig["request"]>;
  readonly responses: RouteConfig["responses"];
  /** Problems besides those of its path, its authentication rule and its JSON body. */
  readonly problems?: readonly ProblemCode[];
}

interface RouteBase {
  readonly method: "get" | "head" | "put" | "patch" | "post" | "delete" | "options";
  /** As in the OpenAPI document: `{parameter}` stands for a part of the path; `{name}` at the end takes all the rest, raw. */
  readonly path: string;
  readonly doc: RouteDoc;
  /** It decides the conditions of its request, or refuses them itself; see `refusesConditions`. */
  readonly readsConditions?: true;
}

/** One method of one path: who may use it, what it is documented as, and what it does. */
export type Route = RouteBase &
  (
    | {
        readonly auth: "client";
        /** It replaces the secret, and is answered again with the former one and the same key. */
        readonly replacesSecret?: true;
        readonly handle: (exchange: Exchange, grant: Grant) => Promise<void>;
      }
    /** Works while the credentials are still being confirmed, and awaits that before it answers. */
    | { readonly auth: "client"; readonly handleAhead: (exchange: Exchange, ahead: OptimisticGrant) => Promise<void> }
    /** Undefined for an operator. */
    | {
        readonly auth: "either";
        readonly handle: (exchange: Exchange, grant: Grant | undefined) => Promise<void> | void;
      }
    | { readonly auth: "none" | "operator"; readonly handle: (exchange: Exchange) => Promise<void> | void }
  );

/** Changes refuse the conditions that they do not read, except those of clients and nodes, which released versions take with any. */
export function refusesConditions({ method, path, readsConditions }: Route): boolean {
  const isChange = method !== "get" && method !== "head" && method !== "options";
  return isChange && readsConditions !== true && !path.startsWith("/v1/clients") && !path.startsWith("/v1/cluster");
}
