/** Streaming gzip and zstd decompression for uploaded archives, with limits that guard against decompression bombs. */

import type { Transform } from "node:stream";
import { constants, createGunzip, createZstdDecompress } from "node:zlib";
import { type Compression, detectFormat } from "../../../../client/tar/detect-format.ts";
import { DepositoError } from "../../../base/errors.ts";

/** The largest zstd window that HTTP allows (RFC 9659); `zstd -19` stays within it. */
const zstdWindowLog = 23;
const chunkSize = 64 * 1024;
/**
 * A body may expand to `freeBytes` plus `maxRatio` times its size, so a small request cannot keep a node busy for long.
 * gzip cannot exceed 1,032 times.
 */
const maxRatio = 1100;
const freeBytes = 64 * 1024 * 1024;

/** The memory that each decoder needs. */
export const decoderBytes: Readonly<Record<Compression, number>> = { gzip: 256 * 1024, zstd: 2 ** zstdWindowLog };

/** The compression of a body that begins with these bytes, if it is supported. */
export function compressionOf(firstBytes: Uint8Array): Compression | undefined {
  const format = detectFormat(firstBytes);
  return format === "gzip" || format === "zstd" ? format : undefined;
}

/**
 * Decompresses only as fast as the output is consumed. Unlike `pipeline`, it never reads ahead, so no read of the
 * request is pending when the caller stops early.
 * @throws {DepositoError} `invalid-body`; the errors of `body`
 */
export async function* decompress(
  body: AsyncIterable<Uint8Array>,
  compression: Compression,
): AsyncGenerator<Uint8Array, void, undefined> {
  const decoder = newDecoder(compression);
  let allowedBytes = freeBytes;
  let wake = (): void => undefined;
  for (const event of ["readable", "end", "error"]) decoder.on(event, () => wake());

  async function* outputUntil(isDone: () => boolean): AsyncGenerator<Uint8Array, void, undefined> {
    for (;;) {
      if (decoder.errored !== null) throw undecodable(compression, decoder.errored);
      const output = decoder.read() as Buffer | null;
      if (output !== null) {
        allowedBytes -= output.length;
        if (allowedBytes < 0) throw ratioExceeded();
        yield output;
      } else if (decoder.readableEnded || isDone()) return;
      else await new Promise<void>((resolve) => (wake = resolve));
    }
  }

  try {
    let inputBytes = 0;
    for await (const chunk of body) {
      inputBytes += chunk.length;
      allowedBytes += maxRatio * chunk.length;
      let isConsumed = false;
      decoder.write(chunk, () => {
        isConsumed = true;
        wake();
      });
      yield* outputUntil(() => isConsumed);
    }
    decoder.end();
    yield* outputUntil(() => false);
    // The zstd decoder stops without an error at bytes that are not a frame.
    if (compression === "zstd" && decoder.bytesWritten < inputBytes)
      throw new DepositoError("invalid-body", "data follows the end of the zstd stream: send each archive by itself");
  } finally {
    decoder.destroy();
  }
}

function newDecoder(compression: Compression): Transform & { readonly bytesWritten: number } {
  if (compression === "gzip") return createGunzip({ chunkSize });
  return createZstdDecompress({ chunkSize, params: { [constants.ZSTD_d_windowLogMax]: zstdWindowLog } });
}

function undecodable(compression: Compression, cause: NodeJS.ErrnoException): DepositoError {
  const message =
    cause.code === "ZSTD_error_frameParameter_windowTooLarge"
      ? "the zstd window is larger than 8 MiB: compress without --long and --ultra"
      : `the ${compression} stream is damaged or incomplete (${cause.message}): send it again`;
  return new DepositoError("invalid-body", message, { cause });
}

function ratioExceeded(): DepositoError {
  const message = `the archive expands to more than ${maxRatio} times its size: send it with gzip, or uncompressed`;
  return new DepositoError("invalid-body", message);
}
