/**
 * The table of the HTTP API's errors ("problems", RFC 9457), with the status, title and advice for each code. Error
 * responses, the `/problems` pages and the OpenAPI document are all generated from it.
 */

import type { ErrorCode, ProblemCode } from "../../../base/errors.ts";

export type { ProblemCode };

export interface Problem {
  readonly status: number;
  readonly title: string;
  /** What to do next; shown on the problem's page and in the OpenAPI document. */
  readonly remedy: string;
  /** Seconds for `Retry-After`; undefined when a retry is useless, or the time depends on the case. */
  readonly retryAfterSeconds: number | undefined;
}

export const problems: Readonly<Record<ProblemCode, Problem>> = {
  "invalid-name": permanent(
    400,
    "The file name is not valid",
    "Send 1 to 1088 bytes of percent-encoded UTF-8. The name must not start with '/', and must not contain NUL or a '.' or '..' segment.",
  ),
  "invalid-header": permanent(
    400,
    "A header field is not valid",
    "Correct or remove the header field named in the detail.",
  ),
  "invalid-query": permanent(
    400,
    "The query is not valid",
    "Correct the query parameter named in the detail. Repeated and unknown parameters are refused.",
  ),
  "invalid-body": permanent(
    400,
    "The request body is not valid",
    "Send a JSON object of at most 64 KiB with the fields listed in /openapi.json. The detail names the invalid field.",
  ),
  "invalid-request": permanent(
    400,
    "The request is not valid HTTP",
    "Send a well-formed HTTP/1.1 request with one Host field and a body of the declared length.",
  ),
  unauthenticated: permanent(
    401,
    "Credentials are missing or wrong",
    "Send HTTP Basic credentials 'clientId:secret', or the admin token as a Bearer token. POST /v1/clients registers a new client.",
  ),
  forbidden: permanent(
    403,
    "These credentials do not allow this request",
    "Use the admin token, root or an administrator for operator routes, and a client's id and secret for files, records and the client's own account. For anything outside a key's permissions, ask an administrator.",
  ),
  "file-not-found": permanent(
    404,
    "There is no such file",
    "Check the name, or list the existing files with GET /v1/records?prefix=. A client sees only its own files.",
  ),
  "upload-not-found": permanent(
    404,
    "There is no such upload",
    "Start a new upload with POST /v1/uploads. An upload expires after a long idle period, and is lost if the node that holds it is lost. A client sees only its own uploads.",
  ),
  "node-not-found": permanent(
    404,
    "There is no such node",
    "deposito status (GET /v1/cluster) lists the nodes and their machines. To add a node, start it and then run deposito node add.",
  ),
  "key-not-found": permanent(
    404,
    "There is no such key",
    "GET /v1/keys lists the client's keys, and GET /v1/users its users.",
  ),
  "bucket-not-found": permanent(404, "There is no such bucket", "GET /v1/buckets lists the client's buckets."),
  "bucket-not-empty": permanent(
    409,
    "The bucket is not empty",
    "Delete its files and S3 versions, and abort its unfinished S3 uploads. Files in the trash do not count.",
  ),
  "folder-not-found": permanent(
    409,
    "The folder does not exist",
    "WebDAV stores a file or folder only in a folder that exists. Create that first, with MKCOL.",
  ),
  locked: permanent(
    423,
    "Another program has locked this file or folder",
    "Close the file in that program, or wait until its WebDAV lock expires. A lock lasts at most an hour unless it is renewed.",
  ),
  "lock-not-found": permanent(
    409,
    "There is no such lock",
    "The WebDAV lock has expired or was released. Nothing is left to do.",
  ),
  "client-not-found": permanent(404, "There is no such client", "Operators can list the clients with GET /v1/clients."),
  "remote-unknown": permanent(404, "There is no such remote", "GET /v1/remotes lists the names of the remotes."),
  // Not 5xx, which clients would retry on every node.
  "remote-unusable": permanent(
    422,
    "The remote's store cannot be used",
    "The detail names the step that failed and its cause. Check the address, the region, the bucket and the key's permissions, and that every node can reach the store.",
  ),
  "webhook-unknown": permanent(404, "There is no such webhook", "GET /v1/cluster/webhooks lists their names."),
  "webhook-unusable": permanent(
    422,
    "The webhook cannot be used",
    "The detail names the cause. Check the address, and that every node can reach it.",
  ),
  "provider-unusable": permanent(
    422,
    "The identity provider cannot be used",
    "Sign in with a password, or try again later. An operator should check the provider's configUrl, and that every node can reach it.",
  ),
  "encryption-not-set-up": permanent(
    409,
    "The cluster has no encryption key",
    "An operator must give every node a key. The detail has the line to add.",
  ),
  "encryption-key-missing": retryable(
    503,
    "This node lacks the encryption key",
    "Use another node. An operator must start this one with the cluster's key; deposito status names it.",
    5,
  ),
  "customer-key-needed": permanent(
    400,
    "The file is encrypted with a customer's key",
    "Read it through S3, with the key that it was uploaded with (SSE-C).",
  ),
  "consent-required": permanent(
    409,
    "The request has consequences",
    "Nothing was changed. Read `consequences`. To accept them, repeat the request with the value of `consent` in the header Deposito-Consent.",
  ),
  "name-taken": permanent(
    409,
    "The name is taken",
    "Choose another public name for the folder, another id for the key, or another name for the user or remote.",
  ),
  "limit-reached": permanent(
    409,
    "The client has reached a limit",
    "The detail names the limit. Remove items that you no longer need.",
  ),
  "no-such-route": permanent(404, "There is no such route", "GET /openapi.json lists every route of this node."),
  "method-not-allowed": permanent(
    405,
    "The route does not support this method",
    "Use one of the methods that the Allow header field lists.",
  ),
  "upload-timeout": permanent(
    408,
    "The request did not arrive in time",
    "Retry the request without long pauses; the detail gives the time limit. Nothing was stored, except that a resumable upload keeps the bytes that arrived: HEAD returns the offset to resume from.",
  ),
  "node-busy": retryable(
    409,
    "The cluster cannot do this now",
    "The detail names the cause, such as a membership change in progress. Take the step that the detail names, or wait, and then retry the request.",
    5,
  ),
  "upload-conflict": permanent(
    409,
    "The upload is at a different offset",
    "Send HEAD to the upload to get its offset, and resume from there.",
  ),
  "already-a-member": permanent(
    409,
    "The node is already a member",
    "No action is needed. If the node has a new data directory, remove the node, wait until the removal is complete, and add it again.",
  ),
  "last-voter": permanent(
    409,
    "The node is the last voter",
    "Add another voter first: the cluster cannot commit anything without a voter.",
  ),
  // Not 5xx, which clients would retry forever.
  "file-lost": permanent(
    410,
    "Every replica of the file is lost",
    "No node has the file's bytes; only its record remains. Deposit the file again under the same name. If a node that had a replica was removed or restored, bring its disk back first.",
  ),
  "precondition-failed": permanent(
    412,
    "A precondition was not met",
    "The file does not satisfy If-Match, If-None-Match or If-Unmodified-Since. Read its current record before you retry.",
  ),
  "file-too-large": permanent(
    413,
    "The file is too large",
    "Stay within the size given in the detail, or ask the operator to raise limits.maxFileBytes.",
  ),
  "unsupported-media-type": permanent(
    415,
    "The media type or content coding is not supported",
    "Send JSON bodies as application/json, and do not use Content-Encoding.",
  ),
  "range-not-satisfiable": permanent(
    416,
    "The range starts beyond the end of the file",
    "Content-Range gives the size of the file. Request a range that starts within it.",
  ),
  "expectation-failed": permanent(
    417,
    "The expectation cannot be met",
    "Send Expect: 100-continue, or no Expect header.",
  ),
  "digest-mismatch": permanent(
    422,
    "The bytes do not match the declared digest",
    "Nothing was stored. The detail gives both digests. Compute Repr-Digest over the bytes you send, and deposit again.",
  ),
  "size-mismatch": permanent(
    422,
    "The size does not match the declared size",
    "Nothing was stored. The detail gives both sizes. Deposit the file again.",
  ),
  "node-mismatch": permanent(
    422,
    "The node does not match the request",
    "The detail describes the mismatch. Correct the id or the address, or give the node the cluster's secret or an empty data directory.",
  ),
  "replicas-out-of-range": permanent(
    422,
    "The replica count is out of range",
    "Request a count in the range given in the detail: from 1 to the number of nodes that store replicas. A key that may not change rules cannot go below the folder's rule.",
  ),
  // Not 503, which makes tus clients restart the upload at once. After 423 they retry.
  "upload-unreachable": retryable(
    423,
    "The node that holds the upload cannot be reached",
    "The bytes received so far are stored on one node. When that node is back, resume through any node. If it does not come back, the upload is lost and you must start a new one.",
    2,
  ),
  "too-many-requests": retryable(
    429,
    "Too many requests",
    "Wait for the number of seconds in Retry-After, then retry the request.",
    1,
  ),
  "headers-too-large": permanent(
    431,
    "The header fields are too large",
    "Keep the request line and header fields within 16 KiB in total.",
  ),
  "checksum-mismatch": permanent(
    460,
    "The part does not match the declared checksum",
    "The part was discarded. Send it again from the same offset.",
  ),
  "internal-error": permanent(
    500,
    "The node failed",
    "This is a bug. Give the operator the request id, which identifies the details in the node's log.",
  ),
  "no-quorum": retryable(
    503,
    "The cluster cannot handle the request right now",
    "The detail names the cause: too many nodes are down, a disk or link is too slow, a disk cannot be read, the node is starting or stopping, the cluster is being upgraded, or the request is contending with a concurrent one. Retry in a moment, on this node or another. A deposit may or may not have happened; retrying it is always safe.",
    1,
  ),
  "not-enough-nodes": retryable(
    503,
    "Too few nodes can be reached for the replicas",
    "For a deposit or a change: nothing was stored; retry in a moment, or request fewer replicas. For a read: the detail gives the state of each replica; retry when a node that holds one is back.",
    5,
  ),
  "node-unreachable": retryable(
    503,
    "The node cannot be reached or did not finish in time",
    "Check that the node is running, that every node can reach its peer port, and that the address is correct. Then retry the request.",
    5,
  ),
  "not-enough-space": permanent(
    507,
    "There is not enough space",
    "Nothing was stored or changed. The nodes are out of space, or the client has reached its quota. Delete files, request fewer replicas, or ask the operator for more space.",
  ),
};

/** Looks up the problem for an error code. Returns undefined for internal codes. */
export function problemOf(code: ErrorCode): { readonly code: ProblemCode; readonly problem: Problem } | undefined {
  return isProblemCode(code) ? { code, problem: problems[code] } : undefined;
}

export function isProblemCode(text: string): text is ProblemCode {
  return Object.hasOwn(problems, text);
}

/** Every code of the table. */
export const problemCodes: readonly ProblemCode[] = Object.keys(problems).filter(isProblemCode);

function permanent(status: number, title: string, remedy: string): Problem {
  return { status, title, remedy, retryAfterSeconds: undefined };
}

function retryable(status: number, title: string, remedy: string, retryAfterSeconds: number): Problem {
  return { status, title, remedy, retryAfterSeconds };
}
