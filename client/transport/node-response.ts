/** Presents a response of `node:http` as the part of `Response` that the library reads. */

import { runtimeModule } from "../base/runtime-module.ts";
import type { IncomingResponse } from "./request.ts";

// The parts of Node's modules that are used here. Their real types would force browser projects to install Node's.

interface NodeStream extends AsyncIterable<Uint8Array<ArrayBuffer>> {
  destroy(): void;
}

export interface NodeMessage {
  readonly statusCode?: number | undefined;
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
}

interface NodeStreams {
  readonly PassThrough: new () => NodeStream;
  readonly pipeline: (from: NodeMessage, to: NodeStream, onEnd: () => void) => void;
}

/**
 * Used instead of the global `Response`, whose first use loads all of `fetch`. That takes longer than Node's own start.
 */
export class NodeResponse implements IncomingResponse {
  readonly status: number;
  readonly ok: boolean;
  readonly headers: IncomingResponse["headers"];
  readonly #content: NodeStream;
  #body: ReadableStream<Uint8Array<ArrayBuffer>> | undefined;
  bodyUsed = false;

  /** `onEnd` is called once the body has arrived, or was cancelled or cut off. */
  constructor(message: NodeMessage, onEnd: () => void) {
    const { statusCode = 0, headers } = message;
    const get = (name: string) => headers[name.toLowerCase()]?.toString() ?? null;
    this.status = statusCode;
    this.ok = statusCode >= 200 && statusCode < 300;
    this.headers = { get, has: (name) => get(name) !== null };
    const { PassThrough, pipeline } = runtimeModule("node:stream") as NodeStreams;
    // `#content` buffers a small body at once, which frees the connection even if nobody reads the body.
    this.#content =
      get("content-encoding") === "gzip"
        ? (runtimeModule("node:zlib") as { createGunzip(): NodeStream }).createGunzip()
        : new PassThrough();
    pipeline(message, this.#content, onEnd);
  }

  get body(): ReadableStream<Uint8Array<ArrayBuffer>> {
    if (this.#body !== undefined) return this.#body;
    const chunks: AsyncIterator<Uint8Array<ArrayBuffer>, undefined> = this.#content[Symbol.asyncIterator]();
    this.#body = new ReadableStream<Uint8Array<ArrayBuffer>>(
      {
        pull: async (controller) => {
          this.bodyUsed = true;
          const { value } = await chunks.next();
          if (value === undefined) controller.close();
          else controller.enqueue(value);
        },
        cancel: () => this.#content.destroy(),
      },
      { highWaterMark: 0 },
    );
    return this.#body;
  }

  async text(): Promise<string> {
    this.bodyUsed = true;
    const decoder = new TextDecoder();
    let text = "";
    for await (const chunk of this.#content) text += decoder.decode(chunk, { stream: true });
    return text + decoder.decode();
  }
}
