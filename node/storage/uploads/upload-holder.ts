/**
 * Defines `UploadHolder`, the interface to the resumable uploads that one node stores, and the types of its requests
 * and results. The coordinator of a request uses it whether the upload is on the same node or on a peer.
 */

import { z } from "zod";
import type { ClientId, UploadId } from "../../base/ids.ts";
import type { SecretFingerprint } from "../../catalog/model/secret-fingerprint.ts";
import { type UploadInfo, uploadResult } from "./upload-record.ts";

/** Identifies an upload. A client can see only its own uploads. */
export interface UploadKey {
  readonly clientId: ClientId;
  readonly uploadId: UploadId;
}

const nonNegativeInt = z.int().min(0);
const uploadState = z.object({
  uploadId: z.string(),
  /** Omitted by nodes of release 0.5. */
  name: z.string().optional(),
  sizeBytes: nonNegativeInt,
  /**
   * The offset of the next byte to send. All earlier bytes are durable. It reaches `sizeBytes` only when the file is
   * deposited.
   */
  offset: nonNegativeInt,
  metadata: z.string(),
  /** By the wall clock of the node that stores the upload. Each part extends it. */
  expiresAt: z.number(),
  /** The final result. Undefined while any byte is still missing. */
  end: uploadResult.optional(),
});
export type UploadState = Readonly<z.output<typeof uploadState>>;

/** Parses the JSON of an `UploadState`. Returns undefined if it is invalid. */
export function parseUploadState(json: unknown): UploadState | undefined {
  return uploadState.safeParse(json).data;
}

/** Algorithms in which a client may state the digest of a part. */
export const checksumAlgorithms = ["sha1", "sha256", "sha512", "md5"] as const;

/** The digest of a part, in Base64. */
export interface PartChecksum {
  readonly algorithm: (typeof checksumAlgorithms)[number];
  readonly digest: string;
}

/** The part of a file that one request carries. */
export interface UploadPart {
  /** Must equal the upload's current offset. */
  readonly offset: number;
  /**
   * Without a checksum, the bytes that arrived before a failure are kept. With a checksum, the part is all or nothing.
   */
  readonly checksum: PartChecksum | undefined;
  readonly bytes: AsyncIterable<Uint8Array>;
  /**
   * Aborted if the client disconnects after sending the whole part. Without a signal, the client is assumed to stay
   * connected.
   */
  readonly signal?: AbortSignal | undefined;
  /** The fingerprint of the secret that authenticated the request; see `Grant`. */
  readonly provenBy?: SecretFingerprint | undefined;
  /** The request's `Grant.sessionLimits` as JSON, as in its token. The deposit stays within them. */
  readonly sessionLimits?: string | undefined;
}

/** The resumable uploads that one node stores. */
export interface UploadHolder {
  /**
   * Starts an upload on this node. An empty file is deposited at once, unless `signal` is aborted.
   * @throws {DepositoError} `not-enough-space`; `too-many-requests` if the client has too many uploads;
   * `invalid-header` if the metadata is too long.
   */
  create(
    info: UploadInfo,
    signal?: AbortSignal,
    provenBy?: SecretFingerprint,
    sessionLimits?: string,
  ): Promise<UploadState>;
  /** @throws {DepositoError} `upload-not-found` */
  status(key: UploadKey): Promise<UploadState>;
  /**
   * Appends a part. The last byte triggers the deposit; the call then waits for the outcome and returns it in `end`. If
   * the deposit fails with a transient error, or all waiting clients disconnect, the last byte must be sent again.
   * @throws {DepositoError} `upload-not-found`, `upload-conflict`, `checksum-mismatch`, `not-enough-space`, or any
   * error from `part.bytes`.
   */
  append(key: UploadKey, part: UploadPart): Promise<UploadState>;
  /**
   * Removes the upload and its bytes. A file that was already deposited stays; a deposit that was not yet proposed is
   * cancelled.
   * @throws {DepositoError} `upload-not-found`
   */
  remove(key: UploadKey): Promise<void>;
}
