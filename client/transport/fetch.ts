/** The default transport: sends a request with the runtime's `fetch`, or with one that the caller supplies. */

import { toReadableStream } from "../base/source.ts";
import { Browser } from "./browser-upload.ts";
import { isStreamed, type OutgoingRequest, type StreamedBody, type Transport } from "./request.ts";

export function fetchTransport(fetch: typeof globalThis.fetch): Transport {
  return ({ method, url, headers, body, signal }: OutgoingRequest) => {
    const sent: RequestInit & { duplex?: "half" } = isStreamed(body)
      ? { body: toReadableStream(counted(body)), duplex: "half" }
      : { body: wholeBody(body) };
    const request: RequestInit = {
      method,
      headers: new Headers(headers),
      signal,
      ...sent,
      // The credentials are already in the headers. With `include`, a browser would show its login dialog after a
      // refusal.
      credentials: "omit",
      cache: "no-store",
      redirect: "manual",
    };
    return fetch(url, request);
  };
}

/** While its developer tools are attached, a browser copies an array for them, which is ten times slower than a blob. */
function wholeBody(body: Exclude<OutgoingRequest["body"], StreamedBody>): NonNullable<RequestInit["body"]> | null {
  return body instanceof Uint8Array && Browser !== undefined ? new Blob([body]) : (body ?? null);
}

async function* counted({ chunks, onSent }: StreamedBody): AsyncGenerator<Uint8Array> {
  let bytes = 0;
  for await (const chunk of chunks) {
    yield chunk;
    bytes += chunk.byteLength;
    onSent(bytes);
  }
}
