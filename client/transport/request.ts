/**
 * The interface between `Connection` and the transports that send HTTP requests (`fetch`, `node:http`,
 * `XMLHttpRequest`).
 */

/** One HTTP request to one node. */
export interface OutgoingRequest {
  readonly method: string;
  readonly url: string;
  readonly headers: Headers;
  readonly body: string | Uint8Array<ArrayBuffer> | StreamedBody | undefined;
  readonly signal: AbortSignal;
  /** Called when part of an in-memory body has been sent (if the transport can detect that), and on `100 Continue`. */
  readonly onActivity?: (() => void) | undefined;
}

/** A body that may be large. */
export interface StreamedBody {
  /** Can be iterated once, and is read only as fast as it is sent. */
  readonly chunks: AsyncIterable<Uint8Array>;
  /** The same bytes as a Blob, if the source is a Blob. */
  readonly blob: Blob | undefined;
  /** Called with the number of bytes sent so far. */
  readonly onSent: (bytes: number) => void;
  /** Called when the body is no longer needed. */
  readonly close: () => void;
}

/**
 * Sends a request to a node. Resolves with any HTTP response, including errors. Rejects only if there is no response.
 */
export type Transport = (request: OutgoingRequest) => Promise<Response>;

export function isStreamed(body: OutgoingRequest["body"]): body is StreamedBody {
  return typeof body === "object" && "chunks" in body;
}
