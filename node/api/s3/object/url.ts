import type { Request } from "express";

/** Where an object is, as the client or the proxy before this node knows it; `path` is percent-encoded. Programs hand it on as a link. */
export function objectUrl({ protocol, headers }: Pick<Request, "protocol" | "headers">, path: string): string {
  return `${protocol}://${headers.host}${path}`;
}
