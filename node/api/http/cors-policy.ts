/** The CORS policy of the HTTP API (WHATWG Fetch §3.3), and its protection against cross-site request forgery. */

import type { IncomingHttpHeaders, IncomingMessage } from "node:http";
import { DepositoError } from "../../base/errors.ts";
import type { ApiResponse } from "../exchange.ts";
import { hasFormType, hasOtherOrigin } from "../headers/request-origin.ts";
import { forwardHostAdvice, type ProxiedRequest, seemsToHaveLostHost } from "../proxy-signs.ts";
import { varyBy } from "../response.ts";
import { type ClusterEndpoints, clusterOrigins } from "./cluster-origins.ts";

type RequestHead = Pick<IncomingMessage, "method"> & ProxiedRequest;

/**
 * A browser attaches its stored credentials to requests from any page, so writes from origins that are not allowed are
 * refused. The consoles of the other cluster nodes are allowed, because they fail over to this node when theirs is
 * down. Programs other than browsers send no origin and are not affected.
 */
export class CorsPolicy {
  readonly #origins: ReadonlySet<string>;
  readonly #allowsAnyOrigin: boolean;
  readonly #cluster: ClusterEndpoints;

  /** `allowed` lists the configured origins; `*` allows all. */
  constructor(allowed: readonly string[], cluster: ClusterEndpoints) {
    this.#cluster = cluster;
    this.#origins = new Set(allowed);
    this.#allowsAnyOrigin = this.#origins.has("*");
  }

  setHeaders({ method, headers }: RequestHead, response: ApiResponse): void {
    const { origin } = headers;
    let allowed = "*";
    if (!this.#allowsAnyOrigin) {
      varyBy(response, "Origin"); // a browser may cache the response and reuse it for another page
      if (origin === undefined || !this.#isAllowed(origin, headers)) return;
      allowed = origin;
    }
    // The browser's stored credentials are never allowed: a page must send its own in a header.
    response.setHeader("Access-Control-Allow-Origin", allowed);
    response.setHeader("Access-Control-Expose-Headers", "*");
    if (method !== "OPTIONS" || headers["access-control-request-method"] === undefined) return;
    response.setHeader("Access-Control-Allow-Methods", "*");
    response.setHeader("Access-Control-Allow-Headers", "Authorization, *");
    response.setHeader("Access-Control-Max-Age", "7200");
  }

  /** Returns an error if the request is a write from an origin that is not allowed. */
  checkOrigin(request: RequestHead): DepositoError | undefined {
    const { method = "", headers } = request;
    const { origin } = headers;
    if (safeMethods.has(method) || !isCrossOrigin(headers)) return undefined;
    if (origin !== undefined && this.#isAllowed(origin, headers)) return undefined;
    if (this.#allowsAnyOrigin && !mayBeForged(request)) return undefined;
    return new DepositoError("forbidden", refusalOf(request));
  }

  #isAllowed(origin: string, { host }: IncomingHttpHeaders): boolean {
    return this.#origins.has(origin) || clusterOrigins(this.#cluster, host).includes(origin);
  }
}

function refusalOf(request: RequestHead): string {
  const { origin = "another site", host, "sec-fetch-site": site } = request.headers;
  // Without `Sec-Fetch-Site`, the refusal rests on `Host` alone.
  if (site === undefined && seemsToHaveLostHost(request))
    return `a proxy seems to have changed Host to ${host}, so the page from ${origin} counts as another site: ${forwardHostAdvice}. If it is another site, list it in corsOrigins`;
  const refusal = `a page from ${origin} may not make changes here unless corsOrigins in the configuration lists its origin`;
  return site === undefined ? `${refusal}. If that is this server's own address, ${forwardHostAdvice}` : refusal;
}

/** Whether a page from another origin may have made the browser send this write with its stored credentials. */
export function isForgeable(request: RequestHead): boolean {
  return isCrossOrigin(request.headers) && mayBeForged(request);
}

const safeMethods: ReadonlySet<string> = new Set(["GET", "HEAD", "OPTIONS"]);

/**
 * Whether a page from another origin sent the request. Relies only on headers that a page cannot set without a
 * preflight.
 */
function isCrossOrigin(headers: IncomingHttpHeaders): boolean {
  if (!hasOtherOrigin(headers)) return false;
  if ("sec-fetch-site" in headers) return true;
  // Over plain HTTP, the only sign is that `Origin` differs from `Host`. That is also true of this node's own console
  // behind a proxy that changes `Host`. A request that needs a preflight is safe to treat as same-origin: if the page's
  // origin were not allowed, the preflight would have failed, and the browser would not have sent the request.
  return !requiresPreflight(headers);
}

/**
 * Whether a browser could have sent the request with its stored credentials and without a preflight, as an HTML form
 * can. Under `*`, any other request carries only credentials that the page itself supplied.
 */
function mayBeForged({ method, headers }: RequestHead): boolean {
  const { authorization = "" } = headers;
  return method === "POST" && /^basic /i.test(authorization) && hasFormType(headers) && !requiresPreflight(headers);
}

/** Whether the request has a header that a browser sends cross-origin only after a successful preflight. */
function requiresPreflight(headers: IncomingHttpHeaders): boolean {
  return ["idempotency-key", "tus-resumable", "x-requested-with"].some((name) => name in headers);
}
