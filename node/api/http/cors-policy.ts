import type { IncomingHttpHeaders, IncomingMessage } from "node:http";
import { DepositoError } from "../../base/errors.ts";
import type { ApiResponse } from "../exchange.ts";
import { varyBy } from "../response.ts";
import { type ClusterEndpoints, clusterOrigins } from "./cluster-origins.ts";

type RequestHead = Pick<IncomingMessage, "method" | "headers">;

/**
 * What pages of other sites may do here (WHATWG Fetch §3.3). A browser adds its stored credentials to the requests of
 * any page, so pages of origins that are not allowed may change nothing. The consoles of the group's other nodes may: they
 * go on here when their node is gone. Other programs send no origin, and are not affected.
 */
export class CorsPolicy {
  readonly #origins: ReadonlySet<string>;
  readonly #allowsAnyOrigin: boolean;
  readonly #cluster: ClusterEndpoints;

  /** `allowed`: as the configuration has them, origins, or `*` for all. */
  constructor(allowed: readonly string[], cluster: ClusterEndpoints) {
    this.#cluster = cluster;
    this.#origins = new Set(allowed);
    this.#allowsAnyOrigin = this.#origins.has("*");
  }

  /** Sets the header fields that tell the browser what a page of another origin may send and read. */
  setHeaders({ method, headers }: RequestHead, response: ApiResponse): void {
    const { origin } = headers;
    let allowed = "*";
    if (!this.#allowsAnyOrigin) {
      varyBy(response, "Origin"); // a browser may keep the answer, and give it to another page later
      if (origin === undefined || !this.#isAllowed(origin, headers)) return;
      allowed = origin;
    }
    // Never with the browser's stored credentials: pages send their own in header fields.
    response.setHeader("Access-Control-Allow-Origin", allowed);
    response.setHeader("Access-Control-Expose-Headers", "*");
    if (method !== "OPTIONS" || headers["access-control-request-method"] === undefined) return;
    response.setHeader("Access-Control-Allow-Methods", "*");
    response.setHeader("Access-Control-Allow-Headers", "Authorization, *");
    response.setHeader("Access-Control-Max-Age", "7200");
  }

  /** The refusal of a change because of its origin; undefined if that is allowed. */
  checkOrigin(request: RequestHead): DepositoError | undefined {
    const { method = "", headers } = request;
    const { origin } = headers;
    if (safeMethods.has(method) || !isCrossOrigin(headers)) return undefined;
    if (origin !== undefined && this.#isAllowed(origin, headers)) return undefined;
    if (this.#allowsAnyOrigin && !mayBeForged(request)) return undefined;
    return new DepositoError(
      "forbidden",
      `a page of ${origin ?? "another site"} may change nothing here, unless the configuration's corsOrigins name it`,
    );
  }

  #isAllowed(origin: string, { host }: IncomingHttpHeaders): boolean {
    return this.#origins.has(origin) || clusterOrigins(this.#cluster, host).includes(origin);
  }
}

const safeMethods: ReadonlySet<string> = new Set(["GET", "HEAD", "OPTIONS"]);

/** Whether a page of another origin sent it, by fields that no page can set without a preflight. */
function isCrossOrigin(headers: IncomingHttpHeaders): boolean {
  const { origin, host, "sec-fetch-site": site, "x-forwarded-host": forwarded } = headers;
  if (typeof site === "string") return site !== "same-origin" && site !== "none";
  if (origin === undefined) return false;
  // Browsers send the field above over HTTPS only, and a proxy may use another host name than the page.
  if (requiresPreflight(headers)) return false;
  const hosts = [host ?? "", ...String(forwarded ?? "").split(",")].map(withoutPort);
  return !hosts.includes(withoutPort(origin.replace(/^https?:\/\//, "")));
}

/** Browsers omit the default port; proxies may not. */
function withoutPort(host: string): string {
  return host
    .trim()
    .toLowerCase()
    .replace(/:(80|443)$/, "");
}

/**
 * Whether a browser may have sent it without a preflight and with its stored credentials: only what a form can send.
 * Everything else goes to `*` with the page's own credentials only.
 */
function mayBeForged({ method, headers }: RequestHead): boolean {
  const { authorization = "", "content-type": type = "text/plain" } = headers;
  return method === "POST" && /^basic /i.test(authorization) && formTypes.test(type) && !requiresPreflight(headers);
}

/** Has a field that a browser sends for a page of another site only after this node agreed (a preflight). */
function requiresPreflight(headers: IncomingHttpHeaders): boolean {
  return ["idempotency-key", "tus-resumable", "x-requested-with"].some((name) => name in headers);
}

const formTypes = /^(text\/plain|application\/x-www-form-urlencoded|multipart\/form-data)\b/i;
