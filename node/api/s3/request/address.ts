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
  const forwarded = String(forwardedHost).replace(/,.*/s, "").trim();
  const bucketOfHost = isPathStyle ? undefined : (bucketFromHost(host, domains) ?? bucketFromHost(forwarded, domains));
  const domainHosts = domains.flatMap((domain) => {
    const ports = [/:\d+$/.exec(host), /:\d+$/.exec(forwarded), /^:\d+$/.exec(`:${String(forwardedPort)}`)];
    return [domain, ...ports.flatMap((port) => (port === null ? [] : domain + port[0]))];
  });
  // Accept a different host in the signature only if it addresses the same object.
  const hosts = [host, forwarded]
    .concat(domainHosts)
    .filter(
      (each, index) =>
        (index === 0 || (each !== "" && each !== host)) && bucketFromHost(each, domains) === bucketOfHost,
    );
  const decoded = percentDecode(path.slice(1), "invalid-name");
  if (bucketOfHost !== undefined) return { bucket: bucketOfHost, key: decoded, bucketOfHost, hosts };
  const slash = decoded.indexOf("/");
  if (slash === -1) return { bucket: decoded, key: "", bucketOfHost, hosts };
  return { bucket: decoded.slice(0, slash), key: decoded.slice(slash + 1), bucketOfHost, hosts };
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
