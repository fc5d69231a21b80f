import type { IncomingHttpHeaders } from "node:http";
import type { Exchange } from "../../exchange.ts";
import { percentDecode, type RequestTarget } from "../../request-target.ts";
import { varyBy } from "../../response.ts";

/** What a request is about, by the host that its client asked. */
export interface Address {
  readonly bucket: string;
  readonly key: string;
  /** Where the bucket is named by the host, and not by the path. */
  readonly bucketOfHost: string | undefined;
  /** As the client may have signed it, the likeliest first: proxies send on another one. */
  readonly hosts: readonly string[];
}

/**
 * Which bucket and which key a request is about: `/<bucket>/<key>`, or `/<key>` where the host is `<bucket>.<domain>`.
 * Believes `X-Forwarded-Host` from any peer, so it is for requests whose signature proves the host.
 * @throws {DepositoError} `invalid-name`: the path is no percent-encoded UTF-8.
 */
export function parseAddress(
  { path }: Pick<RequestTarget, "path">,
  headers: IncomingHttpHeaders,
  domains: readonly string[],
): Address {
  const { host = "", "x-forwarded-host": forwardedHost = "", "x-forwarded-port": forwardedPort = "" } = headers;
  const [firstForwarded = ""] = String(forwardedHost).split(",");
  const forwarded = firstForwarded.trim();
  const usesForwardedHost =
    bucketFromHost(host, domains) === undefined && bucketFromHost(forwarded, domains) !== undefined;
  const bucketOfHost = bucketFromHost(usesForwardedHost ? forwarded : host, domains);
  const ports = [/:\d+$/.exec(host)?.[0], `:${String(forwardedPort)}`].filter((port) => /^:\d+$/.test(port ?? ""));
  const domainHosts = domains.flatMap((domain) => ["", ...ports].map((port) => `${domain}${port ?? ""}`));
  // Another host may stand in the signature only where it leads to the same object.
  const others = [forwarded, ...domainHosts].filter((candidate) => candidate !== "" && candidate !== host);
  const hosts = [host, ...others].filter((candidate) => bucketFromHost(candidate, domains) === bucketOfHost);
  const decoded = percentDecode(path.slice(1), "invalid-name");
  if (bucketOfHost !== undefined) return { bucket: bucketOfHost, key: decoded, bucketOfHost, hosts };
  const slash = decoded.indexOf("/");
  const [bucket, key] = slash === -1 ? [decoded, ""] : [decoded.slice(0, slash), decoded.slice(slash + 1)];
  return { bucket, key, bucketOfHost, hosts };
}

/**
 * The same for a request without a signature, whose answer a cache may give to others. Express takes `request.host` from
 * `X-Forwarded-Host` only if the peer is in `trustedProxies`.
 * @throws likewise
 */
export function parseUnsignedAddress({ request, response, target }: Exchange, domains: readonly string[]): Address {
  // A trusted proxy may pass on what its client sent.
  if (domains.length > 0) varyBy(response, "X-Forwarded-Host");
  return parseAddress(target, { host: request.headers.host, "x-forwarded-host": request.host }, domains);
}

function bucketFromHost(host: string, domains: readonly string[]): string | undefined {
  const name = host.replace(/:\d+$/, "").toLowerCase();
  // One domain may lie below another.
  const [domain] = domains
    .filter((candidate) => `.${name}`.endsWith(`.${candidate}`))
    .sort((one, other) => other.length - one.length);
  return domain === undefined || domain === name ? undefined : name.slice(0, -domain.length - 1);
}
