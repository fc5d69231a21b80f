import { type FileMetadata, metadataHeaders } from "../base/file-metadata.ts";
import { encodeName } from "../base/names.ts";
import { digestHeader } from "../base/sha256.ts";
import type { Connection, RequestOptions } from "../connection/connection.ts";
import { deposited } from "../connection/response-checks.ts";
import type { DepositAnswerJson } from "../wire.ts";
import type { Progress, UploadSource } from "./upload-source.ts";

export interface PutOptions extends FileMetadata {
  /** The replica count; if left out, that of the file, or the cluster's default for a new one. */
  readonly replicas?: number | undefined;
  readonly contentType?: string | undefined;
  /** Replaces only the file with this entity tag, `etag` of its record. */
  readonly ifMatch?: string | undefined;
  /** `*`: creates only. */
  readonly ifNoneMatch?: string | undefined;
  /** The size of a stream or a function, if known, so that a file that is too large is refused before it is sent. */
  readonly size?: number | undefined;
  /**
   * The sha256 of a stream or a function, in hex, so that the node refuses damaged bytes. Without it, damage is reported
   * only after the file was stored. For other sources the library computes it.
   */
  readonly sha256?: string | undefined;
  /**
   * Whether to send in parts by the tus protocol, so that after a broken connection only the rest is sent again; the
   * node copies the file to the others once it is complete. Default: from 64 MiB on, for sources that can be opened
   * again and have a known size.
   */
  readonly inParts?: boolean | undefined;
  /**
   * Called where an upload in parts is given up by `signal`, or because no node answers: its node keeps for a while what it
   * has. Give this to the next call as `paused`, and only the rest is sent. It can be kept as JSON.
   */
  readonly onPaused?: ((upload: PausedUpload) => void) | undefined;
  /**
   * Called when an upload in parts has begun, for callers that may end without another word, as when their machine fails. The same as
   * `paused` goes on with it, without comparing its beginning: the caller must know that the source is the same.
   */
  readonly onBegun?: ((upload: PausedUpload) => void) | undefined;
  /** What `onPaused` or `onBegun` was called with. All is sent where the source begins otherwise now, or something else is wished for. */
  readonly paused?: PausedUpload | undefined;
  /** Resolve when every replica is there, or after so many seconds, 60 at most. */
  readonly waitSeconds?: number | undefined;
  readonly signal?: AbortSignal | undefined;
  readonly onProgress?: ((progress: Progress) => void) | undefined;
}

/** An upload in parts that can be gone on with. */
export interface PausedUpload {
  readonly path: string;
  /** What was wished for. */
  readonly terms: string;
  /** So many bytes were read of the source, whose sha256 this is in hex; left out by `onBegun`. */
  readonly begun?: { readonly count: number; readonly sha256: string };
}

/** Deposits a source with one request, repeated from the first byte when it breaks. @throws {DigestMismatch} and what `Connection.request` does. */
export async function depositInOneRequest(
  connection: Connection,
  name: string,
  source: UploadSource,
  options: PutOptions,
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
    body: (onMoved) => source.body(0, onMoved),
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
