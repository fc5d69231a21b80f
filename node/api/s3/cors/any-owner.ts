/**
 * Decides CORS for a request that is not authenticated, such as a preflight. Several clients may each have a bucket
 * named `photos`, and only authentication would tell which bucket is meant.
 */

import { hasCode } from "../../../base/errors.ts";
import { prefixOf } from "../../../catalog/model/object-names.ts";
import type { Exchange } from "../../exchange.ts";
import type { S3Options } from "../exchange.ts";
import { type CorsRule, corsRulesOf } from "../operations/bucket/cors.ts";
import { type CorsPermit, type CorsQuestion, decideCors, serverRule } from "./decide.ts";

/** Allows what the server's list allows, or the rules of any bucket that the request may mean. */
export async function decideForAnyOwner(
  options: S3Options,
  exchange: Exchange,
  { bucket, ...question }: CorsQuestion & { readonly bucket: string },
  publicRules: readonly CorsRule[] = [],
): Promise<CorsPermit | undefined> {
  const { service, settings } = options;
  let permit = decideCors(publicRules, question);
  const consider = (rules: readonly CorsRule[] = []) => {
    const next = decideCors(rules, question);
    if (permit === undefined || (next?.allowsCredentials && !permit.allowsCredentials)) permit = next;
  };
  try {
    for await (const page of service.buckets.settingsByName(prefixOf(bucket), await keyOfLink(options, exchange))) {
      for (const each of page) consider(corsRulesOf(each));
      await exchange.throttle.next();
    }
  } catch (error) {
    ignoreUnavailable(error);
  }
  consider([serverRule(settings.corsOrigins)]);
  return permit;
}

/** The id of the key that a presigned link names, unverified. For a temporary key, the id of its parent. */
async function keyOfLink({ sessions }: S3Options, { target }: Exchange): Promise<string | undefined> {
  const query = new URLSearchParams(target.query);
  const accessKey = query.get("X-Amz-Credential")?.split("/")[0] ?? query.get("AWSAccessKeyId") ?? undefined;
  const token = query.get("X-Amz-Security-Token") ?? query.get("x-amz-security-token");
  if (accessKey === undefined || token === null) return accessKey;
  return (await sessions?.openKey(accessKey, token))?.id ?? accessKey;
}

/**
 * Lets a preflight go on while the cluster is unavailable. A browser reports a failed preflight only as a network
 * error, whereas the page can read a 503 in response to the actual request.
 */
export function ignoreUnavailable(error: unknown): void {
  if (!hasCode(error, "no-quorum") && !hasCode(error, "too-many-requests")) throw error;
}
