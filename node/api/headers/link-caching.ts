/**
 * Keeps the answers to links out of shared caches, which would go on serving them after the link has ended. A cache such
 * as Cloudflare's stores a response without `Cache-Control`, and ignores `Vary`.
 */

import type { OutgoingHttpHeader } from "node:http";

/** Only the reader's own cache may store the response, and it must ask again before each use. */
export const privateCaching = "private, no-cache";

/**
 * Returns the headers with a `Cache-Control` that forbids shared caches, even if the file's own header allows them.
 * Both lists have alternating names and values.
 */
export function withPrivateCaching(headers: readonly (OutgoingHttpHeader | undefined)[]): OutgoingHttpHeader[] {
  let caching = privateCaching;
  const others = headers.flatMap((value, at) => {
    if (at % 2 === 0 || value === undefined) return [];
    const name = String(headers[at - 1]);
    if (name.toLowerCase() !== "cache-control") return [name, value];
    caching = madePrivate(String(value));
    return [];
  });
  return [...others, "Cache-Control", caching];
}

function madePrivate(field: string): string {
  if (field === "no-store") return field;
  const directives = field.split(",").map((directive) => directive.trim());
  return ["private", ...directives.filter((each) => !/^(?:public|private|s-maxage|$)/i.test(each))].join(", ");
}
