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

/**
 * One upload by a browser. Its `fetch` streams a body over HTTP/2 only, and reports no progress; the older XMLHttpRequest
 * sends a Blob from the disk over any connection, with progress. A stream is gathered in a Blob first.
 */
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
  // The browser reads the Blob itself; reading `chunks` beside it hashes the same bytes. A refusal ends that early.
  for await (const _ of chunks) if (isDone && !(await response).ok) break;
  return await response;
}

function sendBlob(
  { method, url, headers, signal }: OutgoingRequest,
  blob: Blob,
  onSent: (bytes: number) => void,
): Promise<Response> {
  return new Promise((resolve, reject) => {
    if (Browser === undefined) throw new TypeError("only browsers send Blobs by themselves");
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
    // Browsers set the length themselves, and refuse it here.
    for (const [name, value] of headers) if (name !== "content-length") xhr.setRequestHeader(name, value);
    // A node that refuses the credentials then does not ask for others with the browser's own dialog.
    xhr.setRequestHeader("x-requested-with", "XMLHttpRequest");
    xhr.upload.onprogress = ({ loaded }) => onSent(loaded);
    xhr.onload = () => {
      end();
      const body = xhr.response.byteLength === 0 ? null : xhr.response; // 204 must have none
      resolve(new Response(body, { status: xhr.status, headers: fieldsOf(xhr.getAllResponseHeaders()) }));
    };
    xhr.onerror = () => {
      end();
      reject(new TypeError("the connection broke or was never made"));
    };
    xhr.send(blob);
  });
}

/** Header fields from the lines of `getAllResponseHeaders`. */
function fieldsOf(lines: string): [string, string][] {
  return lines
    .trim()
    .split("\r\n")
    .map((line) => [line.slice(0, line.indexOf(":")), line.slice(line.indexOf(":") + 1).trim()]);
}
