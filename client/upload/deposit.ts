/**
 * The options of `DepositoClient.put`, and its simple path: uploading a file in one PUT request. Large files use
 * `resumable-upload.ts` instead.
 */

import { type FileMetadata, metadataHeaders } from "../base/file-metadata.ts";
import { encodeName } from "../base/names.ts";
import { digestHeader } from "../base/sha256.ts";
import type { Connection, RequestOptions } from "../connection/connection.ts";
import { deposited } from "../connection/response-checks.ts";
import type { DepositAnswerJson } from "../wire.ts";
import type { Progress, UploadSource } from "./upload-source.ts";

export interface PutOptions extends FileMetadata {
  /** The replica count. Default: the existing file's count, or the cluster's default for a new file. */
  readonly replicas?: number | undefined;
  readonly contentType?: string | undefined;
  /** Replace the file only if it has this entity tag (the `etag` of its record). */
  readonly ifMatch?: string | undefined;
  /** With `*`, create the file only if it does not exist. */
  readonly ifNoneMatch?: string | undefined;
  /** The size of a stream or a function, if known. Lets the node refuse an oversized file before it is sent. */
  readonly size?: number | undefined;
  /**
   * The hex sha256 of a stream or a function, which lets the node refuse corrupted bytes. Without it, corruption is
   * reported only after the file is stored. The library computes the digest of other sources itself.
   */
  readonly sha256?: string | undefined;
  /**
   * Whether to use a resumable (tus) upload, which goes in pieces that pass a proxy, and resends only the remainder
   * after a broken connection. The node replicates the file once the upload is complete. Default: true from 64 MiB on,
   * and for a smaller file that does not pass in one request, if the source can be reopened and its size is known.
   */
  readonly resumable?: boolean | undefined;
  /**
   * Called when a resumable upload is interrupted by `signal` or because no node responds. The node keeps the received
   * bytes for a while. Pass the argument to the next call as `paused` to send only the remainder. It can be stored as
   * JSON.
   */
  readonly onPaused?: ((upload: PausedUpload) => void) | undefined;
  /**
   * Called when a resumable upload has started, for programs that may crash before `onPaused` is called. The argument
   * also works as `paused`, but the bytes already sent are then not compared with the source. The caller must know that
   * the source is unchanged.
   */
  readonly onStarted?: ((upload: PausedUpload) => void) | undefined;
  /**
   * The value from `onPaused` or `onStarted`. The upload restarts if the start of the source, the name or the file's
   * options differ.
   */
  readonly paused?: PausedUpload | undefined;
  /** Wait up to this many seconds (at most 60) for all replicas to exist. */
  readonly waitSeconds?: number | undefined;
  readonly signal?: AbortSignal | undefined;
  readonly onProgress?: ((progress: Progress) => void) | undefined;
}

/** The state needed to resume an interrupted upload. */
export interface PausedUpload {
  readonly path: string;
  /** A fingerprint of the upload's name, metadata, preconditions, size and digest. */
  readonly terms: string;
  /** How many bytes were read from the source, and their hex sha256. Absent in the value from `onStarted`. */
  readonly begun?: { readonly count: number; readonly sha256: string };
}

/**
 * Deposits a source in one request. A retry starts again from the first byte.
 * @throws {BodyTooLarge} only with `maySplit`; {DigestMismatch} and the errors of `Connection.request`.
 */
export async function depositInOneRequest(
  connection: Connection,
  name: string,
  source: UploadSource,
  options: PutOptions,
  maySplit = false,
): Promise<DepositAnswerJson> {
  const { ifMatch, ifNoneMatch, waitSeconds } = options;
  const signal = source.signalWith(options.signal);
  const sha256 = await source.declareSha256(signal);
  const request: RequestOptions = {
    method: "PUT",
    path: `/v1/files/${encodeName(name)}`,
    headers: {
      "content-length": source.sizeBytes,
      ...metadataHeaders(options),
      "if-match": ifMatch,
      "if-none-match": ifNoneMatch,
      "repr-digest": sha256 && digestHeader(sha256),
    },
    body: (onMoved) => source.body({ start: 0 }, onMoved),
    splittableBytes: maySplit ? source.sizeBytes : undefined,
    waitSeconds,
    signal,
    isChange: true,
    mayRetry: () => source.canRestart,
  };
  const response = await connection.requestJson(request, deposited);
  source.verifyDigest(response.sha256);
  return response;
}

export function recordPath(name: string): string {
  return `/v1/records/${encodeName(name)}`;
}
