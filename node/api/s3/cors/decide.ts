/** The one CORS decision of the S3 API, for preflights, requests and errors alike. */

import { matchesWildcard } from "../../../base/wildcard.ts";
import { type CorsRule, corsMethods } from "../operations/bucket/cors.ts";

export interface CorsQuestion {
  readonly origin: string;
  readonly method: string;
  /** The request headers that the rule must allow, in lower case. */
  readonly fields?: readonly string[];
}

export interface CorsPermit {
  readonly rule: CorsRule;
  readonly allowsCredentials: boolean;
}

export const defaultExposedHeaders = ["*", "ETag", "x-amz-request-id", "x-amz-version-id"];

/**
 * The rule for buckets that have none. Allowing all origins is safe, because access needs a signature, which a browser
 * never adds by itself.
 */
export function serverRule(origins: readonly string[] = ["*"]): CorsRule {
  return {
    AllowedOrigin: [...origins],
    AllowedMethod: corsMethods,
    AllowedHeader: ["*"],
    ExposeHeader: defaultExposedHeaders,
    MaxAgeSeconds: ["3600"],
  };
}

/**
 * Returns the first rule that allows the request, if any does. Credentials do not depend on `fields`, which only a
 * preflight lists, so a preflight and its request agree on them.
 */
export function decideCors(
  rules: readonly CorsRule[],
  { origin, method, fields = [] }: CorsQuestion,
): CorsPermit | undefined {
  const patternsOf = ({ AllowedMethod = [], AllowedOrigin = [] }: CorsRule) =>
    AllowedMethod.includes(method) ? AllowedOrigin.filter((pattern) => matchesWildcard(pattern, origin)) : [];
  const allowsFields = ({ AllowedHeader = [] }: CorsRule) =>
    fields.every((name) => AllowedHeader.some((pattern) => matchesWildcard(pattern.toLowerCase(), name)));
  const rule = rules.find((candidate) => patternsOf(candidate).length > 0 && allowsFields(candidate));
  // Any site can give a page the origin `null`, with a sandboxed frame.
  return rule && { rule, allowsCredentials: origin !== "null" && rules.flatMap(patternsOf).some(namesSite) };
}

/** `https://*.example.org` names a site; `*` and `https://*` do not. */
function namesSite(pattern: string): boolean {
  return !/^[a-z]*:?\/*\*$/.test(pattern);
}
