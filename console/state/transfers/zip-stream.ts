/**
 * Builds a zip archive in the page, from files that the library downloads (decision 84). Each file is therefore verified
 * and resumed like any other download.
 */

import { archiveEntryOf, type StoredFile } from "../../../client/archive/entry.ts";
import { ZipWriter } from "../../../client/archive/zip-writer.ts";
import { iterateChunks, toReadableStream } from "../../../client/base/source.ts";
import { type DepositoClient, DepositoProblem } from "../../../client/index.ts";

/** A file as the listing has it, with its full name. */
export interface ListedFile extends Omit<StoredFile, "sizeBytes"> {
  readonly size: number;
}

export interface ZipOptions {
  readonly api: DepositoClient;
  readonly files: readonly ListedFile[];
  /** The folder that holds all files. The names in the archive start below it. */
  readonly base: string;
  readonly signal: AbortSignal;
  /** Reports progress: called with the size of each chunk that was added, and of each file that was left out. */
  readonly onBytes: (bytes: number) => void;
  readonly onLeftOut: (name: string) => void;
}

/**
 * Files up to this size are fetched in batches. Larger ones are fetched singly, because a single download can resume
 * after a break, while a batch starts again.
 */
const maxBatchedBytes = 256 * 1024;
/**
 * The archive's pieces are joined into chunks of this size, because each chunk costs a browser time to stream and
 * write.
 */
const chunkBytes = 256 * 1024;
/** The errors for which a file is left out of the archive. Each concerns only one file, and a retry would not help. */
const slugsOfUnreadable: readonly string[] = ["forbidden", "file-not-found", "file-lost", "customer-key-needed"];

/**
 * Returns the archive's bytes. Files that cannot be read are left out. The stream fails if no file can be read, and on
 * any other error.
 */
export function zipStream(options: ZipOptions): ReadableStream<Uint8Array<ArrayBuffer>> {
  return toReadableStream(joined(piecesOf(options))) as ReadableStream<Uint8Array<ArrayBuffer>>;
}

async function* joined(pieces: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let [chunk, filledBytes] = [new Uint8Array(chunkBytes), 0];
  for await (let piece of pieces)
    while (piece.length > 0) {
      const part = piece.subarray(0, chunkBytes - filledBytes);
      chunk.set(part, filledBytes);
      filledBytes += part.length;
      piece = piece.subarray(part.length);
      if (filledBytes < chunkBytes) continue;
      yield chunk;
      [chunk, filledBytes] = [new Uint8Array(chunkBytes), 0];
    }
  if (filledBytes > 0) yield chunk.slice(0, filledBytes);
}

async function* piecesOf(options: ZipOptions): AsyncGenerator<Uint8Array> {
  const { files, base, onBytes, onLeftOut } = options;
  const writer = new ZipWriter("local");
  let refusal: unknown;
  let isEmpty = true;
  for await (const fetched of fetchAll(options)) {
    const { file } = fetched;
    if ("error" in fetched) {
      const { error } = fetched;
      if (!(error instanceof DepositoProblem && slugsOfUnreadable.includes(error.slug))) throw error;
      refusal ??= error;
      onLeftOut(file.name);
      onBytes(file.size);
      continue;
    }
    const { sizeBytes, content } = fetched;
    const isWhole = content instanceof Uint8Array;
    const entry = archiveEntryOf({ ...file, name: file.name.slice(base.length), sizeBytes });
    yield writer.startEntry(entry, isWhole ? content : undefined);
    for await (const chunk of isWhole ? [content] : content) {
      yield* writer.encodeChunk(chunk);
      onBytes(chunk.length);
    }
    yield writer.endEntry();
    isEmpty = false;
  }
  if (isEmpty && files.length > 0) throw refusal;
  yield* writer.finish();
}

/** `sizeBytes` is the size of `content`. It differs from the listed size if the file was replaced after the listing. */
type Content = { readonly sizeBytes: number; readonly content: Uint8Array | AsyncIterable<Uint8Array> };
type Fetched = { readonly file: ListedFile } & (Content | { readonly error: unknown });

async function* fetchAll({ api, files, signal }: ZipOptions): AsyncGenerator<Fetched> {
  const small = new Map(files.filter(({ size }) => size <= maxBatchedBytes).map((file) => [file.name, file]));
  for await (const result of api.getMany(small.values(), { signal })) {
    const file = small.get(result.name) as ListedFile;
    yield "error" in result
      ? { file, error: result.error }
      : { file, sizeBytes: result.bytes.length, content: result.bytes };
  }
  for (const file of files.filter(({ name }) => !small.has(name)))
    yield await api.get(file.name, { signal }).then(
      ({ size, stream }) => ({ file, sizeBytes: size, content: size === 0 ? new Uint8Array() : iterateChunks(stream) }),
      (error: unknown) => ({ file, error }),
    );
}
