/**
 * The upload transport for browsers. It uses `XMLHttpRequest`, which can send a Blob from disk over any connection and
 * report progress. A browser's `fetch` streams a body only over HTTP/2, and reports no progress.
 */

import { toReadableStream } from "../base/source.ts";
import type { OutgoingRequest, StreamedBody } from "./request.ts";

/** The part of a browser's `XMLHttpRequest` that is used here. */
interface BrowserRequest {
  responseType: "arraybuffer";
  readonly status: number;
  readonly response: ArrayBuffer;
  readonly upload: { onprogress: ((event: { readonly loaded: number }) => void) | null };
  onload: (() => void) | null;
  onerror: (() => void) | null;
  open(method: string, url: string): void;
  setRequestHeader(name: string, value: string): void;
  getAllResponseHeaders(): string;
  send(body: Blob): void;
  abort(): void;
}

/** Undefined outside of browsers. */
export const { XMLHttpRequest: Browser } = globalThis as { readonly XMLHttpRequest?: new () => BrowserRequest };

/** Sends one upload. A stream is first buffered in a Blob. */
export async function uploadByBrowser(
  request: OutgoingRequest,
  { chunks, blob, onSent }: StreamedBody,
): Promise<Response> {
  if (blob === undefined) return await sendBlob(request, await new Response(toReadableStream(chunks)).blob(), onSent);
  let isDone = false;
  const response = sendBlob(request, blob, onSent).finally(() => {
    isDone = true;
  });
  response.catch(() => undefined); // awaited below
  // The browser reads the Blob itself. Reading `chunks` in parallel hashes the same bytes, and stops early on a
  // refusal.
  for await (const _ of chunks) if (isDone && !(await response).ok) break;
  return await response;
}

function sendBlob(
  { method, url, headers, signal }: OutgoingRequest,
  blob: Blob,
  onSent: (bytes: number) => void,
): Promise<Response> {
  return new Promise((resolve, reject) => {
    if (Browser === undefined)
      throw new TypeError("XMLHttpRequest is not available: this upload method requires a browser");
    signal.throwIfAborted();
    const xhr = new Browser();
    const onAbort = () => {
      xhr.abort();
      reject(signal.reason);
    };
    const end = () => signal.removeEventListener("abort", onAbort);
    signal.addEventListener("abort", onAbort);
    xhr.open(method, url);
    xhr.responseType = "arraybuffer";
    // Browsers set `Content-Length` themselves and reject it here.
    for (const [name, value] of Object.entries(headers))
      if (name !== "content-length") xhr.setRequestHeader(name, value);
    // With this header, a node that rejects the credentials does not trigger the browser's login dialog.
    xhr.setRequestHeader("x-requested-with", "XMLHttpRequest");
    xhr.upload.onprogress = ({ loaded }) => onSent(loaded);
    xhr.onload = () => {
      end();
      const body = xhr.response.byteLength === 0 ? null : xhr.response; // a 204 must have no body
      resolve(new Response(body, { status: xhr.status, headers: fieldsOf(xhr.getAllResponseHeaders()) }));
    };
    xhr.onerror = () => {
      end();
      reject(new TypeError("the connection broke or could not be established"));
    };
    xhr.send(blob);
  });
}

/** Parses the output of `getAllResponseHeaders`. */
function fieldsOf(lines: string): [string, string][] {
  return lines
    .trim()
    .split("\r\n")
    .map((line) => [line.slice(0, line.indexOf(":")), line.slice(line.indexOf(":") + 1).trim()]);
}
