/**
 * The transport over `node:http`. Compared with `fetch`, it has `Expect: 100-continue` and progress reports, makes
 * fewer copies, and loads in a quarter of the time. The `deposito` command sends every request through it. The library
 * on its own uses it only for large bodies.
 */

import { runtimeModule } from "../base/runtime-module.ts";
import { type NodeMessage, NodeResponse } from "./node-response.ts";
import { type IncomingResponse, isStreamed, type OutgoingRequest, type StreamedBody } from "./request.ts";

/**
 * The part of `node:http` and `node:https` that is used here. Importing their real types would force browser projects
 * to install Node's types.
 */
export interface NodeHttp {
  request(
    url: string,
    options: { readonly method: string; readonly headers: Record<string, string>; readonly signal: AbortSignal },
  ): NodeRequest;
}

interface NodeRequest {
  on(event: "error", listener: (error: Error) => void): this;
  on(event: "socket", listener: (socket: NodeSocket) => void): this;
  on(event: "drain", listener: () => void): this;
  once(event: "response", listener: (response: NodeMessage) => void): this;
  once(event: "continue" | "close", listener: () => void): this;
  flushHeaders(): void;
  write(bytes: Uint8Array, onTaken?: () => void): boolean;
  end(): void;
  destroy(error?: Error): void;
}

interface NodeSocket {
  readonly connecting: boolean;
  once(event: "connect" | "secureConnect" | "close", listener: () => void): this;
}

/** Sends a request with `node:http` or `node:https`. Call it only in a runtime that has those modules. */
export function sendByNode(request: OutgoingRequest): Promise<IncomingResponse> {
  const { body, url } = request;
  const http = runtimeModule(url.startsWith("https:") ? "node:https" : "node:http") as NodeHttp;
  if (isStreamed(body)) return new NodeUpload(http, request).run(body);
  return sendBytes(http, request, typeof body === "string" ? new TextEncoder().encode(body) : body);
}

/**
 * Adds default headers, as `fetch` does: no cache may answer, and the response may be compressed unless it is a range.
 */
function fieldsOf(headers: OutgoingRequest["headers"]): Record<string, string> {
  const coding = "range" in headers ? "identity" : "gzip";
  return { "user-agent": "node", "cache-control": "no-cache", "accept-encoding": coding, ...headers };
}

/** The time allowed for the DNS lookup, the connection and the TLS handshake together. `fetch` has the same limit. */
const connectMs = 10_000;

/**
 * Resolves with the response. A connection that cannot be made fails with the same code as in `fetch`, which tells the
 * retry logic that nothing was sent.
 */
function responseOf(request: NodeRequest, url: string): Promise<NodeMessage> {
  let isConnecting = false;
  request.on("socket", (socket) => {
    if (!socket.connecting) return; // kept open from an earlier request
    isConnecting = true;
    const timer = setTimeout(
      () => request.destroy(Object.assign(new Error("the connection timed out"), { code: "UND_ERR_CONNECT_TIMEOUT" })),
      connectMs,
    );
    socket.once("close", () => clearTimeout(timer));
    socket.once(url.startsWith("https:") ? "secureConnect" : "connect", () => {
      isConnecting = false;
      clearTimeout(timer);
    });
  });
  return new Promise((resolve, reject) => {
    request.once("response", resolve).on("error", (error) => reject(isConnecting ? withTlsCode(error) : error));
  });
}

/**
 * Gives a failed TLS handshake its `ERR_SSL_…` code. If a write is waiting for the handshake, Node reports only
 * `EPROTO`, and has OpenSSL's reason in the message.
 */
function withTlsCode(error: Error): Error {
  const reason = /EPROTO .*:SSL routines:[^:]*:([^:]+)/.exec(error.message)?.[1];
  if (reason === undefined) return error;
  return Object.assign(error, { code: `ERR_SSL_${reason.toUpperCase().replaceAll(" ", "_")}` });
}

/** Kept small, so that activity is reported often enough on a slow connection. */
const chunkBytes = 64 * 1024;

/** Sends an in-memory body, or none. `fetch` would copy the bytes twice and would not report activity. */
export async function sendBytes(
  http: NodeHttp,
  { method, url, headers, signal, onActivity }: Omit<OutgoingRequest, "body">,
  bytes: Uint8Array | undefined,
): Promise<IncomingResponse> {
  const length = bytes && { "content-length": String(bytes.length) };
  const request = http.request(url, { method, headers: { ...fieldsOf(headers), ...length }, signal });
  const response = responseOf(request, url);
  let isDone = false;
  let isSent = false;
  const send = async (all: Uint8Array) => {
    for (let offset = 0; offset < all.length && !isDone; offset += chunkBytes) {
      await new Promise<void>((resolve) => {
        request.write(all.subarray(offset, offset + chunkBytes), () => resolve());
      });
      if (!isDone) onActivity?.();
    }
    if (isDone) return;
    request.end();
    isSent = true;
  };
  void send(bytes ?? new Uint8Array());
  try {
    // If the node has responded early, drop the rest.
    return new NodeResponse(await response, () => isSent || request.destroy());
  } finally {
    isDone = true;
  }
}

/** How long to wait for `100 Continue`, which a proxy may drop. After that, the body is sent anyway. */
const continueMs = 2000;

/**
 * One streamed upload with `Expect: 100-continue`, which `fetch` does not support. If the node responds with a refusal
 * or `unchanged`, no bytes are transferred, and a single-use stream stays unread.
 */
export class NodeUpload {
  readonly #request: NodeRequest;
  readonly #response: Promise<NodeMessage>;
  /** Set once the request has a response or has failed, so that no more of the body is needed. */
  #isDone = false;
  #isSent = false;
  #wake: () => void = () => undefined;

  constructor(http: NodeHttp, { method, url, headers, signal, onActivity }: Omit<OutgoingRequest, "body">) {
    const fields = { ...fieldsOf(headers), expect: "100-continue" };
    this.#request = http.request(url, { method, headers: fields, signal });
    const end = () => {
      this.#isDone = true;
      this.#wake();
    };
    this.#response = responseOf(this.#request, url);
    this.#response.catch(() => undefined); // `run` awaits it later
    this.#request
      .once("response", end)
      .once("close", end)
      .once("continue", () => {
        // On a slow connection, `100 Continue` can arrive long after the last byte was written.
        onActivity?.();
        this.#wake();
      })
      .on("drain", () => this.#wake());
  }

  async run(body: StreamedBody): Promise<IncomingResponse> {
    try {
      this.#request.flushHeaders();
      const timer = setTimeout(() => this.#wake(), continueMs);
      await this.#waitForWake().finally(() => clearTimeout(timer));
      const sending = this.#send(body);
      // A refusal, failure or abort must not wait for a stalled source.
      await Promise.race([
        sending,
        this.#response.then(({ statusCode = 0 }) => (statusCode < 300 ? sending : undefined)),
      ]);
      // If the node has responded early, drop the rest.
      return new NodeResponse(await this.#response, () => this.#isSent || this.#request.destroy());
    } catch (error) {
      this.#request.destroy();
      throw error;
    }
  }

  async #send({ chunks, onSent }: StreamedBody): Promise<void> {
    if (this.#isDone) return;
    let bytes = 0;
    for await (const chunk of chunks) {
      if (this.#isDone) return;
      if (!this.#request.write(chunk)) await this.#waitForWake();
      bytes += chunk.byteLength;
      onSent(bytes);
    }
    this.#request.end();
    this.#isSent = true;
  }

  /** Resolves when the connection can accept more data, or has closed. */
  #waitForWake(): Promise<void> {
    return new Promise((resolve) => {
      this.#wake = resolve;
    });
  }
}
