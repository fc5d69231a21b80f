/** Sends one request, however malformed, on a raw socket and reads its response. */

import { connect } from "node:net";

/** A request as it is sent. Each character of its strings is one byte. */
export interface RawRequest {
  readonly protocol: "http" | "s3";
  readonly method: string;
  readonly target: string;
  readonly headers: readonly (readonly [name: string, value: string])[];
  readonly body: string;
}

export interface RawResponse {
  /** 0 if the connection closed without a response. */
  readonly status: number;
  readonly head: string;
  readonly body: string;
  /** The node closed the connection before its response was complete, although it had the whole request. */
  readonly isTruncated: boolean;
}

export function headOf({ method, target, headers }: RawRequest): string {
  return `${method} ${target} HTTP/1.1\r\n${headers.map(([name, value]) => `${name}: ${value}\r\n`).join("")}\r\n`;
}

export function headerIn({ head }: Pick<RawResponse, "head">, name: string): string | undefined {
  return new RegExp(`\r\n${name}: ([^\r]*)`, "i").exec(head)?.[1];
}

/** Sends a request on a new raw connection, because HTTP libraries refuse to send most malformed requests. */
export function exchange(port: number, request: RawRequest): Promise<RawResponse> {
  const { promise, resolve } = Promise.withResolvers<RawResponse>();
  const socket = connect({ host: "127.0.0.1", port, noDelay: true }).setEncoding("latin1");
  const reader = new ResponseReader(request.method);
  // A node that has refused a request need not read the rest of it, and the reset may overtake its response.
  let isFullySent = isFramed(request);
  socket.on("error", () => {
    isFullySent = false;
  });
  socket.on("data", (text: string) => {
    if (!reader.add(text)) return;
    resolve({ ...reader.response, isTruncated: false });
    // A reset avoids TIME_WAIT. Otherwise tens of thousands of requests would use up all ports.
    if (socket.writableEnded) socket.destroy();
    else socket.resetAndDestroy();
  });
  socket.on("close", () => resolve({ ...reader.response, isTruncated: isFullySent }));
  socket.write(headOf(request) + request.body, "latin1");
  // Otherwise the node would wait for the rest of a declared body that never arrives.
  if (!isFullySent) socket.end();
  return promise;
}

const lastChunk = "0\r\n\r\n";

/** Whether the body is as long as the headers declare. */
function isFramed({ headers, body }: RawRequest): boolean {
  if (headers.some(([name]) => name.toLowerCase() === "transfer-encoding")) return body.endsWith(lastChunk);
  return Number(headers.find(([name]) => name.toLowerCase() === "content-length")?.[1] ?? 0) <= body.length;
}

class ResponseReader {
  readonly response = { status: 0, head: "", body: "" };
  readonly #method: string;
  #end = "";

  constructor(method: string) {
    this.#method = method;
  }

  /** Returns whether the response is complete. */
  add(text: string): boolean {
    const { response } = this;
    response.body += text;
    this.#end = (this.#end + text).slice(-lastChunk.length - 2);
    while (response.status < 200) {
      const headEnd = response.body.indexOf("\r\n\r\n");
      if (headEnd === -1) return false;
      response.head = response.body.slice(0, headEnd);
      response.body = response.body.slice(headEnd + 4);
      response.status = Number(response.head.slice(9, 12));
    }
    if (this.#method === "HEAD" || headerIn(response, "content-type")?.startsWith("text/event-stream")) return true;
    if (headerIn(response, "transfer-encoding") === "chunked") return this.#end === `\r\n${lastChunk}`;
    return response.body.length >= Number(headerIn(response, "content-length") ?? 0);
  }
}
