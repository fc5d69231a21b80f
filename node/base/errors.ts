/**
 * `DepositoError`, the class of all expected failures, and its stable error codes. Bugs throw `InvariantError`
 * (`invariant.ts`) instead.
 */

export type ErrorCode = ProblemCode | InternalCode;

/**
 * Codes that clients see as the slugs of problem documents. `node/api/http/problems/problems.ts` maps each to a status
 * and title.
 */
export type ProblemCode =
  | "invalid-name"
  | "invalid-header"
  | "invalid-query"
  | "invalid-body"
  | "invalid-request"
  | "unauthenticated"
  | "forbidden"
  | "file-not-found"
  | "file-lost"
  | "no-such-route"
  | "method-not-allowed"
  | "upload-timeout"
  | "upload-not-found"
  | "upload-conflict"
  | "upload-unreachable"
  | "checksum-mismatch"
  | "node-busy"
  | "node-not-found"
  | "client-not-found"
  | "key-not-found"
  | "bucket-not-found"
  | "bucket-not-empty"
  | "folder-not-found"
  | "locked"
  | "lock-not-found"
  | "remote-unknown"
  | "remote-unusable"
  | "webhook-unknown"
  | "webhook-unusable"
  | "provider-unusable" // the identity provider is down, or its responses are not what OpenID prescribes
  | "consent-required"
  | "name-taken"
  | "limit-reached"
  | "already-a-member"
  | "last-voter"
  | "node-mismatch"
  | "node-unreachable"
  | "precondition-failed"
  | "file-too-large"
  | "unsupported-media-type"
  | "expectation-failed"
  | "headers-too-large"
  | "range-not-satisfiable"
  | "digest-mismatch"
  | "size-mismatch"
  | "replicas-out-of-range"
  | "too-many-requests"
  | "no-quorum"
  | "not-enough-nodes"
  | "not-enough-space"
  | "encryption-not-set-up"
  | "encryption-key-missing"
  | "customer-key-needed"
  | "internal-error";

/** Codes that clients never see: the API responds with a general code, or the client has disconnected. */
type InternalCode =
  | "blob-not-found" // no such blob in this store
  | "blob-damaged" // a stored checksum did not match
  | "upload-aborted" // the client disconnected before sending its last byte
  | "peer-unreachable" // a connection to a peer was refused, broke or timed out
  | "peer-refused" // a peer responded with an error
  | "no-catalog" // a peer has no catalog that this node can use
  | "not-a-member" // the other side is not a member of this cluster, or is an older incarnation of a member
  | "catalog-damaged" // a catalog value failed its checksum, or the digests differ
  | "backup-damaged" // a backup is incomplete or fails verification
  | "remote-unreachable" // a remote is down, slow or throttling
  | "remote-refused" // a remote refused the credentials, the bucket or the request
  | "remote-full" // a remote has no space left
  | "remote-not-found" // a remote has no such object or upload
  | "remote-damaged" // what a remote returned is cut off, or fails authentication
  | "remote-foreign" // another cluster owns the remote's prefix
  | "wrong-customer-key" // only S3 takes a customer's key
  | "config-invalid"
  | "data-directory-in-use"
  | "data-directory-foreign"
  | "port-in-use"
  | "storage-unreadable" // a read failed for now; this does not prove that the data is damaged or missing
  | "storage-failed"; // a write or sync failed, or data needed at startup is unreadable: the process must exit

/**
 * An expected failure. Callers branch on `code`; `message` describes what happened; `cause` is the underlying error.
 */
export class DepositoError extends Error {
  override readonly name = "DepositoError";
  readonly code: ErrorCode;
  /** How long a retry is useless, if that is known. */
  declare readonly retryAfterSeconds?: number;

  constructor(
    code: ErrorCode,
    message: string,
    options?: { readonly cause?: unknown; readonly retryAfterSeconds?: number },
  ) {
    super(message, options);
    this.code = code;
    if (options?.retryAfterSeconds !== undefined) this.retryAfterSeconds = options.retryAfterSeconds;
  }
}

/** Whether `error` is a `DepositoError` with the given code. */
export function hasCode(error: unknown, code: ErrorCode): error is DepositoError {
  return error instanceof DepositoError && error.code === code;
}

/** Whether `error` means that this node cannot go on: its disk has failed, or its catalog is damaged. */
export function isFatalError(error: unknown): boolean {
  return hasCode(error, "storage-failed") || hasCode(error, "catalog-damaged");
}

/** Returns `error` if it is an expected failure. @throws any other error, because that is a bug. */
export function asExpectedError(error: unknown): DepositoError {
  if (error instanceof DepositoError) return error;
  throw error;
}
