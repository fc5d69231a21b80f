/**
 * Handles links to folders that a mail scanner has altered. Some scanners turn the link's `#` into `%23`. The link's
 * secret then arrives in the request's path, instead of staying in the browser.
 */

import type { Exchange } from "./exchange.ts";
import { sendEmpty } from "./response.ts";

const escapedPath = /^\/console%23(?:\/|%2F)link(?:\/|%2F)(.*)$/i;
const secretInText = /((?:#|%(?:25)*23)(?:\/|%2F)link(?:\/|%2F)link-\w+\.)[\w-]+/i;

/**
 * Sends the browser to the link as it was made, and returns false for any other request. A redirect shows no page, so
 * the escaped URL never becomes a `Referer`.
 */
export function redirectEscapedLink(exchange: Exchange): boolean {
  const { request, response, target } = exchange;
  const [, rest] = escapedPath.exec(target.path) ?? [];
  if (rest === undefined || (request.method !== "GET" && request.method !== "HEAD")) return false;
  response.locals.route = "/console";
  // The redirect is relative, because the node does not know the path under which a proxy serves it.
  const root = "../".repeat(target.path.split("/").length - 2);
  sendEmpty(exchange, 302, { Location: `${root}console#/link/${rest}`, "Cache-Control": "no-store" });
  return true;
}

/** Replaces a link's secret with `…`. Use it on a path or a name before that is logged or recorded. */
export function withoutLinkSecret(text: string): string {
  return text.replace(secretInText, "$1…");
}
