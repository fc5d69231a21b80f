import { DepositoError, type ErrorCode } from "../../base/errors.ts";
import { addOnlyMessage } from "../../service/request/permissions.ts";

/** S3's codes that this door answers with. SDKs try again what has a status of 500 and above. */
const statusByCode = {
  AccessControlListNotSupported: 400,
  AccessDenied: 403,
  AuthorizationHeaderMalformed: 400,
  AuthorizationQueryParametersError: 400,
  BadDigest: 400,
  BucketAlreadyExists: 409,
  BucketAlreadyOwnedByYou: 409,
  BucketNotEmpty: 409,
  EntityTooLarge: 400,
  EntityTooSmall: 400,
  IncompleteBody: 400,
  InsufficientStorage: 507,
  InternalError: 500,
  InvalidAccessKeyId: 403,
  InvalidArgument: 400,
  InvalidBucketAclWithObjectOwnership: 400,
  InvalidBucketName: 400,
  InvalidBucketState: 409,
  InvalidDigest: 400,
  InvalidObjectState: 403,
  InvalidPart: 400,
  InvalidPartOrder: 400,
  InvalidPolicyDocument: 400,
  InvalidRange: 416,
  InvalidRequest: 400,
  InvalidRetentionPeriod: 400,
  InvalidStorageClass: 400,
  InvalidTag: 400,
  InvalidURI: 400,
  KeyTooLongError: 400,
  MalformedPOSTRequest: 400,
  MalformedPolicy: 400,
  MalformedXML: 400,
  MetadataTooLarge: 400,
  MethodNotAllowed: 405,
  MissingContentLength: 411,
  NoSuchBucket: 404,
  NoSuchBucketPolicy: 404,
  NoSuchCORSConfiguration: 404,
  NoSuchKey: 404,
  NoSuchLifecycleConfiguration: 404,
  NoSuchPublicAccessBlockConfiguration: 404,
  NoSuchObjectLockConfiguration: 404,
  NoSuchTagSet: 404,
  NoSuchUpload: 404,
  NoSuchVersion: 404,
  NoSuchWebsiteConfiguration: 404,
  NotImplemented: 501,
  NotModified: 304,
  ObjectLockConfigurationNotFoundError: 404,
  OwnershipControlsNotFoundError: 404,
  PreconditionFailed: 412,
  ReplicationConfigurationNotFoundError: 404,
  RequestHeaderSectionTooLarge: 400,
  RequestTimeTooSkewed: 403,
  RequestTimeout: 400,
  ServerSideEncryptionConfigurationNotFoundError: 404,
  ServiceUnavailable: 503,
  SignatureDoesNotMatch: 403,
  SlowDown: 503,
  UnresolvableGrantByEmailAddress: 400,
  XAmzContentSHA256Mismatch: 400,
} as const;

export type S3Code = keyof typeof statusByCode;

/** A request that is refused in S3's words. */
export class S3Error extends Error {
  override readonly name = "S3Error";
  readonly code: S3Code;
  /** Elements of the answer besides the usual ones. */
  readonly details: Readonly<Record<string, string>>;

  constructor(code: S3Code, message: string, details: Readonly<Record<string, string>> = {}) {
    super(message);
    this.code = code;
    this.details = details;
  }

  get status(): number {
    return statusByCode[this.code];
  }

  /** For a body that is read by the depot: to it, one that is not what it should be is an expected failure. */
  toServiceError(): DepositoError {
    return new DepositoError("digest-mismatch", this.message, { cause: this });
  }
}

export const preconditionFailedMessage = "At least one of the pre-conditions you specified did not hold";

export function noSuchVersion(): S3Error {
  return new S3Error("NoSuchVersion", "The specified version does not exist.");
}

export function invalidBucketName(bucket: string): S3Error {
  const message =
    "The specified bucket is not valid: a name has 3 to 63 lower-case letters, digits, dots and hyphens, and is no IP address";
  return new S3Error("InvalidBucketName", message, { BucketName: bucket });
}

/** What the depot refuses, in S3's words. What may pass is 503, so that SDKs ask again. */
const s3CodeByErrorCode: Partial<Record<ErrorCode, S3Code>> = {
  "invalid-name": "InvalidArgument",
  "invalid-header": "InvalidArgument",
  "invalid-query": "InvalidArgument",
  "invalid-body": "InvalidRequest",
  "invalid-request": "InvalidRequest",
  "headers-too-large": "RequestHeaderSectionTooLarge",
  unauthenticated: "InvalidAccessKeyId",
  forbidden: "AccessDenied",
  "name-taken": "BucketAlreadyExists",
  "limit-reached": "InvalidRequest",
  "file-not-found": "NoSuchKey",
  // As for an object that S3 has archived: it is there, and no program gets its bytes until somebody does something.
  "file-lost": "InvalidObjectState",
  "upload-timeout": "RequestTimeout",
  "upload-not-found": "NoSuchUpload",
  "upload-conflict": "ServiceUnavailable",
  "upload-unreachable": "ServiceUnavailable",
  "checksum-mismatch": "BadDigest",
  "precondition-failed": "PreconditionFailed",
  "file-too-large": "EntityTooLarge",
  "range-not-satisfiable": "InvalidRange",
  // Of the digests that a client sends, the depot itself checks the one that its signature has.
  "digest-mismatch": "XAmzContentSHA256Mismatch",
  "size-mismatch": "IncompleteBody",
  "replicas-out-of-range": "InvalidStorageClass",
  "too-many-requests": "SlowDown",
  "no-quorum": "ServiceUnavailable",
  "not-enough-nodes": "ServiceUnavailable",
  "not-enough-space": "InsufficientStorage",
};

/** Undefined for a fault of this node's own, of which a client is told nothing but that it happened. */
export function toS3Error(error: unknown): S3Error | undefined {
  if (error instanceof S3Error) return error;
  // What was wrong with a body came to the depot as an error of its own kind.
  if (error instanceof DepositoError && error.cause instanceof S3Error) return error.cause;
  if (!(error instanceof DepositoError)) return undefined;
  const code = s3CodeByErrorCode[error.code];
  // The depot's own words name the tag of the other door.
  const isCondition = code === "PreconditionFailed" && error.message !== addOnlyMessage;
  const message = isCondition ? preconditionFailedMessage : error.message;
  return code === undefined ? undefined : new S3Error(code, message);
}
