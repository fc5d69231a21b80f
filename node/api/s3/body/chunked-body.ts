/**
 * Decodes the `aws-chunked` encoding, in which SDKs stream uploads, and verifies the signatures of its chunks and
 * trailer. `ObjectBody` uses it.
 */

import { createHash } from "node:crypto";
import { systemClock } from "../../../base/clock.ts";
import type { SectionHasher } from "../../../base/hash/digests.ts";
import { copyTransient, isTransient, shortenTransient } from "../../../base/transient-buffers.ts";
import { S3Error } from "../../../s3-format/errors.ts";
import { type SigningKey, signaturesMatch, signChunk, signTrailer } from "../auth/signature-v4.ts";

/** An `aws-chunked` body and the options for decoding it. */
export interface ChunkedBody {
  readonly bytes: AsyncIterable<Uint8Array>;
  /** The key that signed the chunks. Undefined if they are unsigned. */
  readonly signing: SigningKey | undefined;
  /** Whether trailing headers follow the last chunk. */
  readonly hasTrailer: boolean;
  /** The value of `x-amz-decoded-content-length`, if the client sent it. */
  readonly decodedBytes: number | undefined;
  /** If set, the consumer hashes the signed chunks, and fails if a signature is wrong. */
  readonly hashSection?: SectionHasher | undefined;
  /** Receives the trailing headers before the decoded stream ends. */
  readonly onTrailer: (fields: ReadonlyMap<string, string>) => void;
}

const maxLineBytes = 8 * 1024;
/** Bounds the trailer, which is held in memory. SDKs send only a checksum and a signature in it. */
const maxTrailerLines = 32;
/** A piece may hold 175,000 chunks of one byte. This many take a few milliseconds. */
const chunksPerTick = 1024;
/** Smaller chunks are hashed here. That also bounds the number of signatures that wait for their digests. */
const minDelegatedBytes = 8 * 1024;

/**
 * Yields the payload of a body without its chunk framing:
 *
 *   <size>[;chunk-signature=…]\r\n <bytes> \r\n  …  0[;chunk-signature=…]\r\n [<field>:<value>\r\n …] \r\n
 *
 * Bytes are yielded as they arrive. The stream ends without an error only if every signature, the length and the
 * trailer are valid.
 * @throws {S3Error} `SignatureDoesNotMatch`, `IncompleteBody`, `InvalidRequest`
 */
export async function* decodeChunks(body: ChunkedBody): AsyncGenerator<Uint8Array, void, void> {
  const reader = new PieceReader();
  const parser = parse(body, reader);
  for await (const piece of body.bytes) {
    reader.begin(piece);
    while (parser.next().value === "pause") await new Promise<void>((resolve) => systemClock.defer(resolve));
    const payload = reader.takePayload();
    if (payload.length > 0) yield payload;
  }
  reader.end();
  while (parser.next().done !== true);
}

/** A computation that is suspended when it has used up the reader's piece, or to let other requests run. */
type Parsing<Result> = Generator<"more" | "pause", Result, void>;

function* parse(body: ChunkedBody, reader: PieceReader): Parsing<void> {
  let signature = body.signing?.seed ?? "";
  let receivedBytes = 0;
  for (let count = 1; ; count++) {
    if (count % chunksPerTick === 0) yield "pause";
    const { sizeBytes, chunkSignature } = parseChunkHeader(yield* reader.readLine());
    const start = receivedBytes;
    receivedBytes += sizeBytes;
    if (receivedBytes > (body.decodedBytes ?? Number.POSITIVE_INFINITY)) throw lengthMismatch(receivedBytes, body);
    // Each signature is checked against the one that the client sent before it, so the checks need not run in order.
    const check = body.signing && signatureCheck(body.signing, signature, chunkSignature);
    signature = chunkSignature;
    const hashSection = sizeBytes >= minDelegatedBytes ? body.hashSection : undefined;
    if (check !== undefined) hashSection?.({ start, end: receivedBytes }, check);
    const digest = check !== undefined && hashSection === undefined ? createHash("sha256") : undefined;
    for (let remaining = sizeBytes; remaining > 0;) {
      const piece = yield* reader.readPayload(remaining);
      remaining -= piece.byteLength;
      digest?.update(piece);
    }
    if (digest !== undefined) check?.(digest.digest("hex"));
    if (sizeBytes === 0) break;
    if ((yield* reader.readLine()) !== "")
      throw new S3Error("InvalidRequest", "a chunk is longer than its declared size");
  }
  if (receivedBytes !== (body.decodedBytes ?? receivedBytes)) throw lengthMismatch(receivedBytes, body);
  yield* readTrailer(reader, body, signature);
}

function signatureCheck(signing: SigningKey, previous: string, provided: string): (sha256: string) => void {
  return (sha256) => {
    if (!signaturesMatch(provided, signChunk(signing, previous, sha256))) throw signatureMismatch("a chunk");
  };
}

function parseChunkHeader(line: string): { readonly sizeBytes: number; readonly chunkSignature: string } {
  const [, size = "", chunkSignature = ""] = chunkHeaderPattern.exec(line) ?? [];
  if (size === "") throw new S3Error("InvalidRequest", "a chunk does not begin with its size");
  return { sizeBytes: Number.parseInt(size, 16), chunkSignature };
}

/** Checks whether a body starts with a chunk header. The returned `bytes` replays the whole body. */
export async function detectChunkFraming(
  body: AsyncIterable<Uint8Array>,
): Promise<{ readonly isFramed: boolean; readonly bytes: AsyncIterable<Uint8Array> }> {
  const pieces = body[Symbol.asyncIterator]();
  let head: Buffer = Buffer.alloc(0);
  while (head.byteLength <= maxChunkHeaderLength) {
    const next = await pieces.next();
    if (next.done === true) break;
    head = Buffer.concat([head, next.value]);
  }
  const [line = "", ...rest] = head.toString("latin1", 0, maxChunkHeaderLength).split("\r\n");
  const isFramed = rest.length > 0 && chunkHeaderPattern.test(line);
  return { isFramed, bytes: prependHead(head, pieces) };
}

async function* prependHead(
  head: Uint8Array,
  pieces: AsyncIterator<Uint8Array>,
): AsyncGenerator<Uint8Array, void, void> {
  try {
    if (head.byteLength > 0) yield head;
    for (let next = await pieces.next(); next.done !== true; next = await pieces.next()) yield next.value;
  } finally {
    await pieces.return?.();
  }
}

/** Unknown chunk extensions are ignored (RFC 9112 §7.1.1). */
const chunkHeaderPattern = /^([0-9a-fA-F]{1,13})(?:;chunk-signature=([0-9a-f]{64})|;.*)?$/;
const maxChunkHeaderLength = 100;

function* readTrailer(
  reader: PieceReader,
  { signing, hasTrailer, onTrailer }: ChunkedBody,
  signature: string,
): Parsing<void> {
  const fields = new Map<string, string>();
  let lineCount = 0;
  for (let line = yield* reader.readLineOrEnd(); line !== undefined; line = yield* reader.readLineOrEnd()) {
    if (++lineCount > maxTrailerLines)
      throw new S3Error("InvalidRequest", `more than ${maxTrailerLines} lines follow the last chunk`);
    // Some SDKs send an empty line between the trailing headers and their signature.
    if (line === "") continue;
    const colon = line.indexOf(":");
    if (colon === -1) throw new S3Error("InvalidRequest", "a line after the last chunk is not a valid header");
    fields.set(line.slice(0, colon).trim().toLowerCase(), line.slice(colon + 1).trim());
  }
  if (!hasTrailer) return;
  const provided = fields.get("x-amz-trailer-signature");
  fields.delete("x-amz-trailer-signature");
  const text = [...fields].map(([name, value]) => `${name}:${value}\n`).join("");
  if (signing !== undefined && !signaturesMatch(provided ?? "", signTrailer(signing, signature, text)))
    throw signatureMismatch("the trailer");
  onTrailer(fields);
}

function signatureMismatch(what: string): S3Error {
  return new S3Error("SignatureDoesNotMatch", `the signature of ${what} does not match`);
}

function lengthMismatch(receivedBytes: number, { decodedBytes }: ChunkedBody): S3Error {
  return new S3Error("IncompleteBody", `expected ${decodedBytes} bytes, received ${receivedBytes}`);
}

/** Reads lines and payload from pieces of any size. It moves the payload of each piece together, in place. */
class PieceReader {
  #piece: Uint8Array = emptyBuffer;
  #offset = 0;
  /** The length of the payload at the start of the piece. */
  #payloadBytes = 0;
  #hasEnded = false;

  /** Only a transient piece may be changed, so any other is copied. */
  begin(piece: Uint8Array): void {
    this.#piece = isTransient(piece) ? piece : copyTransient(piece);
  }

  end(): void {
    this.#hasEnded = true;
  }

  /** Returns the payload of the piece, which must have been read to its end. */
  takePayload(): Uint8Array {
    const [piece, sizeBytes] = [this.#piece, this.#payloadBytes];
    [this.#piece, this.#offset, this.#payloadBytes] = [emptyBuffer, 0, 0];
    return isTransient(piece) ? shortenTransient(piece, sizeBytes) : piece.subarray(0, sizeBytes);
  }

  /** Reads between 1 and `maxBytes` bytes, which are valid until `takePayload`. */
  *readPayload(maxBytes: number): Parsing<Uint8Array> {
    if (!(yield* this.#hasMore())) throw truncatedBody();
    const [from, to] = [this.#offset, this.#payloadBytes];
    const count = Math.min(maxBytes, this.#piece.length - from);
    if (from > to) this.#piece.copyWithin(to, from, from + count);
    this.#offset += count;
    this.#payloadBytes += count;
    return this.#piece.subarray(to, to + count);
  }

  *readLine(): Parsing<string> {
    const line = yield* this.readLineOrEnd();
    if (line === undefined) throw truncatedBody();
    return line;
  }

  /** Returns undefined at the end of the body. */
  *readLineOrEnd(): Parsing<string | undefined> {
    let line = "";
    while (yield* this.#hasMore()) {
      const { buffer, byteOffset, length } = this.#piece;
      const end = this.#piece.indexOf(newline, this.#offset) + 1;
      const count = (end === 0 ? length : end) - this.#offset;
      if (line.length + count > maxLineBytes)
        throw new S3Error("InvalidRequest", "a line between the chunks is too long");
      line += Buffer.from(buffer, byteOffset + this.#offset, count).toString("latin1");
      this.#offset += count;
      if (end !== 0) return line.replace(/\r?\n$/, "");
    }
    if (line !== "") throw truncatedBody();
    return undefined;
  }

  *#hasMore(): Parsing<boolean> {
    while (this.#offset === this.#piece.length && !this.#hasEnded) yield "more";
    return this.#offset < this.#piece.length;
  }
}

const newline = 0x0a;
const emptyBuffer = new Uint8Array();

function truncatedBody(): S3Error {
  return new S3Error("IncompleteBody", "the body ended in the middle of a chunk");
}
