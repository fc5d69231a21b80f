/**
 * Chooses the transport for each request: `fetch` for small bodies, and `node:http` or `XMLHttpRequest` for large or
 * streamed uploads.
 */

import { runtimeModule } from "../base/runtime-module.ts";
import { Browser, uploadByBrowser } from "./browser-upload.ts";
import { fetchTransport } from "./fetch.ts";
import { sendByNode } from "./node-http.ts";
import { isStreamed, type Transport } from "./request.ts";

/** Bodies up to this size go through `fetch`, which a program may have redirected to a proxy or a mock. */
const smallBytes = 256 * 1024;

/** Returns the transport that is used unless the caller supplies its own `fetch`. */
export function platformTransport(): Transport {
  const viaFetch = fetchTransport(globalThis.fetch.bind(globalThis));
  return (request) => {
    const { body } = request;
    const isSmall = body === undefined || typeof body === "string" || (!isStreamed(body) && body.length <= smallBytes);
    if (isSmall) return viaFetch(request);
    if (runtimeModule("node:http") !== undefined) return sendByNode(request);
    if (isStreamed(body) && Browser !== undefined) return uploadByBrowser(request, body);
    return viaFetch(request);
  };
}
