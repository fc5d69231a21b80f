import { baseUrlOf, isWildcardAddress } from "../../base/addresses.ts";
import type { ApiOptions } from "../options.ts";

/** What is known of this node's S3; nothing while the node starts. */
export type S3UrlOptions = Pick<ApiOptions, "self"> &
  Partial<Pick<ApiOptions, "config" | "s3" | "endpoints" | "certificate">>;

/**
 * Where S3 answers: as configured, or else under the name by which a client reached this node as `host`, a `Host` field, unless S3 has an address
 * of its own. Null where it does not.
 */
export function s3Url(
  { config, s3, self, endpoints, certificate }: S3UrlOptions,
  host: string | undefined,
): string | null {
  const configured = config?.s3?.url;
  if (configured !== undefined || s3 === undefined) return configured ?? null;
  const api = endpoints?.().find(({ id }) => id === self)?.api;
  const requestedHost = URL.parse(`http://${host ?? ""}`)?.hostname.replace(/^\[|\]$/g, "");
  const hasOwnName = api !== undefined && api.host !== s3.host && !isWildcardAddress(s3.host);
  return baseUrlOf(
    { host: hasOwnName ? s3.host : (requestedHost ?? s3.host), port: s3.port },
    { isSecure: certificate !== undefined },
  );
}
