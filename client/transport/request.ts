/**
 * The interface between `Connection` and the transports that send HTTP requests (`fetch`, `node:http`,
 * `XMLHttpRequest`).
 */

/** One HTTP request to one node. */
export interface OutgoingRequest {
  readonly method: string;
  readonly url: string;
  /** The names are in lower case. */
  readonly headers: Readonly<Record<string, string>>;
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

/** The part of `Response` that the library reads. */
export interface IncomingResponse extends Pick<Response, "status" | "ok" | "bodyUsed" | "text"> {
  readonly type?: string;
  readonly headers: Pick<Headers, "get" | "has">;
  readonly body: ReadableStream<Uint8Array<ArrayBuffer>> | null;
}

/**
 * Sends a request to a node. Resolves with any HTTP response, including errors. Rejects only if there is no response.
 */
export type Transport = (request: OutgoingRequest) => Promise<IncomingResponse>;

/**
 * Joins and checks header fields as `Headers` does, without loading `fetch`. Omits those whose value is undefined.
 * @throws {TypeError} if HTTP cannot carry a field.
 */
export function headersOf(fields: Readonly<Record<string, string | number | undefined>>): OutgoingRequest["headers"] {
  const headers = new Map<string, string>();
  for (const [given, value] of Object.entries(fields)) {
    if (value === undefined) continue;
    const [name, text] = [given.toLowerCase(), String(value).replaceAll(/^[\t\n\r ]+|(?<![\t\n\r ])[\t\n\r ]+$/g, "")];
    if (!/^[\w!#$%&'*+.^`|~-]+$/.test(given) || /[^\t -~\x80-\xff]/.test(text))
      throw new TypeError(`the header ${JSON.stringify(given)} has a character that HTTP cannot carry`);
    headers.set(name, headers.has(name) ? `${headers.get(name)}, ${text}` : text);
  }
  return Object.fromEntries(headers);
}

export function isStreamed(body: OutgoingRequest["body"]): body is StreamedBody {
  return typeof body === "object" && "chunks" in body;
}
