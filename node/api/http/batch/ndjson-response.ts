import type { Exchange } from "../../exchange.ts";
import { endStartedResponse, securityHeaders, send, startResponse } from "../../response.ts";
import { waitForClient } from "../../transfer/send-bytes.ts";

/**
 * Many clients read nothing of an answer before they have sent all of their request, or take an early one for a refusal. So it begins
 * behind the request, unless it has grown longer than this.
 */
const maxBufferedBytes = 1024 * 1024;

export const ndjsonMediaType = "application/x-ndjson";

const ndjsonHeaders = { "Cache-Control": "no-store", "Content-Type": ndjsonMediaType, "X-Accel-Buffering": "no" };

/** An answer of JSON documents, one in each line. */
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

  /** Resolves when there is room for more. */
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

  /** `status` counts where the answer has not begun. */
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
