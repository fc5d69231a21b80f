/**
 * The upload transport for Node.js. It sends large bodies with `node:http` instead of `fetch`, to get
 * `Expect: 100-continue`, progress reports and fewer copies.
 */

import type { OutgoingRequest, StreamedBody } from "./request.ts";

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
  on(event: "drain", listener: () => void): this;
  once(event: "response", listener: (response: NodeResponse) => void): this;
  once(event: "continue" | "close", listener: () => void): this;
  flushHeaders(): void;
  write(bytes: Uint8Array, onTaken?: () => void): boolean;
  end(): void;
  destroy(): void;
}

interface NodeResponse {
  readonly statusCode?: number | undefined;
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  setEncoding(encoding: "utf8"): this;
  toArray(): Promise<string[]>;
}

/** Kept small, so that activity is reported often enough on a slow connection. */
const chunkBytes = 64 * 1024;

/** Sends an in-memory body. `fetch` would copy the bytes twice and would not report activity. */
export async function sendBytes(
  http: NodeHttp,
  { method, url, headers, signal, onActivity }: Omit<OutgoingRequest, "body">,
  bytes: Uint8Array,
): Promise<Response> {
  const fields = { ...Object.fromEntries(headers), "content-length": String(bytes.length) };
  const request = http.request(url, { method, headers: fields, signal });
  const response = new Promise<NodeResponse>((resolve, reject) => {
    request.once("response", resolve).on("error", reject);
  });
  let isDone = false;
  const send = async () => {
    for (let offset = 0; offset < bytes.length && !isDone; offset += chunkBytes) {
      await new Promise<void>((resolve) => {
        request.write(bytes.subarray(offset, offset + chunkBytes), () => resolve());
      });
      if (!isDone) onActivity?.();
    }
    if (isDone) return;
    request.end();
    isDone = true;
  };
  void send();
  try {
    return await toFetchResponse(await response);
  } finally {
    if (!isDone) request.destroy(); // the node responded early or failed; drop the rest
    isDone = true;
  }
}

async function toFetchResponse(response: NodeResponse): Promise<Response> {
  const headers = Object.entries(response.headers).map(([name, value]): [string, string] => [name, String(value)]);
  const text = (await response.setEncoding("utf8").toArray()).join("");
  return new Response(text === "" ? null : text, { status: response.statusCode ?? 0, headers });
}

/** How long to wait for `100 Continue`, which a proxy may drop. After that, the body is sent anyway. */
const continueMs = 2000;

/**
 * One streamed upload with `Expect: 100-continue`, which `fetch` does not support. If the node responds with a refusal
 * or `unchanged`, no bytes are transferred, and a single-use stream stays unread.
 */
export class NodeUpload {
  readonly #request: NodeRequest;
  readonly #response: Promise<NodeResponse>;
  /** Set once the request has a response or has failed, so that no more of the body is needed. */
  #isDone = false;
  #isSent = false;
  #wake: () => void = () => undefined;

  constructor(http: NodeHttp, { method, url, headers, signal, onActivity }: Omit<OutgoingRequest, "body">) {
    const fields = { ...Object.fromEntries(headers), expect: "100-continue" };
    this.#request = http.request(url, { method, headers: fields, signal });
    const end = () => {
      this.#isDone = true;
      this.#wake();
    };
    this.#response = new Promise((resolve, reject) => {
      this.#request.once("response", resolve).on("error", reject);
    });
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

  async run(body: StreamedBody): Promise<Response> {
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
      return await toFetchResponse(await this.#response);
    } finally {
      if (!this.#isSent) this.#request.destroy(); // the node responded early or failed; drop the rest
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
