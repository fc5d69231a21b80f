/** Every expected failure, by a stable code. */
export type ErrorCode = ProblemCode | InternalCode;

/** Codes that reach clients, as the slugs of problem documents; `node/api/http/problems/problems.ts` has their status and title. */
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
  | "internal-error";

/** Codes that never reach a client: the door answers `internal-error`, or the client has left. */
type InternalCode =
  | "blob-not-found" // no such blob in this store
  | "blob-damaged" // a stored checksum did not match
  | "upload-aborted" // the client went away before its last byte
  | "peer-unreachable" // a peer refused, broke or timed out a connection
  | "peer-refused" // a peer answered with a failure of its own
  | "no-catalog" // a peer has no catalog that is of use here
  | "not-a-member" // the other side is not a member of this group, or an older incarnation of one
  | "catalog-damaged" // a catalog value failed its checksum, or the digests differ
  | "backup-damaged" // a backup is not complete, or not what it says
  | "config-invalid"
  | "data-directory-in-use"
  | "data-directory-foreign"
  | "port-in-use"
  | "storage-unreadable" // the disk does not show now what lies there: that says nothing about it
  | "storage-failed"; // a write or a sync failed, or what a start needs cannot be read: the process must end

/** An expected failure: `code` says what to do, `message` says what happened, `cause` says why. */
export class DepositoError extends Error {
  override readonly name = "DepositoError";
  readonly code: ErrorCode;

  constructor(code: ErrorCode, message: string, options?: { readonly cause?: unknown }) {
    super(message, options);
    this.code = code;
  }
}

/** Whether `error` is the expected failure `code`. */
export function hasCode(error: unknown, code: ErrorCode): error is DepositoError {
  return error instanceof DepositoError && error.code === code;
}

/** Makes a result of an expected failure. @throws any other error: a bug */
export function asExpectedError(error: unknown): DepositoError {
  if (error instanceof DepositoError) return error;
  throw error;
}
