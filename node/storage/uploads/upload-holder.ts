import { z } from "zod";
import type { ClientId, UploadId } from "../../base/ids.ts";
import type { SecretFingerprint } from "../../catalog/model/secret-fingerprint.ts";
import { type UploadInfo, uploadResult } from "./upload-record.ts";

/** An upload and its client; uploads of other clients are hidden. */
export interface UploadKey {
  readonly clientId: ClientId;
  readonly uploadId: UploadId;
}

const nonNegativeInt = z.int().min(0);
/** The state of an upload. */
const uploadState = z.object({
  uploadId: z.string(),
  sizeBytes: nonNegativeInt,
  /** The offset of the next byte to send; all before are durable. It reaches `sizeBytes` only when the file is deposited. */
  offset: nonNegativeInt,
  metadata: z.string(),
  /** By the wall clock of its node; each part extends it. */
  expiresAt: z.number(),
  /** Undefined while bytes are awaited, even if only the last one. */
  end: uploadResult.optional(),
});
export type UploadState = Readonly<z.output<typeof uploadState>>;

/** Reads the JSON of an `UploadState`; undefined when it is none. */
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

/** The part of a file that one request brings. */
export interface UploadPart {
  /** Must be that of the upload. */
  readonly offset: number;
  /** Without a checksum, the bytes that arrived before a failure are kept; with one, all or nothing. */
  readonly checksum: PartChecksum | undefined;
  readonly bytes: AsyncIterable<Uint8Array>;
  /** Aborted when the client leaves after it has sent everything; left out: it stays. */
  readonly signal?: AbortSignal | undefined;
  /** The secret that came with it; see `Asked`. */
  readonly provenBy?: SecretFingerprint | undefined;
}

/** The uploads that one node keeps, as every node's door uses them. */
export interface UploadHolder {
  /**
   * Begins an upload here. An empty file is deposited at once, unless the client has `signal`.
   * @throws {DepositoError} `not-enough-space`; `too-many-requests`: the client has too many; `invalid-header`: its terms are too long.
   */
  create(info: UploadInfo, signal?: AbortSignal, provenBy?: SecretFingerprint): Promise<UploadState>;
  /** @throws {DepositoError} `upload-not-found` */
  status(key: UploadKey): Promise<UploadState>;
  /**
   * Appends a part. With the last byte the file is deposited, and this resolves when that is decided, with the result
   * in `end`. After a refusal that may pass, or when all clients that waited have left, the last byte is awaited again.
   * @throws {DepositoError} `upload-not-found`, `upload-conflict`, `checksum-mismatch`, `not-enough-space`, what the bytes end with.
   */
  append(key: UploadKey, part: UploadPart): Promise<UploadState>;
  /**
   * Removes the upload with its bytes. A deposited file stays; a deposit that was not ordered yet never is. @throws
   * {DepositoError} `upload-not-found`
   */
  remove(key: UploadKey): Promise<void>;
}
