/** One request. */
export interface OutgoingRequest {
  readonly method: string;
  readonly url: string;
  readonly headers: Headers;
  readonly body: string | Uint8Array<ArrayBuffer> | StreamedBody | undefined;
  readonly signal: AbortSignal;
  /** Called when a part of a body in memory has left, as far as that can be seen, and when `100 Continue` comes. */
  readonly onActivity?: (() => void) | undefined;
}

/** A body that may be large. */
export interface StreamedBody {
  /** Read once, only as fast as they are sent. */
  readonly chunks: AsyncIterable<Uint8Array>;
  /** The same bytes, if they are a Blob. */
  readonly blob: Blob | undefined;
  /** Called with the number of bytes sent so far. */
  readonly onSent: (bytes: number) => void;
  /** Called when nothing more of it is read. */
  readonly close: () => void;
}

/** Sends a request to a node. It rejects when there is no answer, and resolves with refusals too. */
export type Transport = (request: OutgoingRequest) => Promise<Response>;

export function isStreamed(body: OutgoingRequest["body"]): body is StreamedBody {
  return typeof body === "object" && "chunks" in body;
}
