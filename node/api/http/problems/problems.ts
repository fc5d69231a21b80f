import type { ErrorCode, ProblemCode } from "../../../base/errors.ts";

export type { ProblemCode };

/** A kind of problem. */
export interface Problem {
  readonly status: number;
  readonly title: string;
  /** What to do next; shown on the problem's page and in the OpenAPI document. */
  readonly remedy: string;
  /** Seconds for `Retry-After`; undefined when a retry is useless, or the time depends on the case. */
  readonly retryAfterSeconds: number | undefined;
}

/** The one table of HTTP statuses, titles and remedies: answers, pages and the OpenAPI document are made from it. */
export const problems: Readonly<Record<ProblemCode, Problem>> = {
  "invalid-name": permanent(
    400,
    "The file name is not valid",
    "Send 1 to 1088 bytes of percent-encoded UTF-8. A '/' may not come first, and '.' and '..' segments and NUL are refused.",
  ),
  "invalid-header": permanent(
    400,
    "A header field is not valid",
    "Correct the header field that the detail names, or leave it out.",
  ),
  "invalid-query": permanent(
    400,
    "The query is not valid",
    "Correct the query parameter that the detail names; every parameter may be given once, unknown ones are refused.",
  ),
  "invalid-body": permanent(
    400,
    "The request body is not valid",
    "Send a JSON object of at most 64 KiB with the members that /openapi.json lists; the detail names the one that is wrong.",
  ),
  "invalid-request": permanent(
    400,
    "The request is not valid HTTP",
    "Send a well-formed HTTP/1.1 request with one Host field and a body as long as declared.",
  ),
  unauthenticated: permanent(
    401,
    "Credentials are missing or wrong",
    "Send HTTP Basic credentials 'clientId:secret', or the operators' token as Bearer. POST /v1/clients makes a new client.",
  ),
  forbidden: permanent(
    403,
    "These credentials may not do this",
    "Use the operators' token on operators' routes, and a client's id and secret on files, records and the client's own account. What a key was not made for needs the client's own secret.",
  ),
  "file-not-found": permanent(
    404,
    "There is no such file",
    "Check the name, or list the names there are: GET /v1/records?prefix=. A client sees its own files only.",
  ),
  "upload-not-found": permanent(
    404,
    "There is no such upload",
    "Begin it anew: POST /v1/uploads. An upload is forgotten when nothing came for long, and lost with the node that kept it. A client sees its own uploads only.",
  ),
  "node-not-found": permanent(
    404,
    "There is no such node",
    "GET /v1/cluster lists the nodes of the group. To add one, start it first: POST /v1/cluster/nodes.",
  ),
  "key-not-found": permanent(404, "There is no such key", "GET /v1/keys lists the client's keys."),
  "client-not-found": permanent(404, "There is no such client", "GET /v1/clients lists the clients, for operators."),
  "name-taken": permanent(409, "The public name is taken", "Publish the folder under another name."),
  "limit-reached": permanent(409, "The client has as many as it may", "Remove some that are not needed any more."),
  "no-such-route": permanent(404, "There is no such route", "GET /openapi.json lists every route of this node."),
  "method-not-allowed": permanent(
    405,
    "The route does not know this method",
    "Use one of the methods that the Allow header field lists.",
  ),
  "upload-timeout": permanent(
    408,
    "The request did not arrive in time",
    "Send the request again without long pauses; the detail says how long a pause may be. Nothing was stored; of an upload in parts, what came is kept: HEAD tells where to go on.",
  ),
  "node-busy": retryable(
    409,
    "A membership change is already running",
    "Wait until it is finished, then send it again. GET /v1/cluster tells the membership of each node.",
    5,
  ),
  "upload-conflict": permanent(
    409,
    "The upload stands at another offset",
    "Ask where it stands, HEAD on the upload, and go on from there.",
  ),
  "already-a-member": permanent(
    409,
    "The node is a member already",
    "There is nothing to do. If its data directory is new, remove the node first, and add it when it is gone.",
  ),
  "last-voter": permanent(
    409,
    "The node is the last voter",
    "Add another voter first: without one nothing could be decided any more.",
  ),
  // Not 5xx, at which programs would repeat the request for ever.
  "file-lost": permanent(
    410,
    "Every replica of the file is lost",
    "No node has its bytes any more; the record still says what they were. Deposit the file again, under the same name. If a node that had a replica was removed or restored, bring its disk back first.",
  ),
  "precondition-failed": permanent(
    412,
    "A precondition was not met",
    "The file is not as If-Match, If-None-Match or If-Unmodified-Since expects: read its record, then decide again.",
  ),
  "file-too-large": permanent(
    413,
    "The file is too large",
    "Deposit at most as many bytes as the detail says, or ask the operator to raise limits.maxFileBytes.",
  ),
  "unsupported-media-type": permanent(
    415,
    "The media type or content coding is not supported",
    "Send JSON as application/json where a JSON body is expected, and bodies without Content-Encoding.",
  ),
  "range-not-satisfiable": permanent(
    416,
    "The range lies beyond the end of the file",
    "Content-Range has the size of the file: ask for a range that begins before it.",
  ),
  "expectation-failed": permanent(417, "The expectation cannot be met", "Expect 100-continue or nothing."),
  "digest-mismatch": permanent(
    422,
    "The bytes do not have the declared digest",
    "Nothing was stored. The detail has both digests: compute Repr-Digest over the bytes you send, and deposit again.",
  ),
  "size-mismatch": permanent(
    422,
    "The bytes are not as many as declared",
    "Nothing was stored. The detail has both sizes: deposit again.",
  ),
  "node-mismatch": permanent(
    422,
    "The node is not what the request takes it for",
    "The detail says what it is: correct the id or the address, give the node the cluster's secret, or an empty data directory.",
  ),
  "replicas-out-of-range": permanent(
    422,
    "So many replicas are not possible",
    "Ask for a number in the range of the detail: from 1 to the number of storing members.",
  ),
  // Not 503, at which tus clients begin anew at once; at 423 they ask again.
  "upload-unreachable": retryable(
    423,
    "The node with the upload cannot be reached",
    "What came so far lies with one node: go on when it is back, at whatever node you like. If it stays away the upload is gone, and you begin anew.",
    2,
  ),
  "too-many-requests": retryable(
    429,
    "Too many requests",
    "Wait as many seconds as Retry-After says, then send the request again.",
    1,
  ),
  "headers-too-large": permanent(
    431,
    "The header fields are too large",
    "Send a request line and header fields of at most 16 KiB together.",
  ),
  "checksum-mismatch": permanent(
    460,
    "The part does not have the stated checksum",
    "Nothing of it was kept: send it again from the same offset.",
  ),
  "internal-error": permanent(
    500,
    "The node failed",
    "This is a bug. Tell the operator the request id: the node's log has the rest under it.",
  ),
  "no-quorum": retryable(
    503,
    "No majority of voters can be reached",
    "Send the request again in a moment, to this node or another. A deposit may or may not have happened; sending it again is always safe.",
    1,
  ),
  "not-enough-nodes": retryable(
    503,
    "Too few nodes can be reached for the replicas",
    "A deposit or a change: nothing was stored; try again in a moment, or ask for fewer replicas. A read: the detail says how each replica is; ask again when a node that has one is back.",
    5,
  ),
  "node-unreachable": retryable(
    503,
    "The node cannot be reached, or did not do it in time",
    "See that it runs, that its peer port is reachable from every node, and that the address is right; then send the request again.",
    5,
  ),
  "not-enough-space": permanent(
    507,
    "There is no room for it",
    "Nothing was stored or changed. The nodes lack room, or the client has reached its quota. Delete files, ask for fewer replicas, or ask the operator for more.",
  ),
};

/** The problem of an error code; undefined for internal codes. */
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
