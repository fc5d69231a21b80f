/** What can be deposited. A function is called for each attempt, so that a broken one can be repeated. */
export type Source = string | ArrayBuffer | ArrayBufferView | Blob | Bytes | (() => Bytes | Promise<Bytes>);

/** Bytes in pieces; Node's streams are such an `AsyncIterable`. */
export type Bytes = ReadableStream<Uint8Array> | AsyncIterable<Uint8Array>;

/** A source as it is sent. */
export interface OpenedSource {
  /** Undefined where it is not known before the end. */
  readonly sizeBytes: number | undefined;
  /** Set when all of it is in memory. */
  readonly bytes: Uint8Array<ArrayBuffer> | undefined;
  readonly blob: Blob | undefined;
  /** Whether it can be opened more than once. */
  readonly isRepeatable: boolean;
  /** From the first byte. */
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
  if (!isStream(source)) throw new TypeError(`source: ${String(source)} is no text, bytes, Blob, stream or function`);
  // A stream of Node may fail before it is read, and would end the process then. Its reader still gets the error.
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

/** Text in the place of bytes may have lost some of them already, as a stream that was opened as UTF-8 has. */
async function* requireBytes(source: Bytes): AsyncGenerator<Uint8Array> {
  if (!isStream(source)) throw new TypeError("source: its function must answer a stream of bytes");
  for await (const chunk of iterateChunks(source)) {
    if (!ArrayBuffer.isView(chunk))
      throw new TypeError(
        `source: its pieces must be bytes, and one is a ${typeof chunk}: open it without an encoding`,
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

/** Iterates over a stream, which not every browser can by itself. Leaving early cancels it. */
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
    if (!isDone) await reader.cancel().catch(() => undefined); // its failure has been thrown already
  }
}

/** A stream that is read only as fast as it is taken. */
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
