/** Tells from a request's headers whether a browser sent it, and for which kind of page. */

import type { IncomingHttpHeaders } from "node:http";

/** Other programs may send `Origin` too, and Node's `fetch` sends `Sec-Fetch-Mode`. */
export function isFromBrowser(headers: IncomingHttpHeaders): boolean {
  return "sec-fetch-site" in headers || headers["user-agent"]?.startsWith("Mozilla/") === true;
}

/** Browsers send no `Sec-Fetch-Site` over plain HTTP, where the host has to decide. */
export function hasOtherOrigin(headers: IncomingHttpHeaders): boolean {
  const { origin, host, "sec-fetch-site": site, "x-forwarded-host": forwarded } = headers;
  if (typeof site === "string") return site !== "same-origin" && site !== "none";
  if (origin === undefined) return false;
  const hosts = [host ?? "", ...String(forwarded ?? "").split(",")].map(withoutPort);
  return !hosts.includes(withoutPort(origin.replace(/^https?:\/\//, "")));
}

/** Whether a browser reports the request as failed unless the response has CORS headers. False for an HTML form. */
export function needsCorsHeaders(headers: IncomingHttpHeaders): boolean {
  // Over plain HTTP, only `Upgrade-Insecure-Requests` marks a navigation.
  const mode = headers["sec-fetch-mode"] ?? ("upgrade-insecure-requests" in headers ? "navigate" : "cors");
  return mode === "cors" && isFromBrowser(headers) && hasOtherOrigin(headers);
}

/** Whether the content type is one that a browser sends to another origin without a preflight. */
export function hasFormType({ "content-type": type = "text/plain" }: IncomingHttpHeaders): boolean {
  return /^(text\/plain|application\/x-www-form-urlencoded|multipart\/form-data)\b/i.test(type);
}

/** Browsers omit the default port; proxies may not. */
function withoutPort(host: string): string {
  return host
    .trim()
    .toLowerCase()
    .replace(/:(80|443)$/, "");
}
