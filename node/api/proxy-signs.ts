/**
 * Recognizes requests that a proxy has passed on or changed. Anyone can fake these signs, so they only choose the words
 * of a refusal, an address in the response to the same request, or whether CORS is left to the proxy. They never give
 * a caller any rights.
 */

import type { IncomingMessage } from "node:http";
import { isIP } from "node:net";

export type ProxiedRequest = Pick<IncomingMessage, "headers"> & Partial<Pick<IncomingMessage, "httpVersion">>;

/** Whether the `Host` header names `port`. If not, the request came through a proxy or a port mapping. */
export function namesPort(host: string | undefined, port: number, isSecure: boolean): boolean {
  const requested = URL.parse(`${isSecure ? "https" : "http"}://${host ?? ""}`);
  return requested !== null && Number(requested.port || (isSecure ? 443 : 80)) === port;
}

/** Whether a proxy seems to have replaced `Host` with its upstream's address, without passing on the original. */
export function seemsToHaveLostHost(request: ProxiedRequest): boolean {
  const { headers } = request;
  const name = URL.parse(`http://${headers.host ?? ""}`)?.hostname ?? "";
  const isInternal = isIP(name) !== 0 || !name.includes(".");
  return seemsProxied(request) && isInternal && !("x-forwarded-host" in headers);
}

export function seemsProxied({ headers, httpVersion }: ProxiedRequest): boolean {
  // Without any settings, nginx adds no header, but speaks HTTP/1.0.
  return httpVersion === "1.0" || proxyHeaders.some((name) => name in headers);
}

const proxyHeaders = ["x-forwarded-for", "x-forwarded-host", "x-forwarded-proto", "x-real-ip", "forwarded", "via"];

export const forwardHostAdvice = "let the proxy forward Host (in nginx, proxy_set_header Host $http_host)";
