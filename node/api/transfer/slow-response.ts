import type { OutgoingHttpHeaders } from "node:http";
import { repeatEvery } from "../../base/clock.ts";
import type { Exchange } from "../exchange.ts";
import { securityHeaders, startResponse } from "../response.ts";

/** Some SDKs give up an answer that brings no byte for three seconds, and proxies one that is silent for a minute. */
const keepAliveIntervalMs = 1000;

/** Enough for three days. */
const maxPaddingBytes = 256 * 1024;
const defaultMaxBytes = 64 * 1024;

/** The document that an answer is to bring. */
export interface SlowResponseOptions<T> {
  /** Of an answer that begins before the document is there. */
  readonly headers: OutgoingHttpHeaders;
  /** What the document begins with in any case; white space may follow it. */
  readonly preamble: string;
  /** The whole document. */
  readonly serialize: (result: T) => string;
  /** Answers as usual, where the work was quick. */
  readonly send: (result: T) => void;
  /** Of the whole document; left out: 64 KiB. Infinite: no length is declared, for clients that must parse the document anyway. */
  readonly maxBytes?: number;
  /** While this is false the answer does not begin, so that a late refusal keeps its status. */
  readonly mayStart?: () => boolean;
}

/**
 * Answers with what `work` comes to. After a second the answer begins with 200 and white space, which says nothing yet;
 * what is refused before has its own status. A later failure breaks the connection: told in a document under the status
 * of 200, some programs would take it for a success, and delete the source of a move.
 * @throws what `work` fails with
 */
export async function respondWithKeepAlive<T>(
  exchange: Exchange,
  work: Promise<T>,
  options: SlowResponseOptions<T>,
): Promise<void> {
  const { response, clock } = exchange;
  const { headers, preamble, serialize, send, maxBytes = defaultMaxBytes, mayStart } = options;
  const hasLength = Number.isFinite(maxBytes);
  // The length is said, and filled with white space behind the document: a proxy that asks by HTTP/1.0, as nginx does by
  // default, sees by nothing else that an answer was broken off.
  const declaredBytes = maxPaddingBytes + maxBytes;
  let remainingBytes = declaredBytes;
  const writeText = (text: string): void => {
    response.write(text);
    remainingBytes -= text.length;
  };
  const stop = repeatEvery(clock, keepAliveIntervalMs, () => {
    if (response.destroyed || (hasLength && remainingBytes <= maxBytes) || mayStart?.() === false) return;
    if (!response.headersSent) {
      // A proxy that gathers the answer would keep the white space to itself.
      const length = { ...(hasLength && { "Content-Length": declaredBytes }), "X-Accel-Buffering": "no" };
      startResponse(response, 200, { ...securityHeaders, ...headers, ...length });
      writeText(preamble);
    }
    writeText(" ");
  });
  try {
    const result = await work;
    if (!response.headersSent) return send(result);
    const text = serialize(result).slice(preamble.length);
    const rest = Buffer.alloc(hasLength ? remainingBytes : Buffer.byteLength(text), " ");
    rest.write(text);
    response.end(rest);
  } finally {
    stop();
  }
}
