/**
 * Decodes the `aws-chunked` encoding, in which SDKs stream uploads, and verifies the signatures of its chunks and
 * trailer. `ObjectBody` uses it.
 */

import { createHash } from "node:crypto";
import type { SectionHasher } from "../../../base/hash/digests.ts";
import { type SigningKey, signaturesMatch, signChunk, signTrailer } from "../auth/signature-v4.ts";
import { S3Error } from "../errors.ts";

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
  const reader = new BufferedReader(body.bytes);
  let signature = body.signing?.seed ?? "";
  let receivedBytes = 0;
  for (;;) {
    const { sizeBytes, chunkSignature } = parseChunkHeader(await reader.readLine());
    const start = receivedBytes;
    receivedBytes += sizeBytes;
    if (receivedBytes > (body.decodedBytes ?? Number.POSITIVE_INFINITY)) throw lengthMismatch(receivedBytes, body);
    // Each signature is checked against the one that the client sent before it, so the checks need not run in order.
    const check = body.signing && signatureCheck(body.signing, signature, chunkSignature);
    signature = chunkSignature;
    const hashSection = sizeBytes >= minDelegatedBytes ? body.hashSection : undefined;
    if (check !== undefined) hashSection?.({ start, end: receivedBytes }, check);
    const digest = check !== undefined && hashSection === undefined ? createHash("sha256") : undefined;
    for (let remaining = sizeBytes; remaining > 0; ) {
      const piece = await reader.readUpTo(remaining);
      remaining -= piece.byteLength;
      digest?.update(piece);
      yield piece;
    }
    if (digest !== undefined) check?.(digest.digest("hex"));
    if (sizeBytes === 0) break;
    if ((await reader.readLine()) !== "")
      throw new S3Error("InvalidRequest", "a chunk is longer than its declared size");
  }
  if (receivedBytes !== (body.decodedBytes ?? receivedBytes)) throw lengthMismatch(receivedBytes, body);
  await readTrailer(reader, body, signature);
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

async function readTrailer(reader: BufferedReader, { signing, hasTrailer, onTrailer }: ChunkedBody, signature: string) {
  const fields = new Map<string, string>();
  let lineCount = 0;
  for (let line = await reader.readLineOrEnd(); line !== undefined; line = await reader.readLineOrEnd()) {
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

/** Reads lines and bytes from a stream of buffers of any size. */
class BufferedReader {
  readonly #source: AsyncIterator<Uint8Array>;
  #buffered: Uint8Array = emptyBuffer;

  constructor(pieces: AsyncIterable<Uint8Array>) {
    this.#source = pieces[Symbol.asyncIterator]();
  }

  /** Reads between 1 and `maxBytes` bytes. */
  async readUpTo(maxBytes: number): Promise<Uint8Array> {
    if (this.#buffered.byteLength === 0 && !(await this.#fill())) throw truncatedBody();
    const piece = this.#buffered.subarray(0, maxBytes);
    // Keep no view of a fully consumed buffer, because the consumer may free its memory.
    this.#buffered =
      piece.byteLength === this.#buffered.byteLength ? emptyBuffer : this.#buffered.subarray(piece.byteLength);
    return piece;
  }

  async readLine(): Promise<string> {
    const line = await this.readLineOrEnd();
    if (line === undefined) throw truncatedBody();
    return line;
  }

  /** Returns undefined at the end of the body. */
  async readLineOrEnd(): Promise<string | undefined> {
    let line: Buffer = Buffer.alloc(0);
    for (;;) {
      const end = this.#buffered.indexOf(newline);
      const part = end === -1 ? this.#buffered : this.#buffered.subarray(0, end + 1);
      line = Buffer.concat([line, part]);
      this.#buffered = this.#buffered.subarray(part.byteLength);
      if (line.byteLength > maxLineBytes) throw new S3Error("InvalidRequest", "a line between the chunks is too long");
      if (end !== -1) return line.toString("latin1").replace(/\r?\n$/, "");
      if (await this.#fill()) continue;
      if (line.byteLength > 0) throw truncatedBody();
      return undefined;
    }
  }

  async #fill(): Promise<boolean> {
    const next = await this.#source.next();
    if (next.done === true) return false;
    this.#buffered = next.value;
    return next.value.byteLength > 0 || (await this.#fill());
  }
}

const newline = 0x0a;
const emptyBuffer = new Uint8Array();

function truncatedBody(): S3Error {
  return new S3Error("IncompleteBody", "the body ended in the middle of a chunk");
}
