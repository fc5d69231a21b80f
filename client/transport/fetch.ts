import { toReadableStream } from "../base/source.ts";
import { isStreamed, type OutgoingRequest, type StreamedBody, type Transport } from "./request.ts";

/** By `fetch`, the runtime's own or another. */
export function fetchTransport(fetch: typeof globalThis.fetch): Transport {
  return ({ method, url, headers, body, signal }: OutgoingRequest) => {
    const sent: RequestInit & { duplex?: "half" } = isStreamed(body)
      ? { body: toReadableStream(counted(body)), duplex: "half" }
      : { body: body ?? null };
    const request: RequestInit = {
      method,
      headers,
      signal,
      ...sent,
      // Credentials are in the header fields. With `include` a browser would show its own login dialog after a refusal.
      credentials: "omit",
      cache: "no-store",
      redirect: "manual",
    };
    return fetch(url, request);
  };
}

async function* counted({ chunks, onSent }: StreamedBody): AsyncGenerator<Uint8Array> {
  let bytes = 0;
  for await (const chunk of chunks) {
    yield chunk;
    bytes += chunk.byteLength;
    onSent(bytes);
  }
}
