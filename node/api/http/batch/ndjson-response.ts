/** Streams the results of a bulk request as newline-delimited JSON, with backpressure. */

import type { Exchange } from "../../exchange.ts";
import { endStartedResponse, securityHeaders, send, startResponse } from "../../response.ts";
import { waitForClient } from "../../transfer/send-bytes.ts";

/**
 * Many clients read no response until they have sent their whole request, or treat an early response as a refusal. So
 * the response is held back until the request ends, unless it grows beyond this size.
 */
const maxBufferedBytes = 1024 * 1024;

export const ndjsonMediaType = "application/x-ndjson";

const ndjsonHeaders = { "Cache-Control": "no-store", "Content-Type": ndjsonMediaType, "X-Accel-Buffering": "no" };

export class NdjsonResponse {
  readonly #exchange: Exchange;
  readonly #idleMs: number;
  readonly #disconnect = new AbortController();
  #buffered: string[] = [];
  #bufferedLength = 0;

  /** A client that reads nothing for `idleMs` is disconnected. */
  constructor(exchange: Exchange, idleMs: number) {
    this.#exchange = exchange;
    this.#idleMs = idleMs;
    exchange.response.once("close", () => this.#disconnect.abort());
  }

  /** Resolves when the caller may write more. */
  async write(documents: readonly object[]): Promise<void> {
    const { response } = this.#exchange;
    const text = documents.map((document) => `${JSON.stringify(document)}\n`).join("");
    this.#buffered.push(text);
    this.#bufferedLength += text.length;
    if (this.#bufferedLength < maxBufferedBytes) return;
    if (!response.headersSent) startResponse(response, 200, { ...securityHeaders, ...ndjsonHeaders });
    if (response.write(this.#takeBuffered())) return;
    await waitForClient({ exchange: this.#exchange, idleMs: this.#idleMs }, "drain", this.#disconnect.signal);
  }

  /** Writes the last line. `status` is used only if the response has not started yet. */
  end(status: number, last: object): void {
    const body = Buffer.from(`${this.#takeBuffered()}${JSON.stringify(last)}\n`);
    if (this.#exchange.response.headersSent) endStartedResponse(this.#exchange, body);
    else send(this.#exchange, { status, headers: ndjsonHeaders, body });
  }

  #takeBuffered(): string {
    const text = this.#buffered.join("");
    this.#buffered = [];
    this.#bufferedLength = 0;
    return text;
  }
}
