/**
 * Chooses the transport for each request: `fetch` for small bodies, and `node:http` or `XMLHttpRequest` for large or
 * streamed uploads.
 */

import { runtimeModule } from "../base/runtime-module.ts";
import { Browser, uploadByBrowser } from "./browser-upload.ts";
import { fetchTransport } from "./fetch.ts";
import { type NodeHttp, NodeUpload, sendBytes } from "./node-upload.ts";
import { isStreamed, type Transport } from "./request.ts";

/** Bodies up to this size go through `fetch`, which a program may have redirected to a proxy or a mock. */
const smallBytes = 256 * 1024;

/** Returns the transport that is used unless the caller supplies its own `fetch`. */
export function platformTransport(): Transport {
  const viaFetch = fetchTransport(globalThis.fetch.bind(globalThis));
  return (request) => {
    const { body, url } = request;
    const isSmall = body === undefined || typeof body === "string" || (!isStreamed(body) && body.length <= smallBytes);
    if (isSmall) return viaFetch(request);
    const http = runtimeModule<NodeHttp>(url.startsWith("https:") ? "node:https" : "node:http");
    if (http !== undefined)
      return isStreamed(body) ? new NodeUpload(http, request).run(body) : sendBytes(http, request, body);
    if (isStreamed(body) && Browser !== undefined) return uploadByBrowser(request, body);
    return viaFetch(request);
  };
}
