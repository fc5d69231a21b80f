/** The `RemoteStore` interface, which the S3 client, a folder and the tests' in-memory store implement, and its limits. */

import type { Clock, Random } from "../base/clock.ts";
import type { ProxyVariables } from "../base/outbound/proxy.ts";

export interface ByteSpan {
  readonly offset: number;
  readonly length: number;
}

export interface RemoteCredentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string | undefined;
}

/** Where a remote is, and how to connect to it. */
export interface RemoteAddress {
  /** The origin of the store, such as `https://s3.example.com`. For a folder it is `file:`, and `bucket` is the path. */
  readonly url: string;
  readonly bucket: string;
  /** Empty, or a folder in the bucket. A trailing slash is optional. */
  readonly prefix: string;
  readonly region: string;
  /** Whether the bucket is named in the path or in the host name. Default: the host name for Amazon, else the path. */
  readonly addressing?: "path" | "virtual-host" | undefined;
  /** PEM certificates that replace the system's trusted authorities for this remote. */
  readonly caCertificate?: string | undefined;
}

export function isFolder({ url }: Pick<RemoteAddress, "url">): boolean {
  return url === "file:";
}

export interface FolderPlace {
  /** See `diskNameOf`. */
  readonly diskName: string;
  /** The directory of a server or node that contains the folder. */
  readonly dataDirectory?: string;
}

/** Spreads a transfer over its time. A wait for it must not count against the deadline of a request. */
export interface RateLimit {
  /** The most bytes to send or read at once. Infinite while there is no limit. */
  readonly pieceBytes: number;
  /** Resolves when the next piece of a body may be sent. */
  admitPiece(sizeBytes: number, signal: AbortSignal): Promise<void>;
}

export const noRateLimit: RateLimit = { pieceBytes: Number.POSITIVE_INFINITY, admitPiece: () => Promise.resolve() };

export interface DiskSpace {
  readonly freeBytes: number;
  readonly totalBytes: number;
}

export interface RemoteStoreSettings extends RemoteAddress {
  readonly credentials: RemoteCredentials;
  readonly clock: Clock;
  readonly random: Random;
  readonly rateLimit?: RateLimit | undefined;
  /** Default: the environment of this process. */
  readonly proxyVariables?: ProxyVariables;
  /**
   * Makes calls wait minutes for a store that throttles, and is told when one does. For a command, which would have to
   * start over; a node's jobs retry by themselves.
   */
  readonly onThrottled?: (error: Error) => void;
}

export interface ObjectPage {
  /** In ascending order of their keys. Not empty if `isTruncated`. */
  readonly objects: readonly {
    readonly key: string;
    readonly sizeBytes: number;
    /** The object is in an archive tier, where it cannot be read. */
    readonly isArchived?: true;
  }[];
  readonly isTruncated: boolean;
}

export interface Deletion {
  /** The bucket answered with a delete marker, so it still stores the bytes. */
  readonly keepsVersions: boolean;
}

export interface UploadedPart {
  /** Counts from 1. */
  readonly number: number;
  readonly etag: string;
}

export interface ListedPart extends UploadedPart {
  readonly sizeBytes: number;
}

export interface ListedUpload {
  readonly key: string;
  readonly uploadId: string;
}

/** Amazon's limits for uploads. Only the last part may be smaller than `minPartBytes`. */
export const uploadLimits = { minPartBytes: 5 * 1024 ** 2, maxPartBytes: 5 * 1024 ** 3, maxParts: 10_000 } as const;

/**
 * A prefix in a bucket of an S3 store, or a folder. Keys are relative to it. The store is untrusted: only the format
 * (`format/`) proves that bytes are right.
 *
 * Each call retries by itself and ends within a deadline. It throws the signal's reason, or a `DepositoError`:
 * - `remote-unreachable`: the store is down, away, slow or throttling, or does not speak S3;
 * - `remote-refused`: the credentials, the bucket or the request were refused;
 * - `remote-full`: the store has no space or is read-only, or a quota is used up;
 * - `remote-not-found`: there is no such object or upload;
 * - `remote-damaged`: the object is shorter than the range or in an archive tier, or parts are not those that were
 *   uploaded.
 */
export interface RemoteStore {
  /** Returns false if `ifAbsent` is set and the object exists. Some stores ignore `ifAbsent`. */
  put(key: string, bytes: Uint8Array, signal: AbortSignal, options?: { readonly ifAbsent?: boolean }): Promise<boolean>;
  /** Yields exactly the bytes of `range`, which is not empty. Without a range, the caller must bound what it reads. */
  get(key: string, range: ByteSpan | undefined, signal: AbortSignal): AsyncIterable<Uint8Array>;
  /** Deletes any number of objects. Keys that do not exist count as deleted. */
  delete(keys: readonly string[], signal: AbortSignal): Promise<Deletion>;
  /** Returns up to 1,000 objects whose keys start with `prefix` and sort after `after`. See also `listObjects`. */
  list(prefix: string, after: string | undefined, signal: AbortSignal): Promise<ObjectPage>;
  /** Starts a multipart upload, and returns its id. All parts but the last must have the same size. */
  beginUpload(key: string, signal: AbortSignal, sizeBytes?: number): Promise<string>;
  /** Returns the part's ETag. */
  putPart(key: string, uploadId: string, number: number, bytes: Uint8Array, signal: AbortSignal): Promise<string>;
  /** Returns the parts in ascending order. */
  listParts(key: string, uploadId: string, signal: AbortSignal): Promise<readonly ListedPart[]>;
  /** `remote-not-found` can also mean that an earlier attempt succeeded: reading the object tells. */
  completeUpload(key: string, uploadId: string, parts: readonly UploadedPart[], signal: AbortSignal): Promise<void>;
  /** An upload that does not exist counts as aborted. */
  abortUpload(key: string, uploadId: string, signal: AbortSignal): Promise<void>;
  /** Returns up to 1,000 unfinished uploads. MinIO returns them only if `prefix` is a whole key. */
  listUploads(prefix: string, signal: AbortSignal): Promise<readonly ListedUpload[]>;
  /** Only a folder has this. It fails unless the folder has its marker. */
  locate?(signal: AbortSignal): Promise<FolderPlace>;
  /** The disk on which a folder was last seen. */
  readonly diskName?: string | undefined;
  /** The space of that disk, if its file system tells, or of a lent disk. Each check of the owner renews it. */
  readonly space?: DiskSpace | undefined;
  /** Releases the connections once the calls in flight have ended. */
  close(): Promise<void>;
}
