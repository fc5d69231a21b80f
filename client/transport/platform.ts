import { runtimeModule } from "../base/runtime-module.ts";
import { Browser, uploadByBrowser } from "./browser-upload.ts";
import { fetchTransport } from "./fetch.ts";
import { type NodeHttp, NodeUpload, sendBytes } from "./node-upload.ts";
import { isStreamed, type Transport } from "./request.ts";

/** Programs may have changed how `fetch` sends these: through a proxy, or to a mock. */
const smallBytes = 256 * 1024;

/** Uses `fetch`, and for many bytes the runtime's best way to send them, with progress if they are streamed. */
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
