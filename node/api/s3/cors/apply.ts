/**
 * Applies the CORS decision to a request. A change whose response a browser would hide from the page is refused before
 * it has any effect. A preflight cannot ensure that: forms have none, and browsers cache them.
 */

import { S3Error } from "../../../s3-format/errors.ts";
import type { Exchange } from "../../exchange.ts";
import { isFromBrowser, needsCorsHeaders } from "../../headers/request-origin.ts";
import { varyBy } from "../../response.ts";
import type { S3Exchange, S3Options } from "../exchange.ts";
import { corsRulesOf } from "../operations/bucket/cors.ts";
import { bucketSettingsOf } from "../operations/bucket/settings.ts";
import { type CorsPermit, decideCors, defaultExposedHeaders, serverRule } from "./decide.ts";

type Sides = Pick<Exchange, "request" | "response">;

/** Exposed along with `*`, which a browser ignores if the page sends credentials. */
const commonHeaders = [
  "ETag",
  "Accept-Ranges",
  "Content-Disposition",
  "Content-Encoding",
  "Content-Range",
  "Date",
  "Location",
  "Retry-After",
];

/** Follows the server's list of origins, until the request's bucket is known. */
export function setDefaultCors(options: S3Options, exchange: Sides): void {
  const { headers, method } = exchange.request;
  const { origin, "access-control-request-method": announced = method } = headers;
  // Also without an origin: a response cached for an <img> would lack the headers when a script requests the URL.
  if (origin === undefined || options.settings.corsOrigins?.some((pattern) => pattern !== "*"))
    varyBy(exchange.response, "Origin");
  if (origin === undefined) return;
  const rules = [serverRule(options.settings.corsOrigins)];
  setCorsHeaders(options, exchange, decideCors(rules, { origin, method: announced }));
}

/**
 * Follows the rules of the bucket, or else the server's list. Call it before the operation runs. STS and admin calls
 * have no `target`.
 * @throws {S3Error} `AccessDenied` for a change by a script whose origin is not allowed
 */
export function enforceCors(
  options: S3Options,
  exchange: Sides,
  target?: Pick<S3Exchange, "grant" | "bucket"> & { readonly isForm?: true },
): void {
  const { request, response } = exchange;
  const { headers, method } = request;
  const { origin, "access-control-request-method": announced = method } = headers;
  if (origin === undefined) return;
  response.locals.isCorsDecided = true;
  const rules = target && corsRulesOf(bucketSettingsOf(options, target));
  const permit = decideCors(rules ?? [serverRule(options.settings.corsOrigins)], { origin, method: announced });
  if (rules !== undefined) varyBy(response, "Origin");
  setCorsHeaders(options, exchange, permit);
  if (method === "GET" || method === "HEAD") return;
  // Otherwise a `no-cors` request, whose response no page can read, would fail after it has taken effect.
  if (isFromBrowser(headers)) response.locals.isForOtherOrigins = true;
  if (!needsCorsHeaders(headers)) return;
  if (permit === undefined) {
    const place = rules === undefined ? "s3.corsOrigins or in a CORS rule of the bucket" : "the bucket's CORS rules";
    throw new S3Error("AccessDenied", `a page from ${origin} may not send ${method} here: allow it in ${place}`);
  }
  if (target === undefined) return;
  // A request does not show whether the page asked for credentials. If it did, `*` would hide that the change was made.
  // The page learns only the result of its own change, which it could also read without credentials.
  const rule = target.isForm ? { ...permit.rule, ExposeHeader: defaultExposedHeaders } : permit.rule;
  setCorsHeaders(options, exchange, { rule, allowsCredentials: true });
}

/** Replaces the response's CORS headers. Without a permit, it has none. */
export function setCorsHeaders(options: S3Options, { request, response }: Sides, permit: CorsPermit | undefined): void {
  for (const name of response.getHeaderNames()) if (name.startsWith("access-control-")) response.removeHeader(name);
  if (permit === undefined) return;
  const { AllowedOrigin = [], AllowedMethod = [], ExposeHeader = [] } = permit.rule;
  // A share link on the API port has the console's origin, for which a browser may have stored a password.
  const allowsCredentials = permit.allowsCredentials && options.shareLinks?.hasPassed(request) !== true;
  const isForAll = AllowedOrigin.includes("*") && !allowsCredentials;
  if (!isForAll) varyBy(response, "Origin");
  response.setHeader("Access-Control-Allow-Origin", isForAll ? "*" : String(request.headers.origin));
  response.setHeader("Access-Control-Allow-Methods", AllowedMethod.join(", "));
  if (allowsCredentials) response.setHeader("Access-Control-Allow-Credentials", "true");
  const exposed =
    allowsCredentials && ExposeHeader.includes("*") ? [...new Set([...ExposeHeader, ...commonHeaders])] : ExposeHeader;
  if (exposed.length > 0) response.setHeader("Access-Control-Expose-Headers", exposed.join(", "));
}
