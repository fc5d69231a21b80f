/**
 * Wraps every kind of data that `put` accepts (string, buffer, Blob, stream, function) in one interface,
 * `OpenedSource`. Also converts between web streams and async iterables.
 */

/** The data to deposit. A function is called again for each attempt, so a failed upload can be retried. */
export type Source = string | ArrayBuffer | ArrayBufferView | Blob | Bytes | (() => Bytes | Promise<Bytes>);

/** A stream of byte chunks. Node's streams qualify as `AsyncIterable`. */
export type Bytes = ReadableStream<Uint8Array> | AsyncIterable<Uint8Array>;

/** A uniform view of a `Source`, used by the upload code. */
export interface OpenedSource {
  /** Undefined if the size is unknown until the source ends. */
  readonly sizeBytes: number | undefined;
  /** Set if the whole source is in memory. */
  readonly bytes: Uint8Array<ArrayBuffer> | undefined;
  readonly blob: Blob | undefined;
  /** Whether `open` can be called more than once. */
  readonly isRepeatable: boolean;
  /** Reads the source from its first byte. */
  open(): AsyncIterable<Uint8Array>;
}

/** `sizeBytes` is the size that the caller declares; only streams and functions need it. */
export function openSource(source: Source, sizeBytes: number | undefined): OpenedSource {
  if (typeof source === "string") return inMemory(new TextEncoder().encode(source));
  if (source instanceof ArrayBuffer) return inMemory(new Uint8Array(source));
  if (ArrayBuffer.isView(source)) return inMemory(bytesOf(source));
  if (source instanceof Blob)
    return {
      ...none,
      sizeBytes: source.size,
      blob: source,
      isRepeatable: true,
      open: () => iterateChunks(source.stream()),
    };
  if (typeof source === "function")
    return { ...none, sizeBytes, isRepeatable: true, open: () => iterateOpened(source) };
  if (!isStream(source))
    throw new TypeError(`source: ${String(source)} is not a string, buffer, Blob, stream or function`);
  // An unhandled `error` event on a Node stream would crash the process before we read it. The reader still gets the
  // error.
  if ("on" in source && typeof source.on === "function") source.on("error", () => undefined);
  return { ...none, sizeBytes, isRepeatable: false, open: () => requireBytes(source) };
}

function isStream(source: unknown): source is Bytes {
  return (
    typeof source === "object" &&
    source !== null &&
    (source instanceof ReadableStream || Symbol.asyncIterator in source)
  );
}

function bytesOf(view: ArrayBufferView): Uint8Array<ArrayBuffer> {
  const bytes = view instanceof Uint8Array ? view : new Uint8Array(view.buffer, view.byteOffset, view.byteLength);
  return bytes as Uint8Array<ArrayBuffer>;
}

/** Rejects string chunks: a stream that was decoded as UTF-8 may already have lost bytes. */
async function* requireBytes(source: Bytes): AsyncGenerator<Uint8Array> {
  if (!isStream(source)) throw new TypeError("source: the function must return a stream of bytes");
  for await (const chunk of iterateChunks(source)) {
    if (!ArrayBuffer.isView(chunk))
      throw new TypeError(
        `source: expected chunks of bytes, found a ${typeof chunk}; open the stream without an encoding`,
      );
    yield bytesOf(chunk);
  }
}

const none = { bytes: undefined, blob: undefined };
const chunkBytes = 256 * 1024;

function inMemory(bytes: Uint8Array<ArrayBuffer>): OpenedSource {
  return {
    sizeBytes: bytes.byteLength,
    bytes,
    blob: undefined,
    isRepeatable: true,
    async *open() {
      for (let offset = 0; offset < bytes.byteLength; offset += chunkBytes)
        yield bytes.subarray(offset, offset + chunkBytes);
    },
  };
}

async function* iterateOpened(open: () => Bytes | Promise<Bytes>): AsyncGenerator<Uint8Array> {
  yield* requireBytes(await open());
}

/** Iterates over a stream; not every browser supports that natively. Leaving the loop early cancels the stream. */
export async function* iterateChunks(bytes: Bytes): AsyncGenerator<Uint8Array> {
  if (!(bytes instanceof ReadableStream)) return yield* bytes;
  const reader = bytes.getReader();
  let isDone = false;
  try {
    for (;;) {
      const { done, value } = await reader.read();
      isDone = done;
      if (value === undefined) return;
      yield value;
    }
  } finally {
    if (!isDone) await reader.cancel().catch(() => undefined); // a stream error has already been thrown
  }
}

/** Wraps `chunks` in a stream with backpressure and no read-ahead. */
export function toReadableStream(chunks: AsyncIterable<Uint8Array>): ReadableStream<Uint8Array> {
  const iterator = chunks[Symbol.asyncIterator]();
  return new ReadableStream<Uint8Array>(
    {
      async pull(controller) {
        const { done, value } = await iterator.next();
        if (done === true) controller.close();
        else controller.enqueue(value);
      },
      async cancel() {
        await iterator.return?.();
      },
    },
    { highWaterMark: 0 },
  );
}
