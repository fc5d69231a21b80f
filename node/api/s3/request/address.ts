/**
 * Determines the bucket and key of an S3 request from its host and path. Supports path-style and virtual-hosted-style
 * URLs, also behind a proxy.
 */

import type { IncomingHttpHeaders } from "node:http";
import { bucketFromHost } from "../../bucket-host.ts";
import type { Exchange } from "../../exchange.ts";
import { percentDecode, type RequestTarget } from "../../request-target.ts";
import { varyBy } from "../../response.ts";

/** The bucket and key that a request addresses. */
export interface Address {
  readonly bucket: string;
  readonly key: string;
  /** The bucket, if the host names it rather than the path. */
  readonly bucketOfHost: string | undefined;
  /** The hosts that the client may have signed, most likely first. A proxy may have rewritten the Host header. */
  readonly hosts: readonly string[];
}

/**
 * Parses `/<bucket>/<key>`, or `/<key>` if the host is `<bucket>.<domain>`. Trusts `X-Forwarded-Host` from any peer, so
 * use it for requests whose signature covers the host. With `isPathStyle`, the host names no bucket, and a signature for
 * a host that would name one is not accepted.
 * @throws {DepositoError} `invalid-name` if the path is not percent-encoded UTF-8
 */
export function parseAddress(
  { path }: Pick<RequestTarget, "path">,
  headers: IncomingHttpHeaders,
  domains: readonly string[],
  { isPathStyle = false }: { readonly isPathStyle?: boolean } = {},
): Address {
  const { host = "", "x-forwarded-host": forwardedHost = "", "x-forwarded-port": forwardedPort = "" } = headers;
  const [firstForwarded = ""] = String(forwardedHost).split(",");
  const forwarded = firstForwarded.trim();
  const usesForwardedHost =
    bucketFromHost(host, domains) === undefined && bucketFromHost(forwarded, domains) !== undefined;
  const bucketOfHost = isPathStyle ? undefined : bucketFromHost(usesForwardedHost ? forwarded : host, domains);
  const ports = [/:\d+$/.exec(host)?.[0], /:\d+$/.exec(forwarded)?.[0], `:${String(forwardedPort)}`].filter((port) =>
    /^:\d+$/.test(port ?? ""),
  );
  const domainHosts = domains.flatMap((domain) => ["", ...ports].map((port) => `${domain}${port ?? ""}`));
  // Accept a different host in the signature only if it addresses the same object.
  const others = [forwarded, ...domainHosts].filter((candidate) => candidate !== "" && candidate !== host);
  const hosts = [host, ...others].filter((candidate) => bucketFromHost(candidate, domains) === bucketOfHost);
  const decoded = percentDecode(path.slice(1), "invalid-name");
  if (bucketOfHost !== undefined) return { bucket: bucketOfHost, key: decoded, bucketOfHost, hosts };
  const slash = decoded.indexOf("/");
  const [bucket, key] = slash === -1 ? [decoded, ""] : [decoded.slice(0, slash), decoded.slice(slash + 1)];
  return { bucket, key, bucketOfHost, hosts };
}

/**
 * Like `parseAddress`, for an unsigned request, whose response a cache may serve to others. Express takes
 * `request.host` from `X-Forwarded-Host` only if the peer is in `trustedProxies`.
 * @throws as `parseAddress` does
 */
export function parseUnsignedAddress({ request, response, target }: Exchange, domains: readonly string[]): Address {
  // Even a trusted proxy may forward the value that its client sent.
  if (domains.length > 0) varyBy(response, "X-Forwarded-Host");
  return parseAddress(target, { host: request.headers.host, "x-forwarded-host": request.host }, domains);
}
