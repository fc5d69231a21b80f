/**
 * CORS for the responses that precede authentication: preflights and early errors. Bucket names are scoped to a client,
 * so these responses follow every rule that may apply, and `enforceCors` has the last word.
 *
 * An origin that no rule of a private bucket allows gets the same response as for a bucket that does not exist.
 */

import { S3Error } from "../../../s3-format/errors.ts";
import type { Grant } from "../../../service/request/grant.ts";
import type { Exchange } from "../../exchange.ts";
import { varyBy } from "../../response.ts";
import type { S3Options } from "../exchange.ts";
import { corsRulesOf } from "../operations/bucket/cors.ts";
import { parseUnsignedAddress } from "../request/address.ts";
import { isUnsigned } from "../request/unsigned.ts";
import { sendEmpty } from "../response/send.ts";
import { decideForAnyOwner, ignoreUnavailable } from "./any-owner.ts";
import { setCorsHeaders } from "./apply.ts";
import { decideCors } from "./decide.ts";

export function isPreflight({ method, headers }: Exchange["request"]): boolean {
  return method === "OPTIONS" && headers.origin !== undefined && headers["access-control-request-method"] !== undefined;
}

/** @throws {S3Error} `AccessDenied` if the rules of a public bucket do not allow the unsigned request */
export async function servePreflight(
  options: S3Options,
  exchange: Exchange,
  findPublic: (name: string) => Promise<Grant | undefined>,
): Promise<void> {
  const { request, response } = exchange;
  const { origin = "", "access-control-request-method": method = "" } = request.headers;
  const requested = request.headers["access-control-request-headers"];
  const fields = (requested ?? "").split(",").flatMap((name) => name.trim().toLowerCase() || []);
  const { bucket, key } = parseUnsignedAddress(exchange, options.settings.domains);
  const isSigned = !isUnsigned(exchange) || fields.includes("authorization");
  if (isSigned) await options.service.buckets.catchUp().catch(ignoreUnavailable);
  const publicRules = isSigned ? undefined : publicRulesOf(options, await findPublic(bucket), method);
  // A POST to the bucket may be a form upload. Its signature is in the body, so it may be signed although it looks
  // anonymous.
  const isAnonymous = publicRules !== undefined && !(method === "POST" && key === "");
  if (isAnonymous)
    for (const field of ["Origin", "Access-Control-Request-Headers", "Access-Control-Request-Method"])
      varyBy(response, field);
  const permit = isAnonymous
    ? decideCors(publicRules, { origin, method, fields })
    : await decideForAnyOwner(options, exchange, { origin, method, bucket }, publicRules);
  setCorsHeaders(options, exchange, permit);
  if (permit === undefined && isAnonymous)
    throw new S3Error("AccessDenied", "CORSResponse: the bucket's CORS rules do not allow this request");
  const maxAge = permit?.rule.MaxAgeSeconds?.[0];
  const allowedFields = isAnonymous ? requested : (requested ?? "*");
  sendEmpty(exchange, 200, {
    ...(permit && allowedFields !== undefined && { "Access-Control-Allow-Headers": allowedFields }),
    ...(maxAge !== undefined && { "Access-Control-Max-Age": maxAge }),
  });
}

/** Lets a page that passes the preflight read an error such as that of an expired link. */
export async function setCorsOfEarlyError(options: S3Options, exchange: Exchange): Promise<void> {
  const { request, response } = exchange;
  const { headers, method } = request;
  const { origin } = headers;
  if (origin === undefined || method === "OPTIONS" || response.locals.isCorsDecided) return;
  const { bucket } = parseUnsignedAddress(exchange, options.settings.domains);
  const permit = await decideForAnyOwner(options, exchange, { origin, method, bucket });
  if (!response.headersSent) setCorsHeaders(options, exchange, permit);
}

/** The rules of a public bucket, if it takes unsigned requests with this method. */
function publicRulesOf({ service }: S3Options, grant: Grant | undefined, method: string) {
  if (grant?.anonymous === undefined) return undefined;
  const { folder, followsPolicy } = grant.anonymous;
  const isOpen = method === "GET" || method === "HEAD" || followsPolicy?.allowsWrites === true;
  return isOpen ? corsRulesOf(service.buckets.settings(grant, folder)) : undefined;
}
