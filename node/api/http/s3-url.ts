/** Works out the URLs for S3 and for share links that the HTTP API advertises to clients. */

import { baseUrlOf, isWildcardAddress } from "../../base/addresses.ts";
import { pathStyleHost } from "../bucket-host.ts";
import type { ApiOptions } from "../options.ts";
import { namesPort } from "../proxy-signs.ts";

/** The optional fields are absent while the node is starting. */
export type S3UrlOptions = Pick<ApiOptions, "self"> &
  Partial<Pick<ApiOptions, "config" | "s3" | "endpoints" | "certificate" | "shareLinks">>;

/**
 * Returns the configured S3 URL, if there is one. Otherwise builds a URL from the S3 port and the client's `Host`
 * header (`host`), or from S3's own address if that differs from the API's. Returns null if this node does not serve
 * S3.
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
    { host: pathStyleHost(hasOwnName ? s3.host : (requestedHost ?? s3.host), config?.s3?.domains), port: s3.port },
    { isSecure: certificate !== undefined },
  );
}

type Requested = { readonly protocol?: string | undefined; readonly host?: string | undefined };

/** Where the API port serves share links to one caller. */
export interface LinkAddress {
  /** The URL by which the request arrived. Behind an untrusted proxy, only its host is right. */
  readonly url: string;
  /** The same URL, with the host for which links are signed. */
  readonly signedUrl: string;
  /**
   * False if only a proxy is the reason to use the API port. A caller must then ask for such links, because only the
   * caller knows the proxy's scheme and path.
   */
  readonly isConfigured: boolean;
}

/** Returns undefined if share links use `s3Url`. */
export function linkAddress(options: S3UrlOptions, { protocol, host = "" }: Requested): LinkAddress | undefined {
  const { config, shareLinks, self, endpoints, certificate } = options;
  if (shareLinks === undefined || config?.s3?.url !== undefined) return undefined;
  const api = endpoints?.().find(({ id }) => id === self)?.api;
  const isDirect = api === undefined || namesPort(host, api.port, certificate !== undefined);
  const isConfigured = config?.s3?.linksOnApiPort === true;
  if (isDirect && !isConfigured) return undefined;
  return addressOnApiPort(options, { protocol, host }, isConfigured);
}

/** Also for a caller who could reach S3. Undefined if the API port serves no links, or the host is not valid. */
export function addressOnApiPort(
  options: S3UrlOptions,
  request: Requested,
  isConfigured: boolean,
): LinkAddress | undefined {
  const { config, shareLinks } = options;
  const url = shareLinks && (requestedConsoleUrl(options, request.host) ?? requestedOrigin(request));
  if (url === undefined) return undefined;
  const signed = new URL(url);
  signed.hostname = pathStyleHost(signed.hostname, config?.s3?.domains);
  return { url, signedUrl: signed.href.replace(/\/$/, ""), isConfigured };
}

/** Undefined without a `consoleUrl`, or if S3 has a public address of its own. */
export function addressOnConsoleUrl(options: S3UrlOptions): LinkAddress | undefined {
  const { consoleUrl, s3 } = options.config ?? {};
  if (consoleUrl === undefined || s3?.url !== undefined) return undefined;
  return addressOnApiPort(options, { host: new URL(consoleUrl).host }, true);
}

/** Behind an untrusted proxy, only its host is right. Undefined if the host is not valid. */
export function requestedOrigin({ protocol, host = "" }: Requested): string | undefined {
  return URL.parse(`${protocol === "https" ? "https" : "http"}://${host}/`)?.origin;
}

/** Returns the configured `consoleUrl` if `host` is its host. The server may be reached at other addresses too. */
export function requestedConsoleUrl({ config }: S3UrlOptions, host: string | undefined): string | undefined {
  const url = config?.consoleUrl;
  return url !== undefined && new URL(url).host === host ? url : undefined;
}
