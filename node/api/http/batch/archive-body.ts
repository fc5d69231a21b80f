/**
 * Turns the body of an archive upload into a plain tar stream for `ArchiveReceiver`: checks the headers, verifies any
 * digest of the whole body, and decompresses it.
 */

import { signatureBytes } from "../../../../client/tar/detect-format.ts";
import { DepositoError } from "../../../base/errors.ts";
import type { Exchange } from "../../exchange.ts";
import { type DeclaredDigest, declaredDigests, verifyDigests } from "../../headers/repr-digest.ts";
import { compressionOf, decoderBytes, decompress } from "./decompress.ts";

/** A digest of the whole body must be verified before the first file is deposited, so such a body is held in memory. */
const maxVerifiedBytes = 8 * 1024 * 1024;
/** The maximum number of bytes parsed before yielding to other requests. */
const sliceBytes = 64 * 1024;

export const tarMediaType = "application/x-tar";
const mediaTypes = [
  tarMediaType,
  ...["octet-stream", "gzip", "x-gzip", "zstd", "x-gtar", "x-compressed-tar"].map((type) => `application/${type}`),
];

/**
 * Validates the headers of an archive upload, and returns its declared digests.
 * @throws {DepositoError} `unsupported-media-type`, `invalid-header`
 */
export function checkArchiveHeaders({ request }: Exchange): readonly DeclaredDigest[] {
  if (!/^(?:identity|(?:x-)?gzip|zstd)$/i.test(request.headers["content-encoding"] ?? "identity"))
    throw new DepositoError("unsupported-media-type", "Content-Encoding of an archive must be gzip or zstd");
  if (!request.is(mediaTypes))
    throw new DepositoError("unsupported-media-type", `send a tar archive, as Content-Type: ${tarMediaType}`);
  const digests = declaredDigests(request.headers);
  if (digests.length > 0 && Number(request.headers["content-length"] ?? 0) > maxVerifiedBytes) throw tooLongToVerify();
  return digests;
}

/**
 * Yields the uncompressed tar archive in a request body:
 *
 *   first bytes ──► reserve memory ──► verify the whole body, if it has digests ──► decompress, if it is compressed
 *
 * The compression is detected from the first bytes, because `tar -cz | curl` declares none. `reserve` is called once,
 * with the memory that these steps need.
 * @throws {DepositoError} `digest-mismatch` or `invalid-header` before the first byte; `invalid-body`
 */
export async function* decodeArchive(
  exchange: Exchange,
  body: AsyncIterable<Uint8Array>,
  digests: readonly DeclaredDigest[],
  reserve: (sizeBytes: number) => Promise<void>,
): AsyncGenerator<Uint8Array, void, undefined> {
  const chunks = body[Symbol.asyncIterator]();
  try {
    const first = await firstBytes(chunks);
    const compression = compressionOf(first);
    const hasDigests = digests.length > 0;
    await reserve((hasDigests ? maxVerifiedBytes : 0) + (compression === undefined ? 0 : decoderBytes[compression]));
    const sent = prependChunk(first, chunks);
    const checked = hasDigests ? bufferAndVerify(sent, digests) : sent;
    for await (const chunk of compression === undefined ? checked : decompress(checked, compression)) {
      // The request body's own throttle does not cover bytes that come from memory or from a decoder.
      if (hasDigests || compression !== undefined) await throttleOrAbort(exchange);
      yield chunk;
    }
  } finally {
    await chunks.return?.();
  }
}

async function firstBytes(chunks: AsyncIterator<Uint8Array>): Promise<Uint8Array> {
  let bytes: Uint8Array = new Uint8Array();
  while (bytes.length < signatureBytes) {
    const next = await chunks.next();
    if (next.done === true) break;
    bytes = bytes.length === 0 ? next.value : Buffer.concat([bytes, next.value]);
  }
  return bytes;
}

async function* prependChunk(first: Uint8Array, rest: AsyncIterator<Uint8Array>): AsyncGenerator<Uint8Array> {
  yield first;
  yield* { [Symbol.asyncIterator]: () => rest };
}

async function* bufferAndVerify(
  body: AsyncIterable<Uint8Array>,
  digests: readonly DeclaredDigest[],
): AsyncGenerator<Uint8Array> {
  // One buffer, because a body of many tiny chunks would take many times its size.
  const buffer = Buffer.allocUnsafeSlow(maxVerifiedBytes);
  let sizeBytes = 0;
  for await (const chunk of verifyDigests(body, digests)) {
    if (sizeBytes + chunk.length > maxVerifiedBytes) throw tooLongToVerify();
    buffer.set(chunk, sizeBytes);
    sizeBytes += chunk.length;
  }
  for (let offset = 0; offset < sizeBytes; offset += sliceBytes)
    yield buffer.subarray(offset, Math.min(offset + sliceBytes, sizeBytes));
}

async function throttleOrAbort({ throttle, response }: Exchange): Promise<void> {
  await throttle.next();
  if (response.destroyed) throw new DepositoError("upload-aborted", "the client disconnected");
}

function tooLongToVerify(): DepositoError {
  return new DepositoError(
    "invalid-header",
    "a digest of a whole archive is supported up to 8 MiB: split the archive, or give each file a pax record DEPOSITO.sha256",
  );
}
