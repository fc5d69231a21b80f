/**
 * Applies the CORS decision to a request. A change whose response a browser would hide from the page is refused before
 * it has any effect. A preflight cannot ensure that: forms have none, and browsers cache them.
 */

import { S3Error } from "../../../s3-format/errors.ts";
import type { Exchange } from "../../exchange.ts";
import { hasFormType, isFromBrowser, needsCorsHeaders } from "../../headers/request-origin.ts";
import { forwardHostAdvice, seemsProxied } from "../../proxy-signs.ts";
import { varyBy } from "../../response.ts";
import type { S3Exchange, S3Options } from "../exchange.ts";
import { corsRulesOf } from "../operations/bucket/cors.ts";
import { bucketSettingsOf } from "../operations/bucket/settings.ts";
import { parseUnsignedAddress } from "../request/address.ts";
import { decideForAnyOwner } from "./any-owner.ts";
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

/**
 * Sets CORS headers from the server's list of origins. `enforceCors` replaces them once the request's bucket is known.
 */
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
 * @throws {S3Error} `AccessDenied` for a change by a script whose origin is not allowed, unless a proxy sent it
 */
export async function enforceCors(
  options: S3Options,
  exchange: Exchange,
  target?: Pick<S3Exchange, "grant" | "bucket"> & { readonly isForm?: true },
): Promise<void> {
  const { request, response } = exchange;
  const { headers, method } = request;
  const { origin, "access-control-request-method": announced = method } = headers;
  if (origin === undefined) return;
  response.locals.isCorsDecided = true;
  const rules = target && corsRulesOf(bucketSettingsOf(options, target));
  // Released versions take a form from every origin in the server's list, whatever the bucket's rules say.
  const fallback = rules === undefined || target?.isForm ? [serverRule(options.settings.corsOrigins)] : [];
  const permit = decideCors([...(rules ?? []), ...fallback], { origin, method: announced });
  if (rules !== undefined) varyBy(response, "Origin");
  setCorsHeaders(options, exchange, permit);
  if (method === "GET" || method === "HEAD") return;
  // Otherwise a `no-cors` request, whose response no page can read, would fail after it has taken effect.
  if (isFromBrowser(headers)) response.locals.isForOtherOrigins = true;
  if (!needsCorsHeaders(headers)) return;
  if (permit === undefined) {
    // A proxy may set CORS headers of its own, so the node cannot tell what the page will see.
    if (seemsProxied(request)) return;
    // With rules, the browser may just have cached a preflight from before they changed.
    if (rules === undefined && (await impliesProxy(options, exchange))) return;
    throw refusalOf(
      exchange,
      rules === undefined ? "s3.corsOrigins or in a CORS rule of the bucket" : "the bucket's CORS rules",
    );
  }
  if (target === undefined) return;
  // If the page uses `credentials: "include"`, the browser hides a response that allows `*`, although the change was
  // made. The request does not reveal that mode, so a permitted change allows credentials. The page learns only
  // the result of its own change, which it could also read without credentials.
  const rule = target.isForm ? { ...permit.rule, ExposeHeader: defaultExposedHeaders } : permit.rule;
  setCorsHeaders(options, exchange, { rule, allowsCredentials: true });
}

/**
 * Whether the request needs a preflight that this node would fail. The browser has sent it all the same, so a proxy has
 * answered the preflight, or serves S3 under the page's own origin. Either way, the page can read the response.
 */
async function impliesProxy(options: S3Options, exchange: Exchange): Promise<boolean> {
  const { method, headers } = exchange.request;
  const { origin = "", authorization = "" } = headers;
  const { bucket } = parseUnsignedAddress(exchange, options.settings.domains);
  const needsPreflight = method !== "POST" || authorization.startsWith("AWS") || !hasFormType(headers);
  return needsPreflight && (await decideForAnyOwner(options, exchange, { origin, method, bucket })) === undefined;
}

function refusalOf({ request: { method, headers } }: Sides, place: string): S3Error {
  // Without `Sec-Fetch-Site`, the refusal rests on `Host` alone.
  const advice = "sec-fetch-site" in headers ? "" : `. If that is this server's own address, ${forwardHostAdvice}`;
  return new S3Error(
    "AccessDenied",
    `a page from ${headers.origin} may not send ${method} here: allow it in ${place}${advice}`,
  );
}

/** Replaces the response's CORS headers. Without a permit, it has none. */
export function setCorsHeaders(options: S3Options, { request, response }: Sides, permit: CorsPermit | undefined): void {
  for (const name of response.getHeaderNames()) if (name.startsWith("access-control-")) response.removeHeader(name);
  if (permit === undefined) return;
  const { AllowedOrigin = [], AllowedMethod = [], ExposeHeader = [] } = permit.rule;
  // A proxy may add `Access-Control-Allow-Credentials` too, and a browser rejects a response that has it twice.
  const { corsCredentials = !seemsProxied(request) } = options.settings;
  // A share link on the API port has the console's origin, for which a browser may have stored a password.
  const allowsCredentials =
    corsCredentials && permit.allowsCredentials && options.shareLinks?.hasPassed(request) !== true;
  const isForAll = AllowedOrigin.includes("*") && !allowsCredentials;
  if (!isForAll) varyBy(response, "Origin");
  response.setHeader("Access-Control-Allow-Origin", isForAll ? "*" : String(request.headers.origin));
  response.setHeader("Access-Control-Allow-Methods", AllowedMethod.join(", "));
  if (allowsCredentials) response.setHeader("Access-Control-Allow-Credentials", "true");
  const exposed =
    allowsCredentials && ExposeHeader.includes("*") ? [...new Set([...ExposeHeader, ...commonHeaders])] : ExposeHeader;
  if (exposed.length > 0) response.setHeader("Access-Control-Expose-Headers", exposed.join(", "));
}
